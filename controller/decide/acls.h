// Decisions that create and delete ACLs. All changes of one request are one decision.

#pragma once

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {

// Each of these filters scans every ACL.
inline constexpr size_t kMaxUnnamedAclFilters = 1'000;

DecidedOrRefused<proto::CreateAclsAnswer> decide_create_acls(
    const metadata::Image& image, const proto::CreateAclsRequest& request);

DecidedOrRefused<proto::DeleteAclsAnswer> decide_delete_acls(
    const metadata::Image& image, const proto::DeleteAclsRequest& request);

}  // namespace barnabas::controller
