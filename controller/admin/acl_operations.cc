#include "controller/admin/operations.h"
#include "controller/decide/acls.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {

proto::Decision handle_create_acls(const ChangeContext& context, const proto::AdminRequest& request,
                                   proto::AdminAnswer& answer) {
  return context.finish(decide_create_acls(context.image, request.create_acls()),
                        answer.mutable_create_acls(), answer);
}

proto::Decision handle_delete_acls(const ChangeContext& context, const proto::AdminRequest& request,
                                   proto::AdminAnswer& answer) {
  return context.finish(decide_delete_acls(context.image, request.delete_acls()),
                        answer.mutable_delete_acls(), answer);
}

void handle_describe_acls(const QueryContext& context, const proto::AdminRequest& request,
                          proto::AdminAnswer& answer) {
  constexpr size_t kPageBytes = size_t{1} << 20;
  const proto::DescribeAclsRequest& asked = request.describe_acls();
  const acl::Filter filter = asked.has_filter() ? acl::filter_of(asked.filter()) : acl::Filter();
  if (const std::string problem = problem_of(filter); !problem.empty()) {
    return set_error(answer.mutable_error(), ErrorCode::kInvalidRequest, problem);
  }
  proto::DescribeAclsAnswer& page = *answer.mutable_describe_acls();
  const acl::Acl after = acl::acl_of(asked.after());  // if unset, less than every valid ACL
  size_t bytes = 0;
  for (const acl::Acl* acl : context.image.acls()->select(filter)) {
    if (*acl <= after) continue;
    if (bytes >= kPageBytes || static_cast<size_t>(page.acls_size()) == acl::kMaxAclsPerRequest) {
      return page.set_more(true);
    }
    proto::Acl& out = *page.add_acls();
    write_fields(*acl, out);
    bytes += out.ByteSizeLong();
  }
}

}  // namespace barnabas::controller
