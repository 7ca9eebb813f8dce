// barnabas quorum resume.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <vector>

#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "client/text/message_json.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

constexpr char kResume[] = "resume the cluster";
constexpr Milliseconds kReportPoll{200};

struct ResumeOptions {
  proto::ResumeClusterRequest request;
  bool dry_run = false;
  bool yes = false;
};

Result<proto::ResumeClusterAnswer> ask_to_resume(AdminClient& client, const ResumeOptions& options,
                                                 bool validate_only) {
  proto::AdminRequest request;
  *request.mutable_resume_cluster() = options.request;
  request.mutable_resume_cluster()->set_validate_only(validate_only);
  TRY_ASSIGN(const auto answer, client.call(std::move(request), kResume));
  return answer.resume_cluster();
}

std::vector<int32_t> awaited_brokers(const proto::ResumeClusterAnswer& plan,
                                     const ResumeOptions& options) {
  const auto& without = options.request.without();
  std::vector<int32_t> out;
  for (const int32_t id : plan.missing()) {
    if (std::count(without.begin(), without.end(), id) == 0) out.push_back(id);
  }
  return out;
}

std::string meaning_of(const std::string& outcome) {
  static const std::map<std::string, std::string> kMeanings = {
      {"adopted",
       "not in the metadata; created from its logs, with its newest or an unlimited retention"},
      {"replaced", "deleted and created again; the new one is adopted"},
      {"grown", "added later; created from their logs"},
      {"moved", "found on other brokers, which become the replicas"},
      {"empty", "no broker has a log; they start empty"},
      {"offline", "no log was reported; they wait for a missing broker"},
      {"deleted", "it stays deleted, unless --revive names it; its logs go to *-kept directories"},
      {"revived", "it was deleted, and returns with the logs that remain"},
      {"uncertain",
       "some brokers have none of its logs; it may have been deleted, or have had more partitions"},
      {"untrimmed", "the newest log has missed a trim; deleted records are readable again"},
      {"tiered",
       "tiering was enabled later; its objects are imported, with its newest or an unlimited "
       "retention"},
      {"untiered", "tiering was disabled later; it starts at its first local record"},
      {"unchecked",
       "its logs start above 0; if it was tiered later, tier restore --prefix has the rest"},
      {"kept", "another topic has the name; brokers keep the logs in *-kept directories"}};
  const auto found = kMeanings.find(outcome);
  return found == kMeanings.end() ? "" : found->second;
}

void print_resume_plan(const Output& output, const proto::ResumeClusterAnswer& plan) {
  if (output.data()) return output.print_data(client::message_json(plan), "topics");
  output.out << "brokers that reported their logs: "
             << (plan.reported().empty() ? "none" : absl::StrJoin(plan.reported(), ", ")) << '\n';
  if (!plan.missing().empty()) {
    output.out << "missing brokers: " << absl::StrJoin(plan.missing(), ", ")
               << " (records that only they have may be lost, and a topic whose deletion only they "
                  "saw returns)\n";
  }
  if (!plan.settings().empty()) {
    output.out << "settings that take the brokers' newer values:\n";
    for (const std::string& line : plan.settings()) output.out << "  " << escape_text(line) << '\n';
  }
  if (plan.topics().empty()) {
    output.out << "the logs match the recovered metadata\n";
    return;
  }
  Table table({{"topic"}, {"outcome"}, {"partitions", Align::kRight}, {"meaning"}});
  for (const proto::RecoveredTopic& topic : plan.topics()) {
    table.add({topic.name(), topic.outcome(), absl::StrCat(topic.partitions()),
               meaning_of(topic.outcome())});
  }
  output.print(table);
}

int quorum_resume(const Context& context, const ResumeOptions& options) {
  const Output& output = context.output;
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  auto plan = ask_to_resume(context.client, options, /*validate_only=*/true);
  while (plan && !options.dry_run && !awaited_brokers(plan.value(), options).empty() &&
         context.patience.now() < deadline) {
    context.patience.wait(kReportPoll);
    plan = ask_to_resume(context.client, options, /*validate_only=*/true);
  }
  if (!plan) return output.fail(plan.error());
  if (plan.value().done()) {
    if (output.data()) output.print_data(client::message_json(plan.value()), "topics");
    output.note("no recovery is pending");
    return 0;
  }
  if (!output.quiet || !options.yes) print_resume_plan(output, plan.value());
  if (options.dry_run) return 0;
  if (const std::vector<int32_t> awaited = awaited_brokers(plan.value(), options);
      !awaited.empty()) {
    return output.fail(
        {ExitCode::kPrecondition, kResume,
         absl::StrCat("these brokers have not reported: ", absl::StrJoin(awaited, ", ")),
         "they are stopped or still reading their logs, and may have the newest records",
         absl::StrCat("start them; if they are lost: barnabas quorum resume --without ",
                      absl::StrJoin(awaited, " --without "))});
  }
  if (!options.yes) TRY_OR_FAIL(output, confirm(output, kResume));
  for (bool done = false; !done;) {
    ASSIGN_OR_FAIL(output, const auto step,
                   ask_to_resume(context.client, options, /*validate_only=*/false));
    done = step.done();
  }
  output.note("the cluster has resumed; barnabas status shows the brokers as they start");
  return 0;
}

}  // namespace

void define_quorum_resume(Command& command) {
  auto& options = command.store<ResumeOptions>();
  auto& without = command.store<std::vector<std::string>>();
  command.option("--without", without, "ID of a broker that is lost; repeatable");
  auto& revive = command.store<std::vector<std::string>>();
  command.option("--revive", revive,
                 "Deleted topic to bring back from its remaining logs; repeatable");
  command.option("--dry-run", options.dry_run, "Show the plan, and change nothing");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.validate([&](const Input&) -> Result<void> {
    for (const std::string& word : without) {
      int32_t id = 0;
      if (!absl::SimpleAtoi(word, &id)) {
        return usage_problem("--without " + word, "it takes one broker ID",
                             "--without 2 --without 3");
      }
      options.request.add_without(id);
    }
    for (const std::string& topic : revive) options.request.add_revive(topic);
    return {};
  });
  command.reports_progress = true;
  command.run = [&](const Context& context) { return quorum_resume(context, options); };
}

}  // namespace barnabas::cli
