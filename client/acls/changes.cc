#include "client/acls/changes.h"

#include <absl/strings/str_cat.h>

#include "common/escape.h"
#include "security/acl/acl_fields.h"
#include "security/acl/host.h"
#include "security/acl/roles.h"

namespace barnabas::client {
namespace {

using BrokerAccessMap = Result<std::map<int32_t, BrokerAccess>>;

Result<void> build_acls(const AclFlags& flags, AclChange& change) {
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
        if (const std::string problem = acl::problem_of(one); !problem.empty()) {
          return acl_usage(problem, "the ACL is not valid");
        }
      }
    }
  }
  return {};
}

// Only for new ACLs: one that another tool has added can be removed all the same.
Result<void> check_usable(const acl::Acl& acl) {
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

// With allow.everyone.if.no.acl.found, the first ACL on the cluster already has this effect.
template <class Edit>
Result<void> check_replication(AdminClient& client, const BrokerAccessMap& brokers, Edit edit) {
  if (!brokers || brokers.value().size() < 2) return {};
  const auto stored = read_acls(client, {.resource = acl::Resource::kCluster});
  if (!stored) return {};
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
  return {};
}

}  // namespace

Result<void> parse_new_acls(const AclFlags& flags, AclChange& change) {
  TRY(build_acls(flags, change));
  for (const acl::Acl& one : change.acls) {
    TRY(check_usable(one));
  }
  return {};
}

Result<void> parse_removed_acls(const AclFlags& flags, AclChange& change) {
  if (!change.all) return build_acls(flags, change);
  if (flags.resources().empty() && flags.operations.empty() && change.hosts.empty() &&
      !change.prefix && !change.deny && !change.producer && !change.consumer) {
    return {};
  }
  return acl_usage("--all is combined with other options", "it takes only the principal");
}

Result<ChangedAcls> add_acls(AdminClient& client, ClusterPort& cluster, const AclChange& change) {
  const BrokerAccessMap brokers = read_broker_access(client, cluster);
  const auto edit = [&](const acl::AclSet&, acl::AclSet& after) {
    for (const acl::Acl& one : change.acls) after.insert(one);
  };
  if (!change.force) TRY(check_replication(client, brokers, edit));
  proto::AdminRequest request;
  for (const acl::Acl& one : change.acls) {
    write_fields(one, *request.mutable_create_acls()->add_acls());
  }
  TRY_ASSIGN(const auto response, client.call(std::move(request), "add ACLs"));
  ChangedAcls changed;
  size_t next = 0;
  for (const proto::CreatedAcl& result : response.create_acls().results()) {
    if (next == change.acls.size()) break;
    const acl::Acl& one = change.acls[next++];
    if (error_of(result) != ErrorCode::kNone) {
      changed.problems.push_back(
          problem_of(error_of(result), result.error().message(), "add " + to_string(one), ""));
      continue;
    }
    changed.acls.emplace_back(result.existed() ? "exists" : "added", one);
  }
  if (!brokers) return changed;
  for (const auto& [id, broker] : brokers.value()) {
    if (broker.authorizer.enabled) continue;
    changed.notes.push_back(
        absl::StrCat("broker ", id, " does not enforce ACLs: set authorizer.class.name"));
  }
  return changed;
}

Result<ChangedAcls> remove_acls(AdminClient& client, ClusterPort& cluster, const AclFlags& flags,
                                const AclChange& change) {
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
    const BrokerAccessMap brokers = read_broker_access(client, cluster);
    TRY(check_replication(client, brokers, edit));
  }
  proto::AdminRequest request;
  for (const acl::Filter& filter : filters) {
    write_fields(filter, *request.mutable_delete_acls()->add_filters());
  }
  TRY_ASSIGN(const auto response, client.call(std::move(request), "remove ACLs"));
  ChangedAcls changed;
  for (const proto::DeletedAcls& result : response.delete_acls().results()) {
    if (error_of(result) != ErrorCode::kNone) {
      changed.problems.push_back(
          problem_of(error_of(result), result.error().message(), "remove ACLs", ""));
    }
    for (const proto::Acl& one : result.acls()) {
      changed.acls.emplace_back("removed", acl::acl_of(one));
    }
  }
  if (changed.acls.empty() && changed.problems.empty()) {
    return Problem{ExitCode::kNotFound, "remove ACLs", "no ACL matches",
                   "--op, --prefix, --host and --deny must be those of the ACL",
                   absl::StrCat("barnabas acl list ", shell_quote(flags.principal))};
  }
  return changed;
}

Json changed_acls_json(const ChangedAcls& changed) {
  Json rows = Json::array();
  for (const auto& [outcome, one] : changed.acls) {
    rows.push_back({{"outcome", outcome}, {"acl", acl_json(one)}});
  }
  return {{"acls", std::move(rows)}};
}

}  // namespace barnabas::client
