// barnabas topic trim: deletes a topic's oldest records.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/places.h"

namespace barnabas::cli {

int topic_trim(ClusterPort& brokers, const Output& output, const TopicTrimOptions& options) {
  const std::string tried = absl::StrCat("trim ", options.topic.topic);
  auto wanted = client::expand(brokers, {options.topic}, tried);
  if (!wanted.ok()) return output.fail(wanted.problem());
  auto found = client::places_of(brokers, wanted.value(), options.before, {});
  if (!found.ok()) return output.fail(found.problem());
  std::map<TopicPartition, client::Place>& places = found.value();
  std::map<TopicPartition, int64_t> before;
  for (const auto& [one, place] : places) {
    if (place.code == 0 && place.offset > place.start) before[one] = place.offset;
  }
  std::map<TopicPartition, OffsetAnswer> done;
  if (!options.dry_run && !before.empty()) {
    auto deleted = brokers.delete_records(before);
    if (!deleted.ok()) return output.fail(deleted.problem());
    done = std::move(deleted.value());
  }
  Tally tally(output);
  std::vector<Json> rows;
  Table table({{"partition", Align::kRight},
               {"start", Align::kRight},
               {"start then", Align::kRight},
               {"end", Align::kRight},
               {options.dry_run ? "would go" : "deleted", Align::kRight}});
  for (const auto& [one, place] : places) {
    const auto answer = done.find(one);
    const int code = place.code != 0 ? place.code : answer == done.end() ? 0 : answer->second.code;
    if (code != 0) {
      tally.failed(problem_of(code, "", absl::StrCat(tried, ":", one.partition), one.topic));
      continue;
    }
    tally.done();
    const int64_t then = answer == done.end() ? place.offset : answer->second.offset;
    rows.push_back(client::packed(Json{{"topic", one.topic},
                                       {"partition", one.partition},
                                       {"start", place.start},
                                       {"start_then", then},
                                       {"end", place.end},
                                       {"deleted", then - place.start}}));
    table.add({absl::StrCat(one.partition), absl::StrCat(place.start), absl::StrCat(then),
               absl::StrCat(place.end), absl::StrCat(then - place.start)});
  }
  if (output.data()) {
    output.print_data(
        Json{{"topic", options.topic.topic}, {"executed", !options.dry_run}, {"partitions", rows}},
        "partitions");
  } else if (!output.quiet && !rows.empty()) {
    output.print(table);
  }
  if (options.dry_run) output.note("nothing was deleted; the same without --dry-run does it");
  return tally.exit();
}

void define_topic_trim(Command& command) {
  auto& options = command.store<TopicTrimOptions>();
  auto& topic = command.store<std::string>();
  auto& before = command.store<std::string>();
  command.option("topic", topic, "TOPIC or TOPIC:PARTITION,...").required();
  command
      .option("--before", before,
              "Delete records before: end (all), 1200, -10 (keep the last ten), @2026-11-20T14:00, "
              "@-5m")
      .required();
  command.option("--dry-run", options.dry_run, "Show what would be deleted");
  command.destroys([&](const Context&) {
    return options.dry_run ? ""
                           : absl::StrCat("deletes the records of ", topic, " before ", before);
  });
  command.validate([&](const Input& input) -> std::optional<Problem> {
    if (!topic.empty()) {
      if (auto problem = parse_choice(topic, options.topic)) return problem;
    }
    return parse_place("--before", before, input.now_ms, false, options.before);
  });
  command.run = [&](const Context& context) {
    return topic_trim(context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
