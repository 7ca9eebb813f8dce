// barnabas mirror verify.

#include <absl/strings/str_cat.h>

#include "cli/commands/mirror/mirror_check.h"
#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/table.h"

namespace barnabas::cli {
namespace {

void print_verification(const Output& output, const std::string& name,
                        const verify::Report& report) {
  const verify::Compared& compared = report.compared;
  if (output.data()) {
    return output.print_data(Json{{"name", name},
                                  {"verdict", report.verdict()},
                                  {"topics", compared.topics},
                                  {"partitions", compared.partitions},
                                  {"sampled_partitions", compared.sampled_partitions},
                                  {"sampled_records", compared.sampled_records},
                                  {"groups", compared.groups},
                                  {"schema_ids", compared.schema_ids},
                                  {"lag_records", compared.lag_records},
                                  {"findings", verify::findings_json(report, name)}},
                             "findings");
  }
  for (const verify::Finding& finding : report.findings()) {
    if (output.quiet && !is_warning(finding)) continue;
    const std::string text = finding_text(name_of(finding.rule.level), finding, name);
    const bool is_unsafe = finding.rule.level == verify::Level::kUnsafe;
    output.out << (is_warning(finding) ? output.painted(text, is_unsafe ? kRed : kYellow) : text)
               << '\n';
  }
  if (output.quiet) return;
  output.out << absl::StrCat("compared ", counted(compared.topics, "topic", "topics"), ", ",
                             counted(compared.partitions, "partition", "partitions"), ", ",
                             counted(compared.sampled_records, "record", "records"), " of ",
                             counted(compared.sampled_partitions, "partition", "partitions"), ", ",
                             counted(compared.groups, "group", "groups"), "\nmirror ", name, ": ",
                             report.verdict(), "\n");
}

int mirror_verify(const Context& context, const std::string& name,
                  const std::vector<std::string>& topics) {
  ASSIGN_OR_FAIL(
      context.output, const auto mirror,
      describe_for_check(context, name, topics, verify::Purpose::kVerify, context.common.timeout));
  const MirrorCheck check = run_mirror_check(context, mirror, nullptr, context.common.timeout);
  const Result<void>& result = check.facts.source.result;
  if (!result && result.error().exit == ExitCode::kUnauthorised) {
    return context.output.fail(result.error());
  }
  print_verification(context.output, name, check.report);
  return static_cast<int>(check.report.exit_code());
}

}  // namespace

void define_mirror_verify(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& topics = command.store<std::vector<std::string>>();
  command.reports_progress = true;
  command.timeout_per_request = true;
  command.option("-t,--topic", topics, "Compare only this topic; repeatable");
  command.run = [&](const Context& context) { return mirror_verify(context, name, topics); };
}

}  // namespace barnabas::cli
