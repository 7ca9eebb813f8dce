// barnabas mirror create.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/mirror/source_check.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/connection/addresses.h"
#include "client/operations/topics.h"

namespace barnabas::cli {
namespace {

struct MirrorCreateOptions {
  metadata::MirrorLink link;
  std::optional<std::string> throttle;
  bool dry_run = false;
  bool no_check = false;
};

Result<void> send_create_mirror(AdminClient& client, const metadata::MirrorLink& link,
                                bool validate_only) {
  proto::AdminRequest request;
  proto::CreateMirrorRequest& create = *request.mutable_create_mirror();
  create.set_name(link.name);
  create.set_validate_only(validate_only);
  proto::MirrorSettings& settings = *create.mutable_settings();
  settings.set_bootstrap(link.bootstrap);
  settings.set_source_config(link.source_config);
  settings.set_topics(link.topics);
  settings.set_exclude(link.exclude);
  settings.set_groups(link.groups);
  settings.set_prefix(link.prefix);
  settings.set_acls(link.acls);
  settings.set_replication_factor(link.replication_factor);
  settings.set_throttle(link.throttle);
  settings.set_source_cluster_id(link.cluster_id);
  TRY(client::call_for_mirror(client, std::move(request), link.name, "create mirror " + link.name));
  return {};
}

Result<SourceFacts> check_before_create(const Context& context, const metadata::MirrorLink& link) {
  TRY(send_create_mirror(context.client, link, /*validate_only=*/true));
  verify::MirrorFacts mirror;
  mirror.purpose = verify::Purpose::kCreate;
  mirror.link = link;
  TRY(client::for_each_topic(context.client, /*partitions=*/false,
                             [&](const auto& topic) { mirror.own_topics.insert(topic.name()); }));
  auto facts = check_source(context, mirror);
  if (facts && facts.value().denied.empty()) return facts;
  Problem problem = !facts ? facts.error()
                           : Problem{ExitCode::kUnauthorised, "create mirror " + link.name,
                                     absl::StrJoin(facts.value().denied, "; "),
                                     "the user of --source-config lacks ACLs in the source",
                                     "grant them, or --exclude the topics"};
  problem.next += "; --no-check creates the mirror without this check";
  return problem;
}

std::string source_summary(const Output& output, const SourceFacts& facts) {
  return absl::StrCat("selected in the source: ", counted(facts.topics, "topic", "topics"), ", ",
                      counted(facts.partitions, "partition", "partitions"), ", ",
                      counted(facts.records, "record", "records"), ", ",
                      facts.bytes < 0 ? "unknown size" : output.size(facts.bytes), ", ",
                      counted(facts.groups, "group", "groups"), "\n");
}

int mirror_create(const Context& context, const MirrorCreateOptions& options) {
  const Output& output = context.output;
  metadata::MirrorLink link = options.link;
  Json json{{"name", link.name},
            {"source", link.bootstrap},
            {"dry_run", options.dry_run},
            {"checked", !options.no_check}};
  std::string text;
  std::vector<std::string> warnings;
  verify::Report report;
  if (!options.no_check) {
    ASSIGN_OR_FAIL(output, const SourceFacts facts, check_before_create(context, link));
    link.cluster_id = facts.cluster_id;
    report = facts.report;
    text = source_summary(output, facts);
    json.update(Json{{"source_cluster_id", facts.cluster_id},
                     {"topics", facts.topics},
                     {"partitions", facts.partitions},
                     {"records", facts.records},
                     {"bytes", number_or_null(facts.bytes)},
                     {"groups", facts.groups},
                     {"verdict", report.verdict()},
                     {"findings", verify::findings_json(report, link.name)}});
  }
  TRY_OR_FAIL(output, send_create_mirror(context.client, link, options.dry_run));
  if (!options.dry_run) warnings = first_mirror_reports(context, link.name);
  json["warnings"] = Json::array();
  for (const verify::Finding& finding : report.findings()) {
    if (is_warning(finding)) json["warnings"].push_back(finding.text());
  }
  for (const std::string& warning : warnings) json["warnings"].push_back(warning);
  output.succeed(json, absl::StrCat(text, options.dry_run ? "would create" : "created", " mirror ",
                                    link.name, " from ", link.bootstrap));
  for (const verify::Finding& finding : report.findings()) note_finding(output, finding, link.name);
  if (report.worst() == verify::Level::kUnsafe) {
    output.note("warning: as it is, barnabas mirror promote would refuse this mirror");
  }
  print_mirror_warnings(output, warnings);
  return 0;
}

}  // namespace

void define_mirror_create(Command& command) {
  auto& options = command.store<MirrorCreateOptions>();
  metadata::MirrorLink& link = options.link;
  command.reports_progress = true;
  command.option("name", link.name, "Name of the new mirror").required();
  command.option("--from", link.bootstrap, "Brokers of the source as HOST:PORT,...").required();
  command.option("--topics", link.topics,
                 "Regular expression of topics to copy (default: all but __*)");
  command.option("--exclude", link.exclude, "Regular expression of topics to leave out");
  command.option("--groups", link.groups,
                 "Regular expression of groups whose offsets to copy (default: all)");
  command.option("--prefix", link.prefix, "Prefix for the topics' names in this cluster");
  command.option("--source-config", link.source_config,
                 "File with client properties for the source, at this path on every broker");
  command.option("--acls", link.acls, "Copy ACLs too");
  command
      .option("--replication-factor", link.replication_factor,
              "Replicas of each copied partition (default: the cluster's)")
      .range(1, int32_t{INT16_MAX});
  command.option("--throttle", options.throttle,
                 "Bytes per second that each broker copies, such as 50MB (default: no limit)");
  command.option("--dry-run", options.dry_run, "Check both clusters, and create nothing");
  command.option("--no-check", options.no_check, "Do not contact the source from this machine");
  command.validate([&](const Input&) -> Result<void> {
    std::optional<int64_t> rate;
    TRY(client::parse_throttle(options.throttle, rate));
    link.throttle = rate.value_or(0);
    link.bootstrap = client::normalize_addresses(link.bootstrap);
    link.source_config = absolute_source_config(link.source_config);
    const absl::Status status = metadata::check_mirror(link);
    if (status.ok()) return {};
    return usage_problem(std::string(status.message()), "a setting of the mirror is not valid",
                         "barnabas mirror create --help");
  });
  command.run = [&](const Context& context) { return mirror_create(context, options); };
}

}  // namespace barnabas::cli
