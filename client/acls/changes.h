// Adds and removes ACLs, unless that would stop replication.

#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/acls/cluster_acls.h"
#include "client/acls/selection.h"

namespace barnabas::client {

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

// These check the options, and set `change.acls`.
Result<void> parse_new_acls(const AclFlags& flags, AclChange& change);
Result<void> parse_removed_acls(const AclFlags& flags, AclChange& change);

struct ChangedAcls {
  std::vector<std::pair<const char*, acl::Acl>> acls;  // "added", "exists" or "removed"
  std::vector<Problem> problems;
  std::vector<std::string> notes;
};

Result<ChangedAcls> add_acls(AdminClient& client, ClusterPort& cluster, const AclChange& change);
Result<ChangedAcls> remove_acls(AdminClient& client, ClusterPort& cluster, const AclFlags& flags,
                                const AclChange& change);
Json changed_acls_json(const ChangedAcls& changed);

}  // namespace barnabas::client
