#include "client/acls/decisions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/arguments.h"
#include "security/acl/authorizer.h"

namespace barnabas::client {
namespace {

void add_outcome(const AuthorizerConfig& config, const acl::AclSet& acls, const acl::Action& action,
                 bool as_node, std::string node, std::vector<TestOutcome>& outcomes) {
  TestOutcome outcome{true, "authorizer.class.name is not set, so everything is allowed"};
  if (config.enabled && as_node) {
    outcome.rule = "a node needs no ACL, and only a Deny of all on the cluster revokes it";
  } else if (config.enabled) {
    const acl::Verdict verdict = acl::decide(config, &acls, action);
    outcome = {verdict.allowed, to_string(verdict)};
    if (verdict.acl != nullptr) outcome.acl = *verdict.acl;
  }
  for (TestOutcome& known : outcomes) {
    if (known.rule == outcome.rule) return known.nodes.push_back(std::move(node));
  }
  outcome.nodes = {std::move(node)};
  outcomes.push_back(std::move(outcome));
}

}  // namespace

Result<void> check_one_action(const AclFlags& flags) {
  if (flags.resources().size() != 1 || flags.operations.size() != 1 ||
      flags.operations.contains(acl::Operation::kAll)) {
    return usage_problem("not exactly one operation and one resource", "a test is about one action",
                         "barnabas acl test alice --op write --topic orders");
  }
  return check_operation(*flags.operations.begin(), flags.resources().front().first);
}

Result<AccessTest> test_access(AdminClient& client, ClusterPort& cluster, const AclFlags& flags,
                               const std::string& host, bool as_node) {
  const auto [resource, name] = flags.resources().front();
  TRY_ASSIGN(
      const auto stored,
      read_acls(client, {.resource = resource, .name = name, .pattern = acl::Pattern::kMatch}));
  const acl::AclSet acls = stored.as_set();
  const acl::Action action{flags.principal, host, *flags.operations.begin(), resource, name};
  if (as_node) {
    TRY_ASSIGN(const auto own, read_acls(client, {.principal = flags.principal}));
    as_node = !own.as_set().denies_by_name(flags.principal, host);
  }
  std::vector<TestOutcome> outcomes;
  std::vector<std::string> notes;
  const auto brokers = read_broker_access(client, cluster);
  if (brokers) {
    for (const auto& [id, broker] : brokers.value()) {
      add_outcome(broker.authorizer, acls, action, as_node, absl::StrCat("broker ", id), outcomes);
    }
  }
  // A controller without an authorizer says nothing about the brokers.
  if (stored.controller.enabled) {
    if (!brokers) notes.emplace_back("no broker reported its settings; using the controller's");
    add_outcome(stored.controller, acls, action, as_node, "the controller", outcomes);
  } else if (outcomes.empty()) {
    return brokers.has_value()
               ? Problem{ExitCode::kPrecondition, "test the ACLs", "no broker is running",
                         "the result depends on the brokers' settings", "barnabas status"}
               : brokers.error();
  }
  if (host.empty() && acls.select({.host = std::string(acl::kWildcard)}).size() < acls.size()) {
    notes.emplace_back(
        "some ACLs of this resource name a host; pass --host to take them into account");
  }
  const bool allowed = std::ranges::all_of(outcomes, &TestOutcome::allowed);
  return AccessTest{std::move(outcomes), std::move(notes), allowed};
}

Json access_test_json(const AccessTest& test) {
  Json rows = Json::array();
  for (const TestOutcome& outcome : test.outcomes) {
    rows.push_back({{"allowed", outcome.allowed},
                    {"rule", outcome.rule},
                    {"acl", outcome.acl ? acl_json(*outcome.acl) : Json()},
                    {"nodes", outcome.nodes}});
  }
  return {{"allowed", test.allowed}, {"decisions", std::move(rows)}};
}

}  // namespace barnabas::client
