#include "client/admin_grpc.h"

#include <absl/strings/match.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "client/broker_relay.h"
#include "client/connection/name_lookup.h"
#include "client/connection/tls_client.h"
#include "common/grpc/grpc_tls.h"
#include "common/net/grpc_target.h"
#include "common/random.h"
#include "common/status.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "proto/admin_service.grpc.pb.h"
#include "security/sasl/client_config.h"

namespace barnabas::client {
namespace {

// A name that the cluster gives may resolve only inside its own network.
constexpr Milliseconds kLearnedNameLimit{1000};

// Resolves before the call, whose short deadline a slow name server would use up on every attempt.
absl::StatusOr<std::string> resolved_target(const std::string& endpoint, Milliseconds limit) {
  const auto parsed = parse_endpoint(endpoint);
  if (!parsed.ok() || parsed->host == "localhost") return endpoint;  // it may mean ::1
  ASSIGN_OR_RETURN(const auto addresses, resolve_within(*parsed, limit));
  return grpc_target(addresses);
}

// Starts all lookups before the first is awaited, so that their waits overlap.
void start_lookups(const std::vector<std::string>& endpoints) {
  for (const std::string& endpoint : endpoints) {
    resolved_target(endpoint, Milliseconds::zero()).IgnoreError();
  }
}

Result<void> rule_out_unknown_host(const std::string& endpoint, const std::string& tried,
                                   Milliseconds limit) {
  const absl::Status status = resolved_target(endpoint, limit).status();
  if (status.ok()) return {};
  return Problem{
      ExitCode::kUnreachable, tried,
      absl::StrCat("no controller accepts a connection; ", endpoint, ": ", status.message()),
      "the name is wrong, or resolves only inside the cluster's network",
      "--controllers IP:PORT,... needs no name server"};
}

// The header has the password itself. Without TLS, only a user who chose PLAIN for the controllers
// has agreed to that.
bool sends_login(const ConnectionSettings& settings) {
  if (needs_relay(settings) && settings.controller_protocol == SecurityProtocol::kSsl) return false;
  return settings.controllers_use_tls() ||
         (settings.controller_protocol == SecurityProtocol::kSaslPlaintext &&
          settings.sasl.mechanism == sasl::Mechanism::kPlain);
}

// gRPC consults this after the handshake and before it sends a call, so a revoked controller gets
// neither the login nor the request.
class RevocationCheck final : public grpc::MetadataCredentialsPlugin {
 public:
  static constexpr char kRevoked[] = "ssl.crl.location revokes its certificate";

  explicit RevocationCheck(std::shared_ptr<tls::Context> context) : context_(std::move(context)) {}

  bool IsBlocking() const override { return false; }

  grpc::Status GetMetadata(grpc::string_ref /*url*/, grpc::string_ref /*method*/,
                           const grpc::AuthContext& peer,
                           std::multimap<std::string, std::string>* /*metadata*/) override {
    if (!context_->is_revoked(grpc_peer_chain(*context_, &peer))) return grpc::Status::OK;
    return {grpc::StatusCode::UNAVAILABLE, kRevoked};
  }

 private:
  const std::shared_ptr<tls::Context> context_;
};

class GrpcController final : public Controller {
 public:
  // Guessed controllers do not decide the cluster if the user has named its brokers.
  GrpcController(const ConnectionSettings& settings, const std::string& endpoint,
                 Milliseconds lookup_limit)
      : endpoint_(endpoint),
        lookup_limit_(lookup_limit),
        cluster_(settings.cluster),
        may_pin_(!settings.controllers_are_guessed || settings.bootstrap.empty()) {
    // One channel is one attempt to connect: AdminClient makes another after a failure. (A
    // channel's own attempts make progress only while a call waits in it.)
    arguments_.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    arguments_.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);  // controllers are never behind a web proxy
    arguments_.SetInt(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, 64 << 20);
    arguments_.SetString(GRPC_ARG_SERVICE_CONFIG, "{}");
    arguments_.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);  // no TXT look-ups
    if (sends_login(settings)) login_ = settings.sasl;
    if (!settings.controllers_use_tls()) {
      credentials_ = grpc::InsecureChannelCredentials();
    } else if (const auto context = tls_context(settings.tls); context.ok()) {
      credentials_ = grpc_channel_tls(**context);
      if (!settings.tls.crl_location.empty()) {
        credentials_ = grpc::CompositeChannelCredentials(
            credentials_,
            grpc::MetadataCredentialsFromPlugin(std::make_unique<RevocationCheck>(*context)));
      }
      // The target is an address by then, and the certificate must match the name.
      arguments_.SetSslTargetNameOverride(
          parse_endpoint(endpoint).value_or(Endpoint{endpoint}).host);
    }
  }

  Reply call(const proto::AdminRequest& request, Milliseconds patience) override {
    if (credentials_ == nullptr) return {Outcome::kRefused, {}, "the ssl.* settings are wrong"};
    if (stub_ == nullptr) {
      const auto target = resolved_target(endpoint_, lookup_limit_);
      if (!target.ok()) return {Outcome::kRefused, {}, std::string(target.status().message())};
      channel_ = grpc::CreateCustomChannel(*target, credentials_, arguments_);
      stub_ = AdminService::NewStub(channel_);
    }
    grpc::ClientContext context;
    Reply reply;
    if (!sasl::has_header(login_)) {
      return refusal(ErrorCode::kUnsupportedSaslMechanism,
                     "controllers accept neither Kerberos nor delegation tokens. Give the address "
                     "of a broker instead of the controllers', and it relays the request");
    }
    if (login_.mechanism.has_value()) {
      const absl::StatusOr<std::string> header = sasl::authorization_header(login_);
      if (!header.ok()) {
        return refusal(ErrorCode::kSaslAuthenticationFailed,
                       std::string(header.status().message()));
      }
      context.AddMetadata("authorization", *header);
    }
    context.set_deadline(std::chrono::system_clock::now() + patience);
    proto::AdminRequest addressed = request;
    addressed.set_cluster_id(cluster_->id());
    const grpc::Status status = stub_->Call(&context, addressed, &reply.answer);
    std::string responder = std::exchange(*reply.answer.mutable_cluster_id(), "");
    if (responder.empty()) responder = reply.answer.describe_quorum().cluster_id();
    if (may_pin_ || !addressed.cluster_id().empty()) {
      const absl::Status same = cluster_->admit(responder, endpoint_);
      if (!same.ok()) return {Outcome::kRefused, {}, std::string(same.message())};
    }
    if (status.error_code() == grpc::StatusCode::PERMISSION_DENIED) {
      return refusal(ErrorCode::kClusterAuthorizationFailed, status.error_message());
    }
    reply.detail = status.error_message();
    reply.is_revoked = absl::StrContains(reply.detail, RevocationCheck::kRevoked);
    if (status.ok()) {
      reply.outcome = Outcome::kAnswered;
    } else if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
      reply.outcome = Outcome::kSilent;
    } else if (status.error_code() == grpc::StatusCode::UNAVAILABLE &&
               (channel_->GetState(false) == GRPC_CHANNEL_TRANSIENT_FAILURE || reply.is_revoked)) {
      reply.outcome = Outcome::kRefused;
    } else {
      reply.outcome = Outcome::kBroken;
    }
    return reply;
  }

 private:
  // An answer, because another attempt would end the same way.
  static Reply refusal(ErrorCode code, const std::string& message) {
    Reply reply;
    reply.outcome = Outcome::kAnswered;
    reply.answer.mutable_error()->set_code(static_cast<int32_t>(code));
    reply.answer.mutable_error()->set_message(message);
    return reply;
  }

  const std::string endpoint_;
  const Milliseconds lookup_limit_;
  const std::shared_ptr<ClusterPin> cluster_;
  const bool may_pin_;
  sasl::ClientSettings login_;  // may be empty
  grpc::ChannelArguments arguments_;
  std::shared_ptr<grpc::ChannelCredentials> credentials_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<AdminService::Stub> stub_;
};

}  // namespace

Patience real_patience() {
  return {[] {
            return std::chrono::duration_cast<Milliseconds>(
                std::chrono::steady_clock::now().time_since_epoch());
          },
          [](Milliseconds time) { std::this_thread::sleep_for(time); }};
}

AdminClient connect_controllers(const ConnectionSettings& settings, Milliseconds timeout) {
  const Dial dial = [settings, timeout, is_first = true](const std::string& endpoint) mutable {
    if (std::exchange(is_first, false)) start_lookups(settings.controllers);
    const bool is_given = std::ranges::count(settings.controllers, endpoint) > 0;
    return std::make_unique<GrpcController>(
        settings, endpoint, is_given ? timeout : std::min(timeout, kLearnedNameLimit));
  };
  AdminClient client(settings.controllers, dial, real_patience(),
                     Uuid::make(*system_random()).bytes(), timeout);
  client.diagnose_with(
      [settings, timeout](const std::string& endpoint, const std::string& tried) -> Result<void> {
        TRY(rule_out_other_cluster(settings.cluster->last_refusal(), tried));
        TRY(rule_out_unknown_host(endpoint, tried, timeout));
        return diagnose_controller_tls(settings, endpoint, tried);
      });
  if (settings.controllers_are_guessed) {
    client.choose_relay_with([settings, timeout](AdminClient& direct) {
      return choose_relay(settings, direct, timeout);
    });
  }
  return client;
}

}  // namespace barnabas::client
