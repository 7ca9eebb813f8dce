#include "controller/decide/acls.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {
namespace {

Failure check_acl_request(int entries) {
  if (static_cast<size_t>(entries) <= acl::kMaxAclsPerRequest) return {};
  return {ErrorCode::kInvalidRequest,
          absl::StrCat("A request has at most ", acl::kMaxAclsPerRequest, " entries.")};
}

}  // namespace

DecidedOrRefused<proto::CreateAclsAnswer> decide_create_acls(
    const metadata::Image& image, const proto::CreateAclsRequest& request) {
  DecidedOrRefused<proto::CreateAclsAnswer> out;
  out.failure = check_acl_request(request.acls_size());
  if (out.failure.failed()) return out;
  const std::shared_ptr<const acl::AclSet> existing = image.acls();
  std::set<acl::Acl> added;
  for (const proto::Acl& asked : request.acls()) {
    proto::CreatedAcl& result = *out.answer.add_results();
    const acl::Acl acl = acl::acl_of(asked);
    if (const std::string problem = problem_of(acl); !problem.empty()) {
      set_error(result.mutable_error(), ErrorCode::kInvalidRequest, problem);
    } else if (existing->contains(acl) || !added.insert(acl).second) {
      result.set_existed(true);
    } else {
      write_fields(acl, *out.decision.add_records()->mutable_acl());
    }
  }
  // All or none: an Allow must not take effect without the Deny that came with it.
  if (!added.empty() && existing->size() + added.size() > acl::kMaxAcls) {
    out.failure = {ErrorCode::kPolicyViolation,
                   absl::StrCat("The cluster has ", existing->size(), " ACLs, and the limit is ",
                                acl::kMaxAcls, ". A prefixed ACL can replace many literal ones.")};
  }
  return out;
}

DecidedOrRefused<proto::DeleteAclsAnswer> decide_delete_acls(
    const metadata::Image& image, const proto::DeleteAclsRequest& request) {
  DecidedOrRefused<proto::DeleteAclsAnswer> out;
  out.failure = check_acl_request(request.filters_size());
  if (out.failure.failed()) return out;
  const auto unnamed = std::ranges::count_if(
      request.filters(), [](const auto& filter) { return !filter.has_resource_name(); });
  if (static_cast<size_t>(unnamed) > kMaxUnnamedAclFilters) {
    out.failure = {ErrorCode::kInvalidRequest,
                   absl::StrCat("A request has at most ", kMaxUnnamedAclFilters,
                                " filters without a resource name.")};
    return out;
  }
  const std::shared_ptr<const acl::AclSet> existing = image.acls();
  absl::flat_hash_set<const acl::Acl*> removed;
  size_t reported = 0;  // an ACL is reported under every filter that matches it
  for (const proto::AclFilter& asked : request.filters()) {
    proto::DeletedAcls& result = *out.answer.add_results();
    const acl::Filter filter = acl::filter_of(asked);
    if (const std::string problem = problem_of(filter); !problem.empty()) {
      set_error(result.mutable_error(), ErrorCode::kInvalidRequest, problem);
      continue;
    }
    for (const acl::Acl* acl : existing->select(filter)) {
      if (++reported > acl::kMaxAclsPerRequest) {
        out.failure = {ErrorCode::kInvalidRequest,
                       absl::StrCat("The filters match more than ", acl::kMaxAclsPerRequest,
                                    " ACLs, so none was deleted. Use narrower filters.")};
        return out;
      }
      write_fields(*acl, *result.add_acls());
      if (!removed.insert(acl).second) continue;
      proto::AccessControlEntry& record = *out.decision.add_records()->mutable_acl();
      write_fields(*acl, record);
      record.set_removed(true);
    }
  }
  return out;
}

}  // namespace barnabas::controller
