#include "metadata/settings/dead_letter_settings.h"

#include <absl/strings/str_cat.h>

#include "common/probe.h"
#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::metadata {
namespace {

// A batch with the context headers of an exhausted record, if names and numbers have one character.
constexpr size_t kSmallestDeadLetterBytes = 254;
// A generated key and its header, without the group id.
constexpr size_t kGeneratedKeyBytes = 60;

bool has_setting(const ConfigMap& values, const char* key, const std::string& value) {
  const auto found = values.find(key);
  return found != values.end() && found->second == value;
}

// An empty `group` stands for any group.
absl::Status check_dead_letter_size(const Image& image, const std::string& topic,
                                    const ConfigMap& values, const std::string& group) {
  if (!has_setting(values, kDeadLetterEnableKey, "true")) return absl::OkStatus();
  INJECTED_BUG("share: any topic may take dead letters", return absl::OkStatus());
  const TopicSettings settings = topic_settings(values, cluster_defaults(image.all_configs()));
  const size_t needed = kSmallestDeadLetterBytes + group.size() +
                        (settings.compacted ? kGeneratedKeyBytes + group.size() : 0);
  const bool by_segment = settings.segment_bytes < settings.max_message_bytes;
  const int64_t limit = by_segment ? settings.segment_bytes : settings.max_message_bytes;
  if (static_cast<size_t>(limit) >= needed) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "Dead letter topic ", topic, " needs a ", by_segment ? "segment.bytes" : "max.message.bytes",
      " of at least ", needed, group.empty() ? "" : " for group " + group, ", not ", limit,
      ": the headers of a dead letter alone take that much."));
}

}  // namespace

absl::Status check_dead_letters_of_topic(const Image& image, const std::string& topic,
                                         const ConfigMap& values) {
  if (!has_setting(values, kDeadLetterEnableKey, "true")) return absl::OkStatus();
  const ConfigResources& all = image.all_configs();
  const ConfigMap& before = configs_of(all, ResourceType::kTopic, topic);
  if (topic.starts_with("__") && !has_setting(before, kDeadLetterEnableKey, "true")) {
    return absl::InvalidArgumentError(absl::StrCat("A topic whose name starts with __ cannot have ",
                                                   kDeadLetterEnableKey,
                                                   "=true: brokers write no dead letters to it."));
  }
  const auto check = [&](const std::string& group) {
    return check_dead_letter_size(image, topic, before, group).ok()
               ? check_dead_letter_size(image, topic, values, group)
               : absl::OkStatus();
  };
  for (auto next = all.lower_bound({ResourceType::kGroup, ""});
       next != all.end() && next->first.first == ResourceType::kGroup; ++next) {
    if (has_setting(next->second, kDeadLetterTopicKey, topic)) {
      RETURN_IF_ERROR(check(next->first.second));
    }
  }
  return check("");
}

absl::Status check_dead_letters_of_group(const Image& image, const std::string& group,
                                         const ConfigMap& values) {
  const ConfigResources& all = image.all_configs();
  const auto named = values.find(kDeadLetterTopicKey);
  if (named == values.end() || has_setting(configs_of(all, ResourceType::kGroup, group),
                                           kDeadLetterTopicKey, named->second)) {
    return absl::OkStatus();
  }
  const std::string& topic = named->second;
  return check_dead_letter_size(image, topic, configs_of(all, ResourceType::kTopic, topic), group);
}

}  // namespace barnabas::metadata
