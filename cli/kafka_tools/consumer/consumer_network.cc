#include "cli/kafka_tools/consumer/consumer_network.h"

#include "client/connection/addresses.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::cli::kafka_tools {

bool is_worth_retrying(ErrorCode code) {
  return client::is_transient_error(code) || code == ErrorCode::kRequestTimedOut ||
         code == ErrorCode::kKafkaStorageError;
}

absl::Status topic_error(ErrorCode code, const std::string& topic) {
  const bool denied = code == ErrorCode::kTopicAuthorizationFailed;
  return error_status(code, (denied ? "Not authorized to access topics:" : sentence(code, {})) +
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

absl::Status ConsumerNetwork::wait() {
  if (steady_now() >= deadline_ || (interruptible_ && options_.interrupted())) {
    return absl::CancelledError("org.apache.kafka.common.errors.TimeoutException");
  }
  runner_->wait_until(std::min(deadline_, steady_now() + kConsumerBackoff));
  return absl::OkStatus();
}

absl::Status ConsumerNetwork::back_off() {
  const client::Deadline until = steady_now() + kConsumerBackoff;
  while (steady_now() < until) RETURN_IF_ERROR(wait());
  return absl::OkStatus();
}

void ConsumerNetwork::warn(const std::string& text) {
  if (warned_.size() >= kMaxRememberedWarnings) warned_.clear();
  if (!muted_ && warned_.insert(text).second) options_.warn(text);
}

absl::Status ConsumerNetwork::check(const absl::Status& status) {
  if (absl::IsCancelled(status) || absl::IsInvalidArgument(status) ||
      absl::IsUnimplemented(status)) {
    return status;
  }
  // One refusal is not final: a broker that stops during a handshake looks the same.
  const bool unresolved = absl::IsNotFound(status) && brokers_.empty();
  refusals_ = absl::IsUnauthenticated(status) || unresolved ? refusals_ + 1 : 0;
  if (refusals_ >= bootstrap_.size() + 2 * brokers_.size()) return status;
  if (!status.ok()) warn(std::string(status.message()));
  return absl::OkStatus();
}

std::string ConsumerNetwork::next_endpoint() {
  std::vector<std::string> endpoints = bootstrap_;
  for (const auto& [id, endpoint] : brokers_) endpoints.push_back(endpoint);
  return endpoints[++turn_ % endpoints.size()];
}

absl::Status ConsumerNetwork::find_coordinator() {
  constexpr int16_t kWithOneKey = 3;
  const auto request = client::find_coordinator_requests(
                           {&options_.group, 1}, client::CoordinatorType::kGroup, kWithOneKey)
                           .front();
  while (coordinator_.empty()) {
    ASSIGN_OR_RETURN(const auto response, ask_any(request, kWithOneKey));
    const client::FoundCoordinator found =
        client::coordinators_in(request, response.body).at(options_.group);
    if (is_worth_retrying(found.code)) {
      preferred_ = next_endpoint();
      RETURN_IF_ERROR(back_off());
      continue;
    }
    RETURN_IF_ERROR(group_error(found.code, found.message));
    coordinator_ = to_string(Endpoint{found.host, static_cast<uint16_t>(found.port)});
  }
  return absl::OkStatus();
}

absl::Status ConsumerNetwork::group_error(ErrorCode code,
                                          std::optional<std::string_view> message) const {
  if (code != ErrorCode::kGroupAuthorizationFailed) return error_status(code, message);
  return error_status(code, "Not authorized to access group: " + options_.group);
}

}  // namespace barnabas::cli::kafka_tools
