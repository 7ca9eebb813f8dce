// barnabas acl add, barnabas acl remove.

#include <absl/strings/str_cat.h>

#include "cli/commands/acl/acl_flags.h"
#include "cli/commands/acl/cluster_acls.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "common/escape.h"
#include "security/acl/acl_fields.h"
#include "security/acl/host.h"
#include "security/acl/roles.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kBrokerSettingsTimeout{2000};

struct AclChange {
  bool prefix = false;
  bool deny = false;
  bool producer = false;
  bool consumer = false;
  bool force = false;
  bool all = false;
  std::vector<std::string> hosts;
  std::vector<acl::Acl> acls;  // that the options describe
};

using BrokerAccessMap = Result<std::map<int32_t, BrokerAccess>>;

std::optional<Problem> build_acls(const AclFlags& flags, AclChange& change) {
  const auto resources = flags.resources();
  if (resources.empty()) {
    return acl_usage("no resource is named",
                     "an ACL needs --topic, --group, --transactional-id or --cluster");
  }
  if (change.hosts.empty()) change.hosts = {"*"};
  for (const auto& [resource, name] : resources) {
    std::set<acl::Operation> operations =
        role_operations(resource, change.producer, change.consumer);
    operations.insert(flags.operations.begin(), flags.operations.end());
    if (operations.empty()) {
      return acl_usage(absl::StrCat("no operation is named for --", option_name(name_of(resource))),
                       "an ACL needs --op, or a --producer or --consumer that uses this resource");
    }
    const bool prefixed = change.prefix && resource != acl::Resource::kCluster;
    for (const acl::Operation operation : operations) {
      for (const std::string& host : change.hosts) {
        const acl::Acl& one = change.acls.emplace_back(
            acl::Acl{resource, name, prefixed ? acl::Pattern::kPrefixed : acl::Pattern::kLiteral,
                     flags.principal, host, operation,
                     change.deny ? acl::Effect::kDeny : acl::Effect::kAllow});
        if (const std::string problem = problem_of(one); !problem.empty()) {
          return acl_usage(problem, "the ACL is not valid");
        }
      }
    }
  }
  return std::nullopt;
}

// Only for new ACLs: one that another tool has added can be removed all the same.
std::optional<Problem> check_usable(const acl::Acl& acl) {
  if (!acl::can_match_an_address(acl.host)) {
    return acl_usage(absl::StrCat("--host ", acl.host),
                     "a host is an IP address or a network such as 10.1.0.0/16; names never match");
  }
  if (acl.name.ends_with('*') && (acl.name.size() > 1 || acl.pattern == acl::Pattern::kPrefixed) &&
      acl.resource == acl::Resource::kTopic) {
    return acl_usage(absl::StrCat("--topic ", acl.name, " matches no topic"),
                     "only '*' alone is a wildcard; for a prefix, drop the * and add --prefix");
  }
  return check_operation(acl.operation, acl.resource);
}

AclChange& change_flags(Command& command) {
  auto& change = command.store<AclChange>();
  command.option("--prefix", change.prefix, "Treat the names as prefixes");
  command.option("--host", change.hosts, "Client address or network (default: any); repeatable");
  command.option("--deny", change.deny, "A Deny, which overrides every Allow");
  command
      .option("--producer", change.producer,
              "Write, describe and create on topics; write and describe on transactional IDs")
      .excludes("--deny");
  command.option("--consumer", change.consumer, "Read and describe on topics; read on groups")
      .excludes("--deny");
  command.option("--force", change.force, "Make the change even if it stops replication");
  command.broker_timeout = kBrokerSettingsTimeout;
  return change;
}

// With allow.everyone.if.no.acl.found, the first ACL on the cluster already has this effect.
template <class Edit>
std::optional<Problem> check_replication(const Context& context, const BrokerAccessMap& brokers,
                                         Edit edit) {
  if (!brokers.ok() || brokers.value().size() < 2) return std::nullopt;
  const auto stored = read_acls(context.client, {.resource = acl::Resource::kCluster});
  if (!stored.ok()) return std::nullopt;
  const acl::AclSet before = stored.value().as_set();
  acl::AclSet after = before;
  edit(before, after);
  for (const auto& [id, broker] : brokers.value()) {
    if (broker.denies_replication(before) || !broker.denies_replication(after)) continue;
    return Problem{ExitCode::kPrecondition, "change the ACLs",
                   absl::StrCat("broker ", id, " would refuse replica fetches"),
                   "on a plaintext listener the brokers are User:ANONYMOUS, which would lack "
                   "cluster-action on the cluster",
                   "keep `barnabas acl add ANONYMOUS --cluster --op cluster-action` in place, or "
                   "add --force"};
  }
  return std::nullopt;
}

void print_changed(const Output& output,
                   const std::vector<std::pair<const char*, acl::Acl>>& acls) {
  std::vector<std::string> rows;
  for (const auto& [outcome, one] : acls) {
    rows.push_back(JsonObject().add("outcome", outcome).add_json("acl", acl_json(one)).text());
    if (output.data() || output.quiet) continue;
    output.out << outcome << ": " << escape_text(to_string(one)) << '\n';
  }
  if (output.data())
    output.print_data(JsonObject().add_json("acls", json_list(rows)).text(), "acls");
}

int add_acls(const Context& context, const AclChange& change) {
  const Output& output = context.output;
  const BrokerAccessMap brokers = read_broker_access(context.client, context.brokers);
  const auto edit = [&](const acl::AclSet&, acl::AclSet& after) {
    for (const acl::Acl& one : change.acls) after.insert(one);
  };
  if (!change.force) {
    if (const auto problem = check_replication(context, brokers, edit))
      return output.fail(*problem);
  }
  proto::AdminRequest request;
  for (const acl::Acl& one : change.acls) {
    write_fields(one, *request.mutable_create_acls()->add_acls());
  }
  const auto response = context.client.call(std::move(request), "add ACLs");
  if (!response.ok()) return output.fail(response.problem());
  Tally tally(output);
  std::vector<std::pair<const char*, acl::Acl>> added;
  size_t next = 0;
  for (const proto::CreatedAcl& result : response.value().create_acls().results()) {
    if (next == change.acls.size()) break;
    const acl::Acl& one = change.acls[next++];
    if (result.error().code() != 0) {
      tally.failed(
          problem_of(result.error().code(), result.error().message(), "add " + to_string(one), ""));
      continue;
    }
    tally.done();
    added.emplace_back(result.existed() ? "exists" : "added", one);
  }
  print_changed(output, added);
  if (!brokers.ok()) return tally.exit();
  for (const auto& [id, broker] : brokers.value()) {
    if (broker.authorizer.enabled) continue;
    output.note(absl::StrCat("broker ", id, " does not enforce ACLs: set authorizer.class.name"));
  }
  return tally.exit();
}

int remove_acls(const Context& context, const AclFlags& flags, const AclChange& change) {
  const Output& output = context.output;
  std::vector<acl::Filter> filters;
  if (change.all) filters.push_back({.principal = flags.principal});
  for (const acl::Acl& one : change.acls) {
    filters.push_back(
        {one.resource, one.name, one.pattern, one.principal, one.host, one.operation, one.effect});
  }
  const auto edit = [&](const acl::AclSet& before, acl::AclSet& after) {
    for (const acl::Filter& filter : filters) {
      for (const acl::Acl* one : before.select(filter)) after.erase(*one);
    }
  };
  if (!change.force && (change.all || flags.cluster)) {
    const BrokerAccessMap brokers = read_broker_access(context.client, context.brokers);
    if (const auto problem = check_replication(context, brokers, edit))
      return output.fail(*problem);
  }
  proto::AdminRequest request;
  for (const acl::Filter& filter : filters) {
    write_fields(filter, *request.mutable_delete_acls()->add_filters());
  }
  const auto response = context.client.call(std::move(request), "remove ACLs");
  if (!response.ok()) return output.fail(response.problem());
  Tally tally(output);
  std::vector<std::pair<const char*, acl::Acl>> removed;
  for (const proto::DeletedAcls& result : response.value().delete_acls().results()) {
    if (result.error().code() != 0) {
      tally.failed(problem_of(result.error().code(), result.error().message(), "remove ACLs", ""));
    }
    for (const proto::Acl& one : result.acls()) {
      tally.done();
      removed.emplace_back("removed", acl::acl_of(one));
    }
  }
  if (removed.empty() && tally.failures() == 0) {
    return output.fail({ExitCode::kNotFound, "remove ACLs", "no ACL matches",
                        "--op, --prefix, --host and --deny must be those of the ACL",
                        absl::StrCat("barnabas acl list ", shell_quote(flags.principal))});
  }
  print_changed(output, removed);
  return tally.exit();
}

}  // namespace

void define_acl_add(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/true);
  AclChange& change = change_flags(command);
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (auto problem = build_acls(flags, change)) return problem;
    for (const acl::Acl& one : change.acls) {
      if (auto problem = check_usable(one)) return problem;
    }
    return std::nullopt;
  });
  command.run = [&](const Context& context) { return add_acls(context, change); };
}

void define_acl_remove(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/true);
  AclChange& change = change_flags(command);
  command.option("--all", change.all, "Every ACL of the principal, Allow and Deny");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (!change.all) return build_acls(flags, change);
    if (flags.resources().empty() && flags.operations.empty() && change.hosts.empty() &&
        !change.prefix && !change.deny && !change.producer && !change.consumer) {
      return std::nullopt;
    }
    return acl_usage("--all is combined with other options", "it takes only the principal");
  });
  command.run = [&](const Context& context) { return remove_acls(context, flags, change); };
}

}  // namespace barnabas::cli
