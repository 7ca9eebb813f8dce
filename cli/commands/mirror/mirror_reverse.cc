// barnabas mirror reverse: makes the old source a copy of the cluster that promoted.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/mirror/reverse_plan.h"
#include "cli/commands/mirror/source_check.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "client/broker_relay.h"
#include "client/connection/addresses.h"
#include "client/connection/tls_client.h"

namespace barnabas::cli {
namespace {

struct ReverseOptions {
  std::string from;
  std::string source_config;
  bool dry_run = false;
  bool yes = false;
};

struct PromotedMirror {
  std::string cluster_id;
  proto::MirrorView view;
};

Problem other_cluster_problem(const absl::Status& status, const std::string& tried) {
  const std::string message(status.message());
  if (absl::IsUnimplemented(status)) {
    return {ExitCode::kPrecondition, tried, message,
            "--from is not a Barnabas cluster with mirrors, and a reversal needs two",
            "use MirrorMaker 2 to copy back to Apache Kafka; see docs/guide/migrating.md"};
  }
  Problem problem = client::rule_out_tls_error(status, tried)
                        .error_or(Problem{ExitCode::kUnreachable, tried, message,
                                          "the broker is not running, or listens elsewhere", ""});
  problem.next = "check --from, and the TLS and SASL settings in --source-config";
  return problem;
}

// Waits briefly for the other cluster's leaders to record where their copies end.
Result<PromotedMirror> read_promoted_mirror(const Context& context, const std::string& name,
                                            const ReverseOptions& options) {
  const std::string tried = absl::StrCat("describe mirror ", name, " at ", options.from);
  TRY_ASSIGN(const auto settings, source_connection(options.from, options.source_config, tried));
  const Milliseconds timeout = context.common.timeout;
  const auto relay = client::connect_relay(settings, timeout);
  if (!relay.ok()) return other_cluster_problem(relay.status(), tried);
  const Milliseconds deadline = context.patience.now() + timeout;
  for (;;) {
    TRY_ASSIGN(const auto answer,
               (*relay)->call(client::describe_mirrors_request(name, MirrorDetail::kPartitions),
                              tried, timeout));
    const auto& mirrors = answer.describe_mirrors().mirrors();
    if (mirrors.empty()) {
      return Problem{ExitCode::kNotFound, tried,
                     absl::StrCat("the other cluster has no mirror '", name, "'"),
                     "a reversal needs the promoted mirror, which records where each copy ends",
                     "barnabas mirror list --bootstrap " + options.from};
    }
    if (std::ranges::all_of(mirrors[0].topics(), client::has_recorded_ends) ||
        context.patience.now() >= deadline) {
      return PromotedMirror{(*relay)->cluster_id(), mirrors[0]};
    }
    context.patience.wait(kMirrorPollInterval);
  }
}

struct Truncation {
  explicit Truncation(const std::vector<ReversedPartition>& reversed) {
    for (const ReversedPartition& one : reversed) {
      records += one.truncated_records();
      partitions.push_back(client::packed({{"topic", one.partition.topic},
                                           {"partition", one.partition.partition},
                                           {"start", one.start},
                                           {"end", one.end},
                                           {"copied_end", one.copied_end},
                                           {"kept_end", one.kept_end()},
                                           {"truncated_records", one.truncated_records()},
                                           {"emptied", one.emptied}}));
      if (one.truncated_records() == 0 && !one.emptied) continue;
      ++changed_partitions;
      table.add({absl::StrCat(one.partition.topic, ":", one.partition.partition),
                 absl::StrCat(one.copied_end), absl::StrCat(one.end),
                 absl::StrCat(one.truncated_records()),
                 one.emptied ? "emptied, and copied again" : ""});
    }
  }

  std::string text() const {
    return absl::StrCat(counted(records, "record", "records"), " in ",
                        counted(changed_partitions, "partition", "partitions"));
  }

  int64_t records = 0;
  int64_t changed_partitions = 0;
  Json partitions = Json::array();
  Table table{{{"partition"},
               {"copied end", Align::kRight},
               {"end here", Align::kRight},
               {"truncated", Align::kRight},
               {"note"}}};
};

// Before the truncation: a crash in between then repeats records, and skips none.
Result<void> rewind_groups(const Context& context, const ReversePlan& plan,
                           const std::string& tried) {
  for (const auto& [group, offsets] : plan.rewound) {
    TRY_ASSIGN(const auto codes, context.brokers.commit(group, offsets));
    for (const auto& [partition, code] : codes) {
      if (code == ErrorCode::kNone) continue;
      return Problem{ExitCode::kPrecondition, tried,
                     absl::StrCat("error ", code, " for the offset of group ", group, " in ",
                                  partition.topic, "-", partition.partition),
                     "the offset points into the truncated records, and cannot be moved while the "
                     "group has members",
                     "stop the group's consumers, and run this again"};
    }
  }
  return {};
}

int mirror_reverse(const Context& context, const std::string& name, const ReverseOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto promoted, read_promoted_mirror(context, name, options));
  ASSIGN_OR_FAIL(output, const auto plan,
                 plan_reversal(promoted.view, context.client, context.brokers));

  proto::AdminRequest request;
  proto::CreateMirrorRequest& create = *request.mutable_create_mirror();
  create = plan.request;
  create.mutable_settings()->set_bootstrap(options.from);
  create.mutable_settings()->set_source_config(options.source_config);
  create.mutable_settings()->set_source_cluster_id(promoted.cluster_id);
  const auto send = [&](bool validate_only) {
    create.set_validate_only(validate_only);
    return client::call_for_mirror(context.client, request, name, "reverse mirror " + name);
  };
  TRY_OR_FAIL(output, send(true));

  const Truncation truncation(plan.partitions);
  if (!output.data() && !output.quiet && truncation.changed_partitions > 0) {
    output.print(truncation.table);
  }
  std::vector<std::string> warnings = plan.warnings;
  if (!options.dry_run) {
    if (!options.yes) {
      if (!output.data()) print_mirror_warnings(output, warnings);
      TRY_OR_FAIL(
          output,
          confirm(output,
                  absl::StrCat("make ", counted(create.reversed_size(), "topic", "topics"),
                               " of this cluster read-only, and truncate ", truncation.text())));
    }
    // Clients may have written, begun a transaction or committed offsets meanwhile.
    ASSIGN_OR_FAIL(output, const auto now,
                   plan_reversal(promoted.view, context.client, context.brokers));
    if (now.request.SerializeAsString() != plan.request.SerializeAsString()) {
      return output.fail({ExitCode::kPrecondition, "reverse mirror " + name,
                          "the topics have changed since the truncation was shown",
                          "producers still write to this cluster; nothing was changed",
                          "stop them, and run this again"});
    }
    warnings = now.warnings;
    TRY_OR_FAIL(output, rewind_groups(context, now, "reverse mirror " + name));
    TRY_OR_FAIL(output, send(false));
    for (std::string& report : first_mirror_reports(context, name)) {
      warnings.push_back(std::move(report));
    }
  }
  output.succeed({{"name", name},
                  {"source", options.from},
                  {"dry_run", options.dry_run},
                  {"topics", create.reversed_size()},
                  {"truncated_records", truncation.records},
                  {"partitions", truncation.partitions},
                  {"warnings", warnings}},
                 absl::StrCat(options.dry_run ? "would reverse" : "reversed", " mirror ", name,
                              " to copy ", counted(create.reversed_size(), "topic", "topics"),
                              " from ", options.from, ", truncating ", truncation.text()));
  print_mirror_warnings(output, warnings);
  return 0;
}

}  // namespace

void define_mirror_reverse(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& options = command.store<ReverseOptions>();
  command.reports_progress = true;
  command.timeout_per_request = true;
  command.option("--from", options.from, "Brokers of the cluster that promoted, as HOST:PORT,...")
      .required();
  command.option("--source-config", options.source_config,
                 "File with client properties for that cluster, at this path here and on every "
                 "broker");
  command.option("--dry-run", options.dry_run, "Show what would be truncated, and change nothing");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.validate([&](const Input&) -> Result<void> {
    options.from = client::normalize_addresses(options.from);
    options.source_config = absolute_source_config(options.source_config);
    const absl::Status status = metadata::parse_bootstrap(options.from).status();
    if (status.ok()) return {};
    return usage_problem(absl::StrCat("--from: ", status.message()), "it is a list of brokers",
                         "--from HOST:PORT,...");
  });
  command.run = [&](const Context& context) { return mirror_reverse(context, name, options); };
}

}  // namespace barnabas::cli
