// The rules that features add to Produce for their own topics. Each sees the request before it
// reaches a partition. A rule that needs only the partition's metadata belongs in
// metadata/rules/write_policy.cc. Both functions run for every request, so keep the common case
// cheap.

#pragma once

#include <string>
#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {

// Whether the sender may write to `topic` without an ACL that allows it Write.
bool is_write_granted(const Services& services, const Request& request, const acl::Access& access,
                      std::string_view topic);

// The message of INVALID_TOPIC_EXCEPTION if a part of the cluster is the topic's only writer.
// Empty: clients may write.
std::string why_topic_is_closed(const Services& services, std::string_view topic);

}  // namespace barnabas::api
