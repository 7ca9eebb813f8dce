#include "common/grpc/grpc_server.h"

#include <absl/strings/str_cat.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "common/grpc/grpc_bundle.h"
#include "common/grpc/grpc_call.h"
#include "common/grpc/grpc_front.h"
#include "common/grpc/grpc_stream.h"
#include "common/grpc/grpc_tls.h"
#include "common/grpc/grpc_unary.h"
#include "common/grpc/grpc_watch.h"
#include "common/net/listening_socket.h"
#include "common/net/port_holder.h"
#include "common/net/socket_address.h"
#include "common/status.h"

namespace barnabas {
namespace {

// "ipv4:127.0.0.1:4711", "ipv6:%5B::1%5D:4711"
Endpoint peer_of(const std::string& text) {
  const size_t colon = text.find(':');
  std::string address = text.substr(colon == std::string::npos ? 0 : colon + 1);
  for (const auto& [escaped, plain] : {std::pair{"%5B", "["}, std::pair{"%5D", "]"}}) {
    const size_t at = address.find(escaped);
    if (at != std::string::npos) address.replace(at, 3, plain);
  }
  return parse_endpoint(address).value_or(Endpoint{text, 0});
}

Caller caller_of(const GrpcCall& call) {
  Caller caller;
  caller.peer = peer_of(call.context.peer());
  const auto& headers = call.context.client_metadata();
  if (const auto found = headers.find("authorization"); found != headers.end()) {
    caller.authorization.assign(found->second.data(), found->second.size());
  }
  return caller;
}

bool is_revoked_node(const GrpcOptions& options, const Principal& caller, const std::string& host,
                     const std::string& method) {
  if (!options.is_revoked_node || !options.is_revoked_node(caller, host)) return false;
  const bool is_raft =
      method == method_of(Channel::kRaft) || method == method_of(Channel::kRaftBulk);
  return !is_raft || !shares_principal(*options.accept_tls, caller);
}

class GrpcServerStream final : public GrpcStream {
 public:
  GrpcServerStream(std::shared_ptr<GrpcQueue> queue, const GrpcOptions& options, Executor& loop,
                   std::unique_ptr<GrpcCall> call, const Caller& caller)
      : GrpcStream(std::move(queue), options, loop), call_(std::move(call)) {
    set_principal(caller.principal);
    note_logins(call_->context.client_metadata());
    if (options.accept_tls == nullptr) return;
    end_when([this, host = caller.peer.host, method = call_->context.method(),
              chain = grpc_peer_chain(*options.accept_tls, call_->context.auth_context().get())] {
      return this->options().accept_tls->is_revoked(chain) ||
             is_revoked_node(this->options(), principal(), host, method);
    });
  }

  void open() {
    if (peer_uses_logins()) call_->context.AddInitialMetadata(kNodeLoginKey, "1");
    if (call_->context.client_metadata().count(kBundleKey) > 0) {
      call_->context.AddInitialMetadata(kBundleKey, "1");
      bundle();
    }
    start([this](void* tag) { call_->stream.SendInitialMetadata(tag); },
          [this](bool ok) {
            if (is_over()) return;
            if (!ok) return ended();
            begun();
          });
  }
  void cancel() override { call_->context.TryCancel(); }
  void await_login(bool awaits) override {
    awaits ? call_->usage->begin(GrpcUsage::Stage::kReading) : call_->usage->is_node();
  }

 private:
  bool accepted() const override { return true; }
  void start_read(grpc::ByteBuffer* into, void* tag) override { call_->stream.Read(into, tag); }
  void start_write(const grpc::ByteBuffer& bytes, void* tag) override {
    call_->stream.Write(bytes, tag);
  }
  void end_gracefully() override { finish(Close::kLocal); }
  void ended() override { finish(Close::kPeer); }
  void finish(Close why) {
    if (std::exchange(finished_, true)) return;
    start([this](void* tag) { call_->stream.Finish(grpc::Status::OK, tag); },
          [this, why](bool) { over(why); });
  }

  const std::unique_ptr<GrpcCall> call_;
  bool finished_ = false;
};

class GrpcListening final : public Listening {
 public:
  GrpcListening(std::vector<Channel> channels, std::vector<Executor*> loops,
                const GrpcOptions& options, UnaryServices unary, WatchedMethods watched,
                Transport::Accept accept)
      : channels_(std::move(channels)),
        loops_(std::move(loops)),
        options_(options),
        unary_(std::move(unary)),
        watched_(std::move(watched)),
        state_(std::make_shared<State>()) {
    state_->accept = std::move(accept);
  }

  absl::Status start(const Endpoint& at) {
    grpc::ServerBuilder builder;
    builder.SetMaxReceiveMessageSize(static_cast<int>(options_.max_message_bytes));
    builder.SetMaxSendMessageSize(static_cast<int>(options_.max_message_bytes));
    // Two daemons on one port must be an error, not a lottery.
    builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 1024 * 1024);
    // Our keepalive pings are more frequent than gRPC allows by default.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
    builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);  // grpc_inflate.h
    int port = 0;
    Endpoint bind = at;
    if (bind.host.empty()) bind.host = "::";
    const auto numeric = numeric_address(bind);
    if (numeric.has_value()) bind = numeric->endpoint();
    // gRPC's own listener binds all addresses of a name.
    if (options_.accept_tls == nullptr && (options_.memory == nullptr || !numeric.has_value())) {
      builder.AddListeningPort(to_string(bind), grpc::InsecureServerCredentials(), &port);
    } else {
      // Like gRPC, take 0.0.0.0 to include IPv6.
      const bool any_address = at.host.empty() || at.host == "0.0.0.0";
      ASSIGN_OR_RETURN(Fd socket, listening_socket({any_address ? "" : at.host, at.port}));
      front_ = std::make_unique<GrpcFront>(std::move(socket), options_, builder);
      port = front_->port();
    }
    builder.RegisterAsyncGenericService(&generic_);
    queue_ = std::make_shared<GrpcQueue>(builder.AddCompletionQueue(), "grpc-server");
    server_ = builder.BuildAndStart();
    if (server_ == nullptr || port == 0) return cannot_listen(at);
    endpoint_ = {at.host, static_cast<uint16_t>(port)};
    for (int i = 0; i < 4; ++i) await_call();
    if (front_ != nullptr) front_->start();
    return absl::OkStatus();
  }

  ~GrpcListening() override {
    if (front_ != nullptr) front_->stop();
    {
      const std::lock_guard lock(state_->mutex);
      state_->ended = true;
    }
    if (queue_ != nullptr) queue_->refuse();
    if (server_ != nullptr) server_->Shutdown(std::chrono::system_clock::now());
    if (queue_ != nullptr) queue_->shut();
  }

  Endpoint endpoint() const override { return endpoint_; }

 private:
  // The state that tasks on the loops still need after this object is destroyed.
  struct State {
    std::recursive_mutex mutex;  // the accept function may destroy the Listening
    bool ended = false;
    Transport::Accept accept;
  };

  static absl::Status cannot_listen(const Endpoint& at) {
    const std::string holder = at.port == 0 ? "" : holder_of_port(at.port);
    if (holder.empty()) {
      return absl::UnavailableError(
          absl::StrCat("cannot listen at ", to_string(at),
                       ". Usual cause: the port is in use, or this machine has no such address"));
    }
    return absl::AlreadyExistsError(absl::StrCat("cannot listen at ", to_string(at),
                                                 ": the port is in use by ", holder,
                                                 ". Stop that process, or choose another port"));
  }

  void await_call() {
    auto call = std::make_unique<GrpcCall>();
    GrpcCall* const raw = call.get();
    queue_->start(
        [this, call = std::move(call)](bool ok) mutable {
          if (!ok) return;  // shutting down
          call->begun();
          await_call();
          dispatch(std::move(call));
        },
        [&](void* tag) {
          generic_.RequestCall(&raw->context, &raw->stream, queue_->get(),
                               static_cast<grpc::ServerCompletionQueue*>(queue_->get()), tag);
        });
  }

  void dispatch(std::unique_ptr<GrpcCall> call) {
    const std::string& method = call->context.method();
    Caller caller = caller_of(*call);
    call->usage.emplace(front_ == nullptr ? nullptr : front_->find_peer(caller.peer));
    call->max_message_bytes = options_.max_message_bytes;
    absl::StatusOr<std::optional<tls::Role>> role = std::optional<tls::Role>();
    if (options_.accept_tls != nullptr) {
      const auto peer = call->context.auth_context();
      role = identify_grpc_caller(*options_.accept_tls, peer.get(), caller);
      if (!role.ok() && !options_.nodes_log_in)
        return deny(std::move(call), caller, std::string(role.status().message()));
      if (options_.accept_tls->is_revoked(grpc_peer_chain(*options_.accept_tls, peer.get()))) {
        return deny(std::move(call), caller, "the certificate or its CA is revoked");
      }
    }
    if (options_.nodes_log_in) caller.principal = {};
    const bool was_node = is_revoked_node(options_, caller.principal, caller.peer.host, method);
    if (was_node) caller.principal.node.reset();
    for (const Channel channel : channels_) {
      if (method != method_of(channel)) continue;
      if (was_node) return deny(std::move(call), caller, "a Deny ACL revokes this node");
      const tls::Role needed =
          channel == Channel::kController ? tls::Role::kBroker : tls::Role::kController;
      if (options_.accept_tls != nullptr && !options_.nodes_log_in &&
          (caller.tls || !options_.also_accept_plaintext) &&
          !(role->has_value() && tls::may_act_as(**role, needed))) {
        return deny(std::move(call), caller,
                    absl::StrCat("it needs a ", tls::role_name(needed), "'s certificate"));
      }
      return accept(channel, std::move(call), std::move(caller));
    }
    if (const auto found = watched_.find(method); found != watched_.end()) {
      return GrpcWatch::begin(queue_, std::move(call), std::move(caller), *found->second.runner,
                              found->second.handler);
    }
    const size_t slash = method.rfind('/');
    if (slash != std::string::npos && slash > 0) {
      const auto found = unary_.find(method.substr(1, slash - 1));
      if (found != unary_.end()) {
        std::string name = method.substr(slash + 1);
        return begin_unary_call(queue_, std::move(call), found->second, std::move(name),
                                std::move(caller));
      }
    }
    const grpc::Status unknown(grpc::StatusCode::UNIMPLEMENTED,
                               absl::StrCat("no method ", method, " here"));
    refuse(std::move(call), unknown);
  }

  void deny(std::unique_ptr<GrpcCall> call, const Caller& caller, const std::string& reason) {
    const tls::Usage& usage = options_.accept_tls->usage();
    usage.audit->record(
        AuditKind::kDenied,
        {caller.principal.name, caller.peer.host, usage.name, call->context.method()},
        {{"rule", reason}});
    refuse(std::move(call), {grpc::StatusCode::PERMISSION_DENIED, reason});
  }

  void refuse(std::unique_ptr<GrpcCall> call, const grpc::Status& status) {
    GrpcCall* const raw = call.get();
    queue_->start([call = std::move(call)](bool) {},
                  [&](void* tag) { raw->stream.Finish(status, tag); });
  }

  void accept(Channel channel, std::unique_ptr<GrpcCall> call, Caller caller) {
    if (!options_.nodes_log_in) call->usage->is_node();
    Executor& loop = *loops_[next_loop_++ % loops_.size()];
    auto stream =
        std::make_shared<GrpcServerStream>(queue_, options_, loop, std::move(call), caller);
    loop.post([state = state_, stream, channel, local = endpoint_, peer = std::move(caller.peer)] {
      const std::lock_guard lock(state->mutex);
      if (state->ended) return stream->abandon();
      stream->open();
      state->accept(channel, std::make_unique<GrpcLink>(stream, local, peer));
    });
  }

  const std::vector<Channel> channels_;
  const std::vector<Executor*> loops_;
  const GrpcOptions options_;
  const UnaryServices unary_;
  const WatchedMethods watched_;
  const std::shared_ptr<State> state_;
  size_t next_loop_ = 0;  // of the queue's thread
  Endpoint endpoint_;
  grpc::AsyncGenericService generic_;
  std::shared_ptr<GrpcQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<GrpcFront> front_;  // null: gRPC itself listens
};

}  // namespace

const char* method_of(Channel channel) {
  switch (channel) {
    case Channel::kRaft:
      return "/barnabas.RaftService/Stream";
    case Channel::kRaftBulk:
      return "/barnabas.RaftService/Bulk";
    case Channel::kController:
      return "/barnabas.ControllerService/Session";
    default:
      return "";
  }
}

absl::StatusOr<std::unique_ptr<Listening>> listen_grpc(const Endpoint& at,
                                                       std::vector<Channel> channels,
                                                       std::vector<Executor*> loops,
                                                       const GrpcOptions& options,
                                                       UnaryServices unary, WatchedMethods watched,
                                                       Transport::Accept accept) {
  auto listening =
      std::make_unique<GrpcListening>(std::move(channels), std::move(loops), options,
                                      std::move(unary), std::move(watched), std::move(accept));
  if (absl::Status status = listening->start(at); !status.ok()) return status;
  return listening;
}

}  // namespace barnabas
