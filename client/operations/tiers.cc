#include "client/operations/tiers.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/settings.h"
#include "client/operations/topics.h"

namespace barnabas::client {

bool is_tiered(const proto::TopicView& topic) {
  return std::ranges::any_of(topic.configs(), [](const proto::ConfigEntry& entry) {
    return entry.key() == "remote.storage.enable" && entry.value() == "true";
  });
}

Result<std::vector<proto::TopicView>> tiered_topics(AdminClient& client,
                                                    const std::vector<std::string>& names) {
  std::vector<proto::TopicView> out;
  if (names.empty()) {
    TRY(for_each_topic(client, /*partitions=*/true, [&](const proto::TopicView& topic) {
      if (is_tiered(topic)) out.push_back(topic);
    }));
    return out;
  }
  TRY_ASSIGN(auto answer,
             client.describe_topics(names, /*partitions=*/true, with_topics("describe", names)));
  for (proto::TopicView& topic : *answer.mutable_topics()) {
    const std::string tried = "describe the tier of topic " + topic.name();
    if (error_of(topic) != ErrorCode::kNone) {
      return problem_of(error_of(topic), topic.error().message(), tried, topic.name());
    }
    if (!is_tiered(topic)) {
      return Problem{
          ExitCode::kPrecondition, tried, "the topic is not tiered",
          "it does not set remote.storage.enable=true",
          absl::StrCat("barnabas topic alter ", topic.name(), " -c remote.storage.enable=true")};
    }
    out.push_back(std::move(topic));
  }
  return out;
}

void Retention::set(const std::string& key, const std::string& value) {
  if (key == "remote.log.copy.disable") copy_disabled = value == "true";
  int64_t number = 0;
  if (!absl::SimpleAtoi(value, &number)) return;
  if (key == "retention.ms") ms = number;
  if (key == "retention.bytes") bytes = number;
  if (key == "local.retention.ms") local_ms = number;
  if (key == "local.retention.bytes") local_bytes = number;
}

Retention Retention::with(
    const google::protobuf::RepeatedPtrField<proto::ConfigEntry>& configs) const {
  Retention out = *this;
  for (const proto::ConfigEntry& entry : configs) out.set(entry.key(), entry.value());
  return out;
}

bool Retention::frees_local_disk() const {
  const auto is_lower = [](int64_t local, int64_t total) {
    return local >= 0 && (total < 0 || local < total);
  };
  return is_lower(local_ms, ms) || is_lower(local_bytes, bytes);
}

Result<Retention> default_retention(AdminClient& client) {
  TRY_ASSIGN(const auto settings, settings_below(client, {ConfigTarget::Kind::kTopic, ""}));
  Retention out;
  for (const Setting& setting : settings) out.set(setting.key, setting.value);
  return out;
}

}  // namespace barnabas::client
