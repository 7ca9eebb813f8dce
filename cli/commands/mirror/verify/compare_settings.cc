// Compares the settings of the topics that are not promoted.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/source_settings.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kSettingsRefused{"settings_refused", Level::kDifferent,
                                "the mirror cannot copy these topics' settings",
                                "a value in the source has no equivalent in this cluster",
                                "change the setting in the source, or --exclude the topic"};
constexpr Rule kSettingsNotCopied{"settings_not_copied", Level::kDifferent,
                                  "these settings of the source's topics are not copied",
                                  "the mirror copies only the settings that govern the records",
                                  "barnabas topic alter TOPIC -c KEY=VALUE, if you need them here"};
constexpr Rule kSettingsPaused{"settings_paused", Level::kDifferent,
                               "these settings differ from the source's",
                               "a paused mirror copies no changes", "barnabas mirror resume NAME"};
constexpr Rule kSettingsBehind{"settings_behind", Level::kBehind,
                               "these settings are not copied yet",
                               "the mirror copies settings every few seconds",
                               "if it lasts, barnabas mirror status NAME names the cause"};
constexpr Rule kSettingsForeign{"settings_foreign", Level::kNote,
                                "these settings of the source's topics do not apply here",
                                "this cluster has no such key, or it names the source's brokers",
                                "see docs/reference/differences.md"};
constexpr Rule kShortTombstones{
    "short_tombstones", Level::kDifferent,
    "these compacted topics have a delete.retention.ms under an hour, and stop if their copy lags "
    "by more",
    "the source could remove a tombstone before it is copied",
    "raise delete.retention.ms in the source until the first copy is done"};
constexpr Rule kSourceDeniesSettings{"source_denies_settings", Level::kUnknown,
                                     "the source denies DescribeConfigs on these topics",
                                     "the user of --source-config lacks ACLs in the source",
                                     "grant DescribeConfigs there, or --exclude the topics"};
constexpr Rule kSourceSettingsUnknown{"source_settings_unknown",
                                      Level::kUnknown,
                                      "the source did not describe these topics' settings",
                                      "the request has failed, or the topic is very new",
                                      "check the source's brokers, and run this again",
                                      true};
constexpr Rule kSettingsUnknown{"settings_unknown", Level::kUnknown,
                                "this cluster did not describe these topics' settings",
                                "your user lacks DescribeConfigs, or the request has failed",
                                "run this as a user with DescribeConfigs on the topics"};

std::optional<std::string> value_here(const TopicFacts& copy, const std::string& key) {
  const auto found = copy.settings.find(key);
  return found == copy.settings.end() ? std::nullopt : std::optional(found->second);
}

// `copy` is null before the topic exists here.
void compare_own_settings(const std::string& name, const TopicFacts& original,
                          const TopicFacts* copy, Report& report) {
  static const std::vector<std::string_view> copied = metadata::source_keys();
  for (const std::string& key : original.own_keys) {
    if (std::ranges::count(copied, key) > 0) continue;
    const std::string& value = original.settings.at(key);
    const std::string subject = absl::StrCat(key, "=", value, " of ", name);
    const ConfigKey* known = metadata::find_topic_key(key);
    if (known == nullptr || key.ends_with(".throttled.replicas")) {
      report.add(kSettingsForeign, subject);
    } else if (copy == nullptr ||
               value_here(*copy, key) != metadata::normalized_value(*known, value)) {
      report.add(kSettingsNotCopied, subject);
    }
  }
}

void compare_topic_settings(const Facts& facts, const std::string& topic,
                            const TopicFacts& original, Report& report) {
  constexpr int64_t kHourMs = 3'600'000;
  const auto wanted = metadata::translate_source_settings(original.settings);
  if (!wanted.ok()) {
    return report.add(kSettingsRefused, absl::StrCat(topic, " (", wanted.status().message(), ")"));
  }
  if (facts.mirror.purpose == Purpose::kCreate) {
    if (metadata::source_tombstone_ms(original.settings) < kHourMs) {
      report.add(kShortTombstones, topic);
    }
    return compare_own_settings(topic, original, nullptr, report);
  }
  const TopicFacts* copy = facts.copy(topic);
  if (copy == nullptr) return;  // compare_logs() says why
  const std::string name = facts.name_here(topic);
  if (copy->settings_sight != Sight::kSeen) return report.add(kSettingsUnknown, name);
  compare_own_settings(name, original, copy, report);
  const bool is_paused = facts.mirror.link.state == metadata::MirrorLink::State::kPaused;
  for (const auto& [key, value] : wanted->values) {
    if (value_here(*copy, key) == value) continue;
    report.add(is_paused ? kSettingsPaused : kSettingsBehind,
               absl::StrCat(key, " of ", name, " (", value_here(*copy, key).value_or("none"),
                            " here, ", value, " in the source)"));
  }
}

}  // namespace

void compare_settings(const Facts& facts, Report& report) {
  for (const std::string& topic : facts.topics) {
    const TopicFacts* original = facts.original(topic);
    if (original == nullptr || !facts.is_moving(topic)) continue;
    if (original->settings_sight == Sight::kSeen) {
      compare_topic_settings(facts, topic, *original, report);
    } else {
      const bool is_denied = original->settings_sight == Sight::kDenied;
      report.add(is_denied ? kSourceDeniesSettings : kSourceSettingsUnknown, topic);
    }
  }
}

}  // namespace barnabas::cli::verify
