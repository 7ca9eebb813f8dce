#include "client/operations/dead_letters.h"

#include <absl/strings/str_cat.h>

#include "metadata/settings/group_settings.h"

namespace barnabas::client {

Result<void> complete_redrive_options(ShareContext& shares, RedriveOptions& options) {
  const std::string tried = absl::StrCat("redrive the dead letters of share group ", options.group);
  if (options.dead_letter_topic.empty()) {
    TRY_ASSIGN(const auto settings, shares.admin.settings(options.group));
    for (const ConfigValue& setting : settings) {
      if (setting.key == metadata::kDeadLetterTopicKey) {
        options.dead_letter_topic = setting.value.value_or("");
      }
    }
  }
  if (options.dead_letter_topic.empty()) {
    return Problem{ExitCode::kNotFound, tried, "the group has no dead letter topic",
                   absl::StrCat(metadata::kDeadLetterTopicKey, " is not set for it"),
                   "name the topic with --from"};
  }
  TRY_ASSIGN(const auto offsets, shares.offsets(options.group));
  for (const auto& [id, partition] : offsets) options.allowed_origins.insert(id.topic);
  return {};
}

Json redrive_json(const RedriveOptions& options, const RedriveReport& report) {
  std::vector<Json> rows;
  for (const auto& [topic, records] : report.redriven) {
    rows.push_back(Json{{"topic", topic}, {"records", records}});
  }
  return {{"group", options.group},          {"dead_letter_topic", options.dead_letter_topic},
          {"executed", options.execute},     {"redriven", rows},
          {"duplicates", report.duplicates}, {"unrelated", report.unrelated},
          {"missing", report.missing},       {"unknown_origin", report.unknown_origin},
          {"refused", report.refused},       {"first_refusal", report.first_refusal}};
}

}  // namespace barnabas::client
