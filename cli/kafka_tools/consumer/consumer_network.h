// A consumer's requests to brokers and to its coordinator: waiting, retries and warnings.

#pragma once

#include "cli/kafka_tools/consumer/consumer_options.h"
#include "cli/kafka_tools/consumer/request_runner.h"
#include "cli/kafka_tools/framework/setting.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {

inline constexpr std::chrono::milliseconds kConsumerBackoff{50};
inline constexpr size_t kMaxRememberedWarnings = 1000;

inline client::Deadline steady_now() { return std::chrono::steady_clock::now(); }
// Whether a request may succeed after a change of leader or coordinator.
bool is_worth_retrying(ErrorCode code);

// Whether a wait of the consumer has reached its limit, or was interrupted.
template <class T>
bool has_wait_ended(const Result<T>& result) {
  return !result && result.error().exit == ExitCode::kTimedOut && result.error().tried.empty();
}

// Every wait ends at the limit that limit_waits() has set.
class ConsumerNetwork {
 public:
  using Time = ConsumerOptions::Time;

  explicit ConsumerNetwork(const ConsumerOptions& options);

  void limit_waits(client::Deadline deadline, bool interruptible);
  // Waits until a request finishes, but at most kConsumerBackoff.
  Result<void> wait();
  Result<void> back_off();

  // Reports each text once.
  void warn(const std::string& text);
  void mute(bool muted) { muted_ = muted; }
  // Takes the outcome of a request. Fails only if it failed in a way that no retry can cure.
  Result<void> check(const Result<void>& outcome);

  void set_brokers(std::map<int32_t, std::string> brokers) { brokers_ = std::move(brokers); }
  const std::map<int32_t, std::string>& brokers() const { return brokers_; }

  // `held` is how long the broker may delay the response on purpose.
  template <class Request>
  auto start(const std::string& endpoint, const Request& request, int16_t version, Time held) {
    return runner_->start(endpoint, request, version,
                          steady_now() + options_.request_timeout + held);
  }

  template <class Request>
  ResponseTo<Request> ask(const std::string& endpoint, const Request& request, int16_t version,
                          Time held = {}) {
    auto response = start(endpoint, request, version, held);
    while (!has_finished(response)) TRY(wait());
    return response.get();
  }

  // Tries the brokers and the bootstrap addresses in turn. A silent one does not delay the next.
  template <class Request>
  ResponseTo<Request> ask_any(const Request& request, int16_t version) {
    constexpr Time kPatience{1000};
    std::map<std::string, std::future<ResponseTo<Request>>> pending;
    for (;; preferred_ = next_endpoint()) {
      if (!pending.contains(preferred_))
        pending[preferred_] = start(preferred_, request, version, {});
      for (auto until = steady_now() + kPatience; steady_now() < until;) {
        const auto done =
            std::ranges::find_if(pending, [](const auto& one) { return has_finished(one.second); });
        if (done == pending.end()) {
          TRY(wait());
          continue;
        }
        auto response = done->second.get();
        preferred_ = pending.extract(done).key();
        TRY(check(without_value(response)));
        if (response) return response;
        until = steady_now() + kConsumerBackoff;
      }
    }
  }

  // Follows the coordinator if it moves. The response may have any other error code.
  template <class Request>
  ResponseTo<Request> ask_coordinator(const Request& request, int16_t version, Time held = {}) {
    for (;;) {
      TRY(find_coordinator());
      auto response = ask(coordinator_, request, version, held);
      TRY(check(without_value(response)));
      if (response.has_value() && !is_worth_retrying(first_error(response->body))) return response;
      coordinator_.clear();
      TRY(back_off());
    }
  }

  template <class Response>
  static ErrorCode first_error(const Response& response) {
    if constexpr (requires { response.error_code; }) {
      return error_of(response);
    } else {
      for (const auto& topic : response.topics) {
        for (const auto& partition : topic.partitions) {
          if (error_of(partition) != ErrorCode::kNone) return error_of(partition);
        }
      }
      return ErrorCode::kNone;
    }
  }

  Result<void> group_error(ErrorCode code, std::optional<std::string_view> message = {}) const;

 private:
  std::string next_endpoint();
  Result<void> find_coordinator();

  const ConsumerOptions& options_;
  const std::shared_ptr<RequestRunner> runner_;
  const std::vector<std::string> bootstrap_;
  std::map<int32_t, std::string> brokers_;
  size_t turn_ = 0;
  std::string preferred_;
  std::string coordinator_;
  size_t refusals_ = 0;  // in a row

  client::Deadline deadline_;
  bool interruptible_ = true;
  bool muted_ = false;
  std::set<std::string> warned_;
};

Result<void> topic_error(ErrorCode code, const std::string& topic);

}  // namespace barnabas::cli::kafka_tools
