// barnabas acl list, barnabas acl test.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/acl/acl_flags.h"
#include "cli/commands/acl/cluster_acls.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "common/escape.h"
#include "security/acl/authorizer.h"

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
    const auto stored = read_acls(context.client, filter);
    if (!stored.ok()) return output.fail(stored.problem());
    for (const acl::Acl& one : stored.value().acls) {
      if (flags.operations.empty() || flags.operations.contains(one.operation)) found.insert(one);
    }
  }
  if (output.data()) {
    std::vector<std::string> rows;
    rows.reserve(found.size());
    for (const acl::Acl& one : found) rows.push_back(acl_json(one));
    output.print_data(JsonObject().add_json("acls", json_list(rows)).text(), "acls");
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
    table.add({option_name(name_of(one.resource)), one.name, option_name(name_of(one.pattern)),
               one.principal, option_name(name_of(one.effect)), option_name(name_of(one.operation)),
               one.host});
  }
  output.print(table);
  return 0;
}

// What some nodes decide, and why.
struct TestOutcome {
  bool allowed = false;
  std::string rule;
  const acl::Acl* acl = nullptr;
  std::vector<std::string> nodes = {};
};

void add_outcome(const AuthorizerConfig& config, const acl::AclSet& acls, const acl::Action& action,
                 bool as_node, std::string node, std::vector<TestOutcome>& outcomes) {
  TestOutcome outcome{true, "authorizer.class.name is not set, so everything is allowed"};
  if (config.enabled && as_node) {
    outcome.rule = "a node needs no ACL, and only a Deny of all on the cluster revokes it";
  } else if (config.enabled) {
    const acl::Verdict verdict = acl::decide(config, &acls, action);
    outcome = {verdict.allowed, to_string(verdict), verdict.acl};
  }
  for (TestOutcome& known : outcomes) {
    if (known.rule == outcome.rule) return known.nodes.push_back(std::move(node));
  }
  outcome.nodes = {std::move(node)};
  outcomes.push_back(std::move(outcome));
}

int print_outcomes(const Output& output, const std::vector<TestOutcome>& outcomes) {
  bool allowed = true;
  std::vector<std::string> rows;
  for (const TestOutcome& outcome : outcomes) {
    allowed &= outcome.allowed;
    rows.push_back(JsonObject()
                       .add("allowed", outcome.allowed)
                       .add("rule", outcome.rule)
                       .add_json("acl", outcome.acl == nullptr ? "null" : acl_json(*outcome.acl))
                       .add_json("nodes", json_strings(outcome.nodes))
                       .text());
    if (output.data() || output.quiet) continue;
    output.out << (outcome.allowed ? output.painted("allowed", kGreen)
                                   : output.painted("denied", kRed))
               << (outcomes.size() > 1 ? " on " + absl::StrJoin(outcome.nodes, ", ") : "") << ": "
               << escape_text(outcome.rule) << '\n';
  }
  if (output.data()) {
    output.print_data(
        JsonObject().add("allowed", allowed).add_json("decisions", json_list(rows)).text(),
        "decisions");
  }
  return static_cast<int>(allowed ? ExitCode::kOk : ExitCode::kUnauthorised);
}

int test_access(const Context& context, const AclFlags& flags, const std::string& host,
                bool as_node) {
  const Output& output = context.output;
  const auto [resource, name] = flags.resources().front();
  const auto stored = read_acls(
      context.client, {.resource = resource, .name = name, .pattern = acl::Pattern::kMatch});
  if (!stored.ok()) return output.fail(stored.problem());
  const acl::AclSet acls = stored.value().as_set();
  const acl::Action action{flags.principal, host, *flags.operations.begin(), resource, name};
  if (as_node) {
    const auto own = read_acls(context.client, {.principal = flags.principal});
    if (!own.ok()) return output.fail(own.problem());
    as_node = !own.value().as_set().denies_by_name(flags.principal, host);
  }
  std::vector<TestOutcome> outcomes;
  const auto brokers = read_broker_access(context.client, context.brokers);
  if (brokers.ok()) {
    for (const auto& [id, broker] : brokers.value()) {
      add_outcome(broker.authorizer, acls, action, as_node, absl::StrCat("broker ", id), outcomes);
    }
  }
  // A controller without an authorizer says nothing about the brokers.
  if (stored.value().controller.enabled) {
    if (!brokers.ok()) output.note("no broker told its settings; this uses the controller's");
    add_outcome(stored.value().controller, acls, action, as_node, "the controller", outcomes);
  } else if (outcomes.empty()) {
    return output.fail(
        brokers.ok() ? Problem{ExitCode::kPrecondition, "test the ACLs", "no broker is running",
                               "the result depends on the brokers' settings", "barnabas status"}
                     : brokers.problem());
  }
  if (host.empty() && acls.select({.host = std::string(acl::kWildcard)}).size() < acls.size()) {
    output.note("some ACLs of this resource name a host; pass --host to take them into account");
  }
  return print_outcomes(output, outcomes);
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
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (flags.resources().size() != 1 || flags.operations.size() != 1 ||
        flags.operations.contains(acl::Operation::kAll)) {
      return usage_problem("not exactly one operation and one resource",
                           "a test is about one action",
                           "barnabas acl test alice --op write --topic orders");
    }
    return check_operation(*flags.operations.begin(), flags.resources().front().first);
  });
  command.run = [&](const Context& context) { return test_access(context, flags, host, as_node); };
}

}  // namespace barnabas::cli
