// Predicts whether the nodes allow one action, and by which rule.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/acls/cluster_acls.h"
#include "client/acls/selection.h"

namespace barnabas::client {

// The decision of some nodes, and its reason.
struct TestOutcome {
  bool allowed = false;
  std::string rule;
  std::optional<acl::Acl> acl = {};
  std::vector<std::string> nodes = {};
};

struct AccessTest {
  std::vector<TestOutcome> outcomes;
  std::vector<std::string> notes;
  bool allowed = false;  // by every node
};

// Requires one operation and one resource.
Result<void> check_one_action(const AclFlags& flags);
// `as_node`: the principal is that of a node's certificate.
Result<AccessTest> test_access(AdminClient& client, ClusterPort& cluster, const AclFlags& flags,
                               const std::string& host, bool as_node);
Json access_test_json(const AccessTest& test);

}  // namespace barnabas::client
