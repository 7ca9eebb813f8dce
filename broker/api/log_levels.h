// A broker's loggers, which Kafka's BROKER_LOGGER config resource changes (KIP-412). They are kept
// in memory, so a restart resets them. Thread-safe.
//
//   root                  every line. DEBUG and TRACE add glog's verbose levels 1 and 2
//   kafka.request.logger  at DEBUG or TRACE, a line for each completed request
//
// glog has one threshold for a process, so the request logger makes INFO lines appear too.

#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/mutex.h"

namespace barnabas::api {

class LogLevels {
 public:
  static constexpr std::string_view kRoot = "root";
  static constexpr std::string_view kRequests = "kafka.request.logger";

  LogLevels();

  // `level`: nullopt makes the logger follow root again. FailedPrecondition: root cannot.
  static absl::Status check(std::string_view logger, std::optional<std::string_view> level);
  // The arguments have passed check().
  void set(std::string_view logger, std::optional<std::string_view> level);
  // The names and levels are static.
  std::vector<std::pair<std::string_view, std::string_view>> list() const;
  bool logs_requests() const { return logs_requests_.load(std::memory_order_relaxed); }

 private:
  mutable Mutex mutex_;
  // Indexes into the levels, from TRACE to FATAL.
  int root_ GUARDED_BY(mutex_);
  std::optional<int> requests_ GUARDED_BY(mutex_);
  std::atomic<bool> logs_requests_ = false;
};

}  // namespace barnabas::api
