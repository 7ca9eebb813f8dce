// barnabas acl list, barnabas acl test.

#include <absl/strings/str_join.h>

#include "cli/commands/acl/acl_flags.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/acls/cluster_acls.h"
#include "client/acls/decisions.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

int list_acls(const Context& context, const AclFlags& flags) {
  const Output& output = context.output;
  acl::Filter all{.pattern = acl::Pattern::kMatch};
  if (!flags.principal.empty()) all.principal = flags.principal;
  std::vector<acl::Filter> filters;
  for (const auto& [resource, name] : flags.resources()) {
    filters.push_back(all);
    filters.back().resource = resource;
    filters.back().name = name;
  }
  if (filters.empty()) filters.push_back(all);
  std::set<acl::Acl> found;
  for (const acl::Filter& filter : filters) {
    ASSIGN_OR_FAIL(output, const auto stored, client::read_acls(context.client, filter));
    for (const acl::Acl& one : stored.acls) {
      if (flags.operations.empty() || flags.operations.contains(one.operation)) found.insert(one);
    }
  }
  if (output.data()) {
    std::vector<Json> rows;
    rows.reserve(found.size());
    for (const acl::Acl& one : found) rows.push_back(client::packed(client::acl_json(one)));
    output.print_data(Json{{"acls", rows}}, "acls");
    return 0;
  }
  if (found.empty()) {
    output.note("no ACLs");
    return 0;
  }
  Table table({{"resource"},
               {"name"},
               {"pattern"},
               {"principal"},
               {"permission"},
               {"operation"},
               {"host"}});
  for (const acl::Acl& one : found) {
    table.add({client::option_name(name_of(one.resource)), one.name,
               client::option_name(name_of(one.pattern)), one.principal,
               client::option_name(name_of(one.effect)),
               client::option_name(name_of(one.operation)), one.host});
  }
  output.print(table);
  return 0;
}

int print_outcomes(const Output& output, const Result<client::AccessTest>& test) {
  if (!test) return output.fail(test.error());
  const auto& [outcomes, notes, allowed] = test.value();
  for (const std::string& note : notes) output.note(note);
  for (const client::TestOutcome& outcome : outcomes) {
    if (output.data() || output.quiet) continue;
    output.out << (outcome.allowed ? output.painted("allowed", kGreen)
                                   : output.painted("denied", kRed))
               << (outcomes.size() > 1 ? " on " + absl::StrJoin(outcome.nodes, ", ") : "") << ": "
               << escape_text(outcome.rule) << '\n';
  }
  if (output.data()) output.print_data(client::access_test_json(test.value()), "decisions");
  return static_cast<int>(allowed ? ExitCode::kOk : ExitCode::kUnauthorised);
}

}  // namespace

void define_acl_list(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/false);
  command.watchable = true;
  command.run = [&](const Context& context) { return list_acls(context, flags); };
}

void define_acl_test(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/true);
  auto& host = command.store<std::string>();
  command.option("--host", host, "The client's IP address");
  auto& as_node = command.store<bool>();
  command.option("--node", as_node, "The principal is that of a node's certificate");
  command.validate([&](const Input&) { return client::check_one_action(flags); });
  command.run = [&](const Context& context) {
    return print_outcomes(
        context.output, client::test_access(context.client, context.brokers, flags, host, as_node));
  };
}

}  // namespace barnabas::cli
