// Finds the access that a reversed mirror cannot revoke, although its source does not give it
// (S113).
#pragma once

#include <set>
#include <string>

#include "metadata/mirrors.h"
#include "security/acl/acl_set.h"

namespace barnabas::mirror {

// Names the Allows outside `followed` that apply to `topics`, or to the groups and transactional
// ids of those topics' users. Empty: there is none.
std::string describe_kept_allows(const acl::AclSet& existing, const std::set<acl::Acl>& followed,
                                 const metadata::MirrorSelection& selection,
                                 const std::set<std::string>& topics);

}  // namespace barnabas::mirror
