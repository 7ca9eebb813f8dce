#include "common/grpc/grpc_client.h"

#include <glog/logging.h>

#include <utility>

#include "common/escape.h"
#include "common/grpc/grpc_bundle.h"
#include "common/grpc/grpc_server.h"
#include "common/grpc/grpc_tls.h"
#include "common/log_limit.h"
#include "common/net/grpc_target.h"

namespace barnabas {
namespace {

int milliseconds_of(Duration time) {
  return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

grpc::ChannelArguments arguments(const GrpcOptions& options, const std::string& host,
                                 Channel channel) {
  grpc::ChannelArguments args;
  // The target is an address by now, and a password goes only to a host that its certificate names.
  if (options.nodes_log_in && options.dial_tls != nullptr) args.SetSslTargetNameOverride(host);
  args.SetMaxReceiveMessageSize(static_cast<int>(options.max_message_bytes));
  args.SetMaxSendMessageSize(static_cast<int>(options.max_message_bytes));
  args.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 20);
  // No pause, in spite of its name, but how long one address may take: a name may have several.
  args.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, milliseconds_of(options.connect_timeout / 4));
  args.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 200);
  args.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  args.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  args.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  args.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // A fixed window in place of pings that measure.
  args.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  args.SetInt(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 1024 * 1024);
  if (channel == Channel::kRaft || channel == Channel::kRaftBulk) {
    args.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, milliseconds_of(options.keep_alive_after));
    args.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, milliseconds_of(options.keep_alive_timeout));
    args.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // no limit
  }
  return args;
}

std::shared_ptr<grpc::ChannelCredentials> credentials(const GrpcOptions& options) {
  if (options.dial_tls == nullptr) return grpc::InsecureChannelCredentials();
  // A certificate that names only a host may not allow clientAuth.
  const bool anonymous =
      options.nodes_log_in && options.dial_tls->settings().client_auth != ClientAuth::kRequired;
  return grpc_channel_tls(*options.dial_tls, anonymous);
}

Close meaning(const grpc::Status& status, bool opened) {
  switch (status.error_code()) {
    case grpc::StatusCode::RESOURCE_EXHAUSTED:
    case grpc::StatusCode::UNIMPLEMENTED:
      return Close::kProtocol;
    default:
      break;
  }
  const bool silent = status.error_message().find("keepalive") != std::string::npos;
  if (opened) return silent ? Close::kTimeout : Close::kPeer;
  const bool refused = status.error_message().find("Connection refused") != std::string::npos;
  return refused ? Close::kRefused : Close::kTimeout;
}

void log_tls_dial(const std::string& address, const std::string& reason) {
  static LogLimit limit(std::chrono::seconds(5));
  if (const auto held_back = limit.admit(system_clock().now())) {
    LOG(WARNING) << "cannot connect with TLS to the controller at " << address << ": "
                 << escape_text(reason)
                 << ". Check that it accepts TLS and that both nodes trust each other's CA ("
                 << *held_back << " more since the last such line)";
  }
}

}  // namespace

GrpcClientStream::GrpcClientStream(std::shared_ptr<GrpcQueue> queue, const GrpcOptions& options,
                                   Executor& loop, const std::string& host,
                                   const std::vector<SocketAddress>& to, Channel channel)
    : GrpcStream(queue, options, loop),
      channel_(grpc::CreateCustomChannel(grpc_target(to), credentials(options),
                                         arguments(options, host, channel))),
      address_(to.empty() ? "" : to_string(to.front().endpoint())) {
  context_.set_wait_for_ready(false);
  context_.AddMetadata(kBundleKey, "1");
  if (options.nodes_log_in) context_.AddMetadata(kNodeLoginKey, "1");
  grpc::GenericStub stub(channel_);
  call_ = stub.PrepareCall(&context_, method_of(channel), queue->get());
}

void GrpcClientStream::connect(LinkSink& to_tell) {
  listen_to(to_tell);
  auto self = std::static_pointer_cast<GrpcClientStream>(shared_from_this());
  connect_timer_.after(options().connect_timeout, [self] {
    self->cancel();
    self->over(Close::kTimeout);
  });
  start([this](void* tag) { call_->StartCall(tag); }, [this](bool ok) { started(ok); });
}

void GrpcClientStream::started(bool ok) {
  if (is_over()) return connect_timer_.cancel();
  if (!ok) return ended();
  start([this](void* tag) { call_->ReadInitialMetadata(tag); },
        [this](bool answer) { answered(answer); });
}

void GrpcClientStream::answered(bool ok) {
  connect_timer_.cancel();
  if (is_over()) return;
  if (!ok) return ended();
  // A server that refuses the call sends no headers, and its status follows.
  if ((options().dial_tls != nullptr || options().nodes_log_in) &&
      context_.GetServerInitialMetadata().count(kBundleKey) == 0) {
    return ended();
  }
  note_logins(context_.GetServerInitialMetadata());
  if (options().dial_tls != nullptr) {
    if (!options().nodes_log_in && !is_controller()) {
      log_tls_dial(address_, "its certificate names no controller");
      cancel();
      return over(Close::kProtocol);
    }
    auto is_revoked = [this, host = parse_endpoint(address_).value_or(Endpoint{}).host,
                       chain =
                           grpc_peer_chain(*options().dial_tls, context_.auth_context().get())] {
      const GrpcOptions& own = options();
      return own.dial_tls->is_revoked(chain) ||
             (own.is_revoked_node && own.is_revoked_node(principal(), host) &&
              !shares_principal(*own.dial_tls, principal()));
    };
    if (is_revoked()) {
      log_tls_dial(address_, "ssl.crl.location or a Deny ACL revokes its certificate");
      cancel();
      return over(Close::kProtocol);
    }
    end_when(std::move(is_revoked));
  }
  opened_ = true;
  if (context_.GetServerInitialMetadata().count(kBundleKey) > 0) bundle();
  if (sink() != nullptr) sink()->opened();
  begun();
}

bool GrpcClientStream::is_controller() {
  const tls::Context& context = *options().dial_tls;
  const auto certificate = grpc_peer_certificate(context_.auth_context().get());
  if (!certificate.has_value()) return false;
  const std::optional<tls::NodeName> node = context.node_of(*certificate);
  if (!node.has_value() || !tls::may_act_as(node->role, tls::Role::kController)) return false;
  set_principal(context.principal_of(*certificate, /*is_node=*/true).value());
  return true;
}

void GrpcClientStream::end_gracefully() {
  start([this](void* tag) { call_->WritesDone(tag); }, [](bool) {});
  // The server ends the stream; the read under way hears of it.
}

void GrpcClientStream::ended() {
  start([this](void* tag) { call_->Finish(&status_, tag); },
        [this](bool) {
          connect_timer_.cancel();
          const Close why = meaning(status_, opened_);
          if (options().dial_tls != nullptr && !opened_ && why != Close::kRefused && !is_over() &&
              status_.error_code() != grpc::StatusCode::CANCELLED) {
            log_tls_dial(address_, status_.error_message());
          }
          over(why);
        });
}

}  // namespace barnabas
