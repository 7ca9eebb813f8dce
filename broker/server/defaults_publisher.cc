#include "broker/server/defaults_publisher.h"

#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/config/topic_defaults.h"

namespace barnabas::broker {
namespace {

constexpr Duration kOfferTime = std::chrono::seconds(2);
constexpr int kOffersPerWarning = 60;

}  // namespace

bool DefaultsPublisher::image_changed(const metadata::Delta& delta) {
  const bool changed =
      delta.whole || delta.features ||
      (!delta.configs.empty() && delta.configs.rbegin()->first != metadata::ResourceType::kTopic);
  is_due_ |= changed;
  return changed;
}

void DefaultsPublisher::publish(Task then) {
  is_due_ = false;
  std::vector<std::string> shadowed = shadowed_lines(session_.image(), config_);
  for (const std::string& line : shadowed) {
    LOG_IF(WARNING, std::find(shadowed_.begin(), shadowed_.end(), line) == shadowed_.end()) << line;
  }
  shadowed_ = std::move(shadowed);
  conditions_.set(Condition::kTopicDefaultOverridden, "", absl::StrJoin(shadowed_, "; "));
  auto request = publish_topic_defaults(session_.image(), config_);
  if (!request.has_value()) {
    conditions_.set(Condition::kTopicDefaultsNotInForce, "", "");
    return then();
  }
  session_.admin(
      *std::move(request), kOfferTime,
      [this, then = std::move(then)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        std::string error(answer.ok() ? answer->error().message() : answer.status().message());
        if (answer.ok()) {
          for (const auto& one : answer->alter_configs().resources())
            error += one.error().message();
        }
        conditions_.set(Condition::kTopicDefaultsNotInForce, "", error);
        if (!error.empty()) {
          LOG_EVERY_N(WARNING, kOffersPerWarning)
              << "cannot publish the topic defaults in this broker's file, retrying: " << error;
          is_due_ = true;
        }
        then();
      });
}

}  // namespace barnabas::broker
