// barnabas tier restore. It only creates the topics: each partition's leader imports its manifest.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/commands/tier/restore_plan.h"
#include "cli/commands/tier/store_access.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "client/operations/tiers.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kImportPoll{200};
constexpr Milliseconds kImportReportInterval{10'000};
// Without --timeout, the wait ends when no import has completed for so long.
constexpr Milliseconds kLongestImportStall{120'000};

constexpr char kNotInTheStore[] =
    "the store does not have: records after each partition's tiered end, topics that were not "
    "tiered, config changes after the last upload, group offsets, ACLs, users, quotas and schemas. "
    "Import the schemas before any is registered, or the restored records' ids name other schemas";

Result<void> create_restored_topic(AdminClient& client, const PlannedRestore& planned,
                                   bool validate_only) {
  const std::string& name = planned.topic.name();
  const std::string tried = "restore topic " + name;
  proto::AdminRequest request;
  proto::RestoreTopicsRequest& restore = *request.mutable_restore_topics();
  restore.set_validate_only(validate_only);
  proto::RestoreTopicsRequest::Topic& topic = *restore.add_topics();
  *topic.mutable_topic() = planned.topic;
  topic.set_folder(planned.stored.folder);
  TRY_ASSIGN(const auto answer, client.call(std::move(request), tried));
  for (const proto::CreatedTopic& created : answer.restore_topics().topics()) {
    const ErrorCode code = error_of(created);
    if (code == ErrorCode::kNone) continue;
    Problem problem = problem_of(code, created.error().message(), tried, name);
    if (code == ErrorCode::kInvalidReplicationFactor) {
      problem.next = "start more brokers, or add --replication-factor N";
    }
    return problem;
  }
  return {};
}

// The partitions that wait for their import.
Result<int64_t> count_imports(AdminClient& client, const std::vector<std::string>& names) {
  TRY_ASSIGN(const auto topics, client::tiered_topics(client, names));
  int64_t count = 0;
  for (const proto::TopicView& topic : topics) {
    count += std::ranges::count_if(topic.partitions(), client::awaits_import);
  }
  return count;
}

Result<void> wait_for_imports(const Context& context, const std::vector<std::string>& names) {
  const Milliseconds start = context.patience.now();
  Milliseconds progress_at = start;
  Milliseconds report_at = start + kImportReportInterval;
  for (int64_t fewest = INT64_MAX;; context.patience.wait(kImportPoll)) {
    const Result<int64_t> left = count_imports(context.client, names);
    const Milliseconds now = context.patience.now();
    if (left) {
      if (left.value() == 0) return {};
      if (left.value() < fewest) progress_at = now;
      fewest = std::min(fewest, left.value());
    } else if (left.error().exit != ExitCode::kUnreachable &&
               left.error().exit != ExitCode::kTimedOut) {
      return left.error();
    }
    const std::string state =
        left.has_value()
            ? counted(left.value(), "partition waits", "partitions wait") + " for an import"
            : "no controller responds";
    if (context.common.timeout_given ? now - start >= context.common.timeout
                                     : now - progress_at >= kLongestImportStall) {
      return Problem{ExitCode::kTimedOut, "wait for the imports",
                     absl::StrCat("after ", text_of(now - start), ": ", state),
                     "a leader is down, or cannot read this store; the brokers keep trying",
                     "barnabas tier status shows why; the same command waits again"};
    }
    if (now < report_at) continue;
    report_at = now + kImportReportInterval;
    context.output.note(state);
  }
}

const char* restore_action(const PlannedRestore& planned) {
  if (!planned.result) return "refused";
  return planned.exists ? "already restored" : "restore";
}

void print_restore_plan(const Output& output, const RestorePlan& plan) {
  Table table({{"topic"},
               {"action"},
               {"partitions", Align::kRight},
               {"replicas", Align::kRight},
               {"records", Align::kRight},
               {"size", Align::kRight},
               {"last written"},
               {"owner"}});
  for (const PlannedRestore& one : plan.topics) {
    table.add({one.topic.name(), restore_action(one), absl::StrCat(one.topic.partitions()),
               absl::StrCat(one.topic.replication_factor()), absl::StrCat(one.stored.offsets),
               output.size(one.stored.bytes), written_text(one.stored.written_ms),
               one.stored.owner});
  }
  output.print(table);
  const auto warn = [&](const std::string& text) {
    output.out << "  - " << output.painted("warning", kYellow) << ": " << escape_text(text) << '\n';
  };
  for (const PlannedRestore& one : plan.topics) {
    for (const std::string& text : one.warnings) warn(absl::StrCat(one.topic.name(), ": ", text));
  }
  for (const std::string& text : plan.warnings) warn(text);
  output.out << kNotInTheStore << std::endl;
}

Json restore_json(const RestorePlan& plan, bool dry_run, bool imported) {
  Json topics = Json::array();
  for (const PlannedRestore& one : plan.topics) {
    const StoredTopic& stored = one.stored;
    Json configs = Json::object();
    for (const proto::ConfigEntry& entry : one.topic.configs())
      configs[entry.key()] = entry.value();
    topics.push_back(client::packed(
        {{"topic", one.topic.name()},
         {"action", restore_action(one)},
         {"stored_topic", stored.name},
         {"owner", stored.owner},
         {"cluster_id", stored.cluster_id},
         {"folder", stored.folder},
         {"written_ms", stored.written_ms},
         {"partitions", one.topic.partitions()},
         {"replication_factor", one.topic.replication_factor()},
         {"configs", configs},
         {"records", stored.offsets},
         {"bytes", stored.bytes},
         {"partitions_without_manifest", stored.partitions - std::ssize(stored.with_manifest)},
         {"lacking_records", one.lacking},
         {"missing_objects", stored.missing_objects},
         {"warnings", one.warnings}}));
  }
  return {{"dry_run", dry_run},
          {"imported", imported},
          {"topics", topics},
          {"skipped_folders", plan.skipped_folders},
          {"warnings", plan.warnings}};
}

int tier_restore(const Context& context, tier::Store& store, const RestoreOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, RestorePlan plan, plan_restore(context, store, options));
  const auto create_all = [&](bool validate_only) {
    for (PlannedRestore& one : plan.topics) {
      if (one.exists || !one.result) continue;
      one.result = create_restored_topic(context.client, one, validate_only);
    }
  };
  create_all(/*validate_only=*/true);
  if (!output.data() && (!output.quiet || options.dry_run)) print_restore_plan(output, plan);
  if (!options.dry_run) create_all(/*validate_only=*/false);

  Tally tally(output);
  std::vector<std::string> names;
  for (const PlannedRestore& one : plan.topics) {
    if (tally.add(one.result)) names.push_back(one.topic.name());
  }
  const bool imports = !options.dry_run && !names.empty();
  const Result<void> finished = imports ? wait_for_imports(context, names) : Result<void>();
  if (output.data()) {
    output.print_data(restore_json(plan, options.dry_run, imports && finished.has_value()),
                      "topics");
  }
  if (!finished) return output.fail(finished.error());
  if (output.data()) return tally.exit();
  if (options.dry_run) output.note("dry run: nothing was changed");
  if (imports) {
    output.note(counted(std::ssize(names), "topic is", "topics are") +
                " restored. Keep the other owner's objects: this cluster reads them, and never "
                "copies or deletes them");
  }
  // A deletion or a failed first upload leaves such a folder too, so it is not an error.
  for (const std::string& folder : plan.skipped_folders) {
    output.err << "warning: the restore may be incomplete: it skips " << escape_text(folder)
               << ", which has no readable manifest\n";
  }
  return tally.exit();
}

}  // namespace

void define_tier_restore(Command& command) {
  auto& options = command.store<RestoreOptions>();
  command.option("-t,--topic", options.topics,
                 "Only this topic, by its name in the store; repeatable");
  command.option("--owner", options.owner,
                 "Only the topics of this owner ID; required if several have the same topic");
  command.option("--prefix", options.prefix, "Put this before the name of each restored topic");
  command
      .option("-r,--replicas,--replication-factor", options.replication_factor,
              "Replicas of each partition (default: as stored)")
      .range(1, int32_t{INT16_MAX});
  command.configs("-c,--config", "--config", options.configs,
                  "Topic config as key=value, in place of the stored one; repeatable");
  command.option("--dry-run", options.dry_run, "Show the plan, and change nothing");
  run_with_store(command, [&](const Context& context, tier::Store& store) {
    return tier_restore(context, store, options);
  });
}

}  // namespace barnabas::cli
