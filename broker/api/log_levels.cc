#include "broker/api/log_levels.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <string>

namespace barnabas::api {
namespace {

constexpr std::array<std::string_view, 6> kLogLevels = {"TRACE", "DEBUG", "INFO",
                                                        "WARN",  "ERROR", "FATAL"};
constexpr int kInfoLevel = 2;

}  // namespace

LogLevels::LogLevels()
    : root_(FLAGS_minloglevel > 0 ? kInfoLevel + std::min(FLAGS_minloglevel, google::GLOG_FATAL)
                                  : kInfoLevel - std::clamp(FLAGS_v, 0, kInfoLevel)) {}

absl::Status LogLevels::check(std::string_view logger, std::optional<std::string_view> level) {
  constexpr size_t kShownBytes = 200;
  if (logger != kRoot && logger != kRequests) {
    return absl::InvalidArgumentError(absl::StrCat(
        "Logger ", std::string(logger.substr(0, kShownBytes)), " does not exist! There are ",
        std::string(kRoot), " and ", std::string(kRequests), "."));
  }
  if (!level.has_value() && logger == kRoot) {
    return absl::FailedPreconditionError(
        "Removing the log level of the root logger is not allowed.");
  }
  if (!level.has_value() || std::ranges::count(kLogLevels, *level) > 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("Cannot set the log level of ", std::string(logger), " to ",
                   std::string(level->substr(0, kShownBytes)),
                   ". Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN."));
}

void LogLevels::set(std::string_view logger, std::optional<std::string_view> level) {
  std::optional<int> number;
  if (level.has_value()) {
    number = static_cast<int>(std::ranges::find(kLogLevels, *level) - kLogLevels.begin());
  }
  const MutexLock lock(mutex_);
  if (logger == kRoot) {
    root_ = number.value();
  } else {
    requests_ = number;
  }
  logs_requests_ = requests_.value_or(root_) < kInfoLevel;
  FLAGS_v = std::max(kInfoLevel - root_, 0);
  FLAGS_minloglevel = logs_requests_ ? 0 : std::max(root_ - kInfoLevel, 0);
}

std::vector<std::pair<std::string_view, std::string_view>> LogLevels::list() const {
  const MutexLock lock(mutex_);
  return {{kRequests, kLogLevels[static_cast<size_t>(requests_.value_or(root_))]},
          {kRoot, kLogLevels[static_cast<size_t>(root_)]}};
}

}  // namespace barnabas::api
