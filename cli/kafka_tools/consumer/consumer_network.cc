#include "cli/kafka_tools/consumer/consumer_network.h"

#include "client/connection/addresses.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::cli::kafka_tools {

bool is_worth_retrying(ErrorCode code) {
  return client::is_transient_error(code) || code == ErrorCode::kRequestTimedOut ||
         code == ErrorCode::kKafkaStorageError;
}

Result<void> topic_error(ErrorCode code, const std::string& topic) {
  const bool denied = code == ErrorCode::kTopicAuthorizationFailed;
  return check_code(code, (denied ? "Not authorized to access topics:" : sentence(code, {})) +
                              " [" + topic + "]");
}

ConsumerNetwork::ConsumerNetwork(const ConsumerOptions& options)
    : options_(options),
      runner_(std::make_shared<RequestRunner>(options.connection)),
      bootstrap_(client::split_addresses(options.connection.bootstrap)),
      preferred_(bootstrap_.at(0)) {}

void ConsumerNetwork::limit_waits(client::Deadline deadline, bool interruptible) {
  deadline_ = deadline;
  interruptible_ = interruptible;
}

Result<void> ConsumerNetwork::wait() {
  if (steady_now() >= deadline_ || (interruptible_ && options_.interrupted())) {
    return tool_error("org.apache.kafka.common.errors.TimeoutException", ExitCode::kTimedOut);
  }
  runner_->wait_until(std::min(deadline_, steady_now() + kConsumerBackoff));
  return {};
}

Result<void> ConsumerNetwork::back_off() {
  const client::Deadline until = steady_now() + kConsumerBackoff;
  while (steady_now() < until) TRY(wait());
  return {};
}

void ConsumerNetwork::warn(const std::string& text) {
  if (warned_.size() >= kMaxRememberedWarnings) warned_.clear();
  if (!muted_ && warned_.insert(text).second) options_.warn(text);
}

Result<void> ConsumerNetwork::check(const Result<void>& outcome) {
  const Problem problem = outcome.error_or(tool_error("", ExitCode::kOk));
  if (has_wait_ended(outcome) || problem.exit == ExitCode::kUsage ||
      problem.error_code == ErrorCode::kUnsupportedVersion) {
    return outcome;
  }
  // One refusal is not final: a broker that stops during a handshake looks the same.
  const bool unresolved = problem.exit == ExitCode::kNotFound && brokers_.empty();
  refusals_ = problem.exit == ExitCode::kUnauthorised || unresolved ? refusals_ + 1 : 0;
  if (refusals_ >= bootstrap_.size() + 2 * brokers_.size()) return outcome;
  if (!outcome) warn(message_of(problem));
  return {};
}

std::string ConsumerNetwork::next_endpoint() {
  std::vector<std::string> endpoints = bootstrap_;
  for (const auto& [id, endpoint] : brokers_) endpoints.push_back(endpoint);
  return endpoints[++turn_ % endpoints.size()];
}

Result<void> ConsumerNetwork::find_coordinator() {
  constexpr int16_t kWithOneKey = 3;
  const auto request = client::find_coordinator_requests(
                           {&options_.group, 1}, client::CoordinatorType::kGroup, kWithOneKey)
                           .front();
  while (coordinator_.empty()) {
    TRY_ASSIGN(const auto response, ask_any(request, kWithOneKey));
    const client::FoundCoordinator found =
        client::coordinators_in(request, response.body).at(options_.group);
    if (is_worth_retrying(found.code)) {
      preferred_ = next_endpoint();
      TRY(back_off());
      continue;
    }
    TRY(group_error(found.code, found.message));
    coordinator_ = to_string(Endpoint{found.host, static_cast<uint16_t>(found.port)});
  }
  return {};
}

Result<void> ConsumerNetwork::group_error(ErrorCode code,
                                          std::optional<std::string_view> message) const {
  if (code != ErrorCode::kGroupAuthorizationFailed) return check_code(code, message);
  return check_code(code, "Not authorized to access group: " + options_.group);
}

}  // namespace barnabas::cli::kafka_tools
