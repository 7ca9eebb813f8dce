#include "client/broker_relay.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "client/connection/addresses.h"
#include "client/connection/connection.h"
#include "client/connection/tls_client.h"
#include "client/find_brokers.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "kafka/extensions/admin_relay.h"
#include "kafka/messages/describe_cluster.h"
#include "security/sasl/client_config.h"

namespace barnabas::client {
namespace {

using std::chrono::steady_clock;

constexpr Milliseconds kPortProbeLimit{300};
constexpr Milliseconds kBrokerAttempt{3000};  // for one broker, while there are others to ask
constexpr Milliseconds kMinBrokerAttempt{1000};
constexpr Milliseconds kRelayPause{50};  // before a request is repeated
constexpr Milliseconds kEventPollInterval{200};

bool accepts_connections(const std::string& address) {
  const auto endpoint = parse_endpoint(address);
  return endpoint.ok() && std::ranges::any_of(look_up(*endpoint).addresses, [](const auto& at) {
           return Wire().connect(at, kPortProbeLimit) == Reach::kOk;
         });
}

class BrokerRelay final : public Relay {
 public:
  explicit BrokerRelay(ConnectionSettings settings)
      : settings_(std::move(settings)), brokers_(split_addresses(settings_.bootstrap)) {}

  const std::string& bootstrap() const override { return settings_.bootstrap; }
  const std::string& cluster_id() const override { return cluster_id_; }

  Result<proto::AdminAnswer> call(const proto::AdminRequest& request, const std::string& tried,
                                  Milliseconds limit) override {
    const Deadline deadline = steady_clock::now() + limit;
    if (!has_controller_) {
      // A broker queues requests while no controller is active, so their outcome would be unknown.
      // This one needs no ACL and changes nothing.
      proto::AdminRequest probe;
      probe.mutable_describe_configs();
      if (auto reached = repeat(probe, tried, deadline); !reached) return reached;
      has_controller_ = true;
    }
    auto answer = repeat(request, tried, deadline);
    if (!answer) return answer;
    // Brokers do not wait for events.
    const proto::ListEventsAnswer& page = answer.value().list_events();
    if (page.events().empty() && !page.more()) {
      std::this_thread::sleep_for(
          std::min(Milliseconds(request.list_events().wait_ms()), kEventPollInterval));
    }
    return answer;
  }

  // Tries each broker once.
  absl::Status connect(Deadline deadline) {
    absl::Status failure;
    for (size_t left = brokers_.size(); link_ == nullptr && left > 0; --left) {
      const size_t index = next_++ % brokers_.size();
      // A firewall may drop connections to all brokers but those that the user gave.
      if (index >= given_brokers_ && !accepts_connections(brokers_[index])) continue;
      const absl::Status status = open(brokers_[index], deadline);
      if (failure.ok() || is_transient(failure)) failure = status;
    }
    return link_ != nullptr ? absl::OkStatus() : failure;
  }

 private:
  static bool is_transient(const absl::Status& status) {
    return (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) &&
           rule_out_tls_error(status, "").has_value();
  }

  Deadline attempt_deadline(Deadline deadline) const {
    if (brokers_.size() == 1) return deadline;
    const auto now = steady_clock::now();
    const auto half = std::chrono::duration_cast<Milliseconds>(deadline - now) / 2;
    return std::min(deadline, now + std::clamp(half, kMinBrokerAttempt, kBrokerAttempt));
  }

  static absl::StatusOr<Received<kafka::DescribeClusterResponse>> exchange(Connection& link,
                                                                           std::string_view bytes,
                                                                           Deadline deadline) {
    kafka::DescribeClusterRequest request;
    request.unknown_tags.add({kafka::kAdminRelayTag, bytes});
    return link.call<kafka::DescribeClusterResponse>(request, deadline);
  }

  absl::Status open(const std::string& address, Deadline deadline) {
    deadline = attempt_deadline(deadline);
    ASSIGN_OR_RETURN(const Endpoint endpoint, parse_endpoint(address));
    ASSIGN_OR_RETURN(auto link, Connection::open(settings_, endpoint, deadline));
    ASSIGN_OR_RETURN(const auto cluster, exchange(*link, "", deadline));
    cluster_id_ = cluster.body.cluster_id;
    if (!kafka::relayed_bytes(cluster.body.unknown_tags).has_value()) {
      return absl::UnimplementedError(absl::StrCat(address, " does not relay admin requests"));
    }
    for (const auto& broker : cluster.body.brokers) {
      const Endpoint other{std::string(broker.host), static_cast<uint16_t>(broker.port)};
      if (std::ranges::count(brokers_, to_string(other)) == 0) brokers_.push_back(to_string(other));
    }
    link_ = std::move(link);
    return absl::OkStatus();
  }

  // Nothing: the outcome is unknown.
  std::optional<proto::AdminAnswer> send(const proto::AdminRequest& request, Deadline deadline) {
    const auto response = exchange(*link_, request.SerializeAsString(), attempt_deadline(deadline));
    const auto bytes =
        response.ok() ? kafka::relayed_bytes(response->body.unknown_tags) : std::nullopt;
    proto::AdminAnswer answer;
    if (!bytes || !answer.ParseFromArray(bytes->data(), static_cast<int>(bytes->size())) ||
        is_outcome_unknown(request, answer)) {
      link_.reset();
      return std::nullopt;
    }
    return answer;
  }

  // The request keeps its client and sequence at every broker, so it is applied once (S3).
  Result<proto::AdminAnswer> repeat(const proto::AdminRequest& request, const std::string& tried,
                                    Deadline deadline) {
    const Deadline refused_until = std::min(deadline, steady_clock::now() + kRefusedPatience);
    bool was_sent = false;
    do {
      if (const absl::Status status = connect(deadline); status.ok()) {
        was_sent = true;
        if (auto answer = send(request, deadline)) {
          if (error_of(*answer) == ErrorCode::kNone) return *std::move(answer);
          return problem_of(error_of(*answer), answer->error().message(), tried, "");
        }
      } else if (!was_sent &&
                 (!is_transient(status) || steady_clock::now() + kRelayPause >= refused_until)) {
        return no_broker(status, tried);
      }
      std::this_thread::sleep_for(kRelayPause);
    } while (!was_sent || steady_clock::now() < deadline);
    Problem problem = no_controller(tried);
    // cluster_status() tells by this code that a broker runs.
    if (request.has_describe_quorum() || !has_controller_) {
      problem.error_code = ErrorCode::kNotController;
    }
    return problem;
  }

  static Problem no_broker(const absl::Status& status, const std::string& tried) {
    TRY(rule_out_tls_error(status, tried));
    TRY(rule_out_other_cluster(status, tried));
    if (absl::IsUnimplemented(status)) {
      return {ExitCode::kUnreachable, tried, std::string(status.message()),
              "it is another implementation of Kafka",
              "--controllers HOST:PORT,... (or BARNABAS_CONTROLLERS)"};
    }
    return {ExitCode::kUnreachable, tried, std::string(status.message()),
            "the broker is not running, or this is not its Kafka port",
            "barnabas doctor BROKER:PORT; --controllers HOST:PORT,... needs no broker"};
  }

  Problem no_controller(const std::string& tried) const {
    const std::string what =
        absl::StrCat("no active controller responded in time through ", settings_.bootstrap);
    if (has_controller_) {
      return {ExitCode::kTimedOut, tried, what,
              "a broker received the request: it may have taken effect",
              "check the result with barnabas status before retrying; --timeout gives more time"};
    }
    return {ExitCode::kUnreachable, tried, what,
            "a majority of the controllers must run, and the brokers must reach them",
            "barnabas quorum status --controllers HOST:PORT,..."};
  }

  const ConnectionSettings settings_;
  std::vector<std::string> brokers_;  // the bootstrap list, then those that it has named
  const size_t given_brokers_ = brokers_.size();
  size_t next_ = 0;
  std::unique_ptr<Connection> link_;
  std::string cluster_id_;
  bool has_controller_ = false;  // one has responded
};

bool is_in_bootstrap(const std::string& listener, const std::string& bootstrap) {
  const auto own = parse_endpoint(without_name(listener));
  return own.ok() && std::ranges::any_of(split_addresses(bootstrap), [&](const std::string& text) {
           const auto given = parse_endpoint(text);
           return given.ok() && given->port == own->port &&
                  (given->host == own->host || is_loopback_address(given->host));
         });
}

// For a bootstrap list that does not respond: whether it can belong to the cluster of `direct`.
bool may_have_brokers(AdminClient& direct, const std::string& bootstrap) {
  const auto cluster = direct.describe_cluster("list the brokers");
  if (!cluster) {
    // Without a quorum, only these controllers can tell what is wrong with a local cluster.
    const auto first = parse_endpoint(split_addresses(bootstrap).front());
    return first.ok() && is_loopback_address(first->host);
  }
  const auto is_given = [&](const std::string& one) { return is_in_bootstrap(one, bootstrap); };
  return cluster.value().brokers().empty() ||
         std::ranges::any_of(cluster.value().brokers(), [&](const proto::BrokerView& broker) {
           return std::ranges::any_of(broker.listeners(), is_given) ||
                  std::ranges::any_of(broker.advertised(), is_given);
         });
}

}  // namespace

bool needs_relay(const ConnectionSettings& settings) {
  return uses_sasl(settings.protocol) && !sasl::has_header(settings.sasl);
}

std::unique_ptr<Relay> choose_relay(const ConnectionSettings& settings, AdminClient& direct,
                                    Milliseconds timeout) {
  const bool has_controller =
      !needs_relay(settings) && std::ranges::any_of(settings.controllers, accepts_connections);
  if (split_addresses(settings.bootstrap).empty()) {
    if (has_controller || !accepts_connections(kDefaultBootstrap)) return nullptr;
    ConnectionSettings local = settings;
    local.bootstrap = kDefaultBootstrap;
    return std::make_unique<BrokerRelay>(std::move(local));
  }
  auto relay = std::make_unique<BrokerRelay>(settings);
  if (!has_controller) return relay;

  // A command for a remote cluster must not change one that runs on this machine.
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  const auto local = direct.call_any(request, "identify the cluster");
  if (!local) return relay;
  // After a failure, the relay's cluster id may stay empty.
  relay->connect(steady_clock::now() + std::min(timeout, kBrokerAttempt)).IgnoreError();
  const bool is_direct = relay->cluster_id().empty()
                             ? may_have_brokers(direct, settings.bootstrap)
                             : relay->cluster_id() == local->describe_quorum().cluster_id();
  return is_direct ? nullptr : std::move(relay);
}

absl::StatusOr<std::unique_ptr<Relay>> connect_relay(const ConnectionSettings& settings,
                                                     Milliseconds timeout) {
  auto relay = std::make_unique<BrokerRelay>(settings);
  RETURN_IF_ERROR(relay->connect(steady_clock::now() + timeout));
  return std::unique_ptr<Relay>(std::move(relay));
}

}  // namespace barnabas::client
