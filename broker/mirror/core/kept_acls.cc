#include "broker/mirror/core/kept_acls.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "common/utf8.h"

namespace barnabas::mirror {

std::string describe_kept_allows(const acl::AclSet& existing, const std::set<acl::Acl>& followed,
                                 const metadata::MirrorSelection& selection,
                                 const std::set<std::string>& topics) {
  constexpr size_t kMaxShownAcls = 3;
  constexpr size_t kMaxShownAclBytes = 200;
  const std::vector<const acl::Acl*> allows = existing.select({.effect = acl::Effect::kAllow});
  std::set<std::string, std::less<>> users;
  for (const acl::Acl* one : allows) {
    if (metadata::covers_a_topic(*one, topics)) users.insert(one->principal);
  }
  const auto concerns_the_mirror = [&](const acl::Acl& one) {
    if (one.resource == acl::Resource::kTopic) return metadata::covers_a_topic(one, topics);
    return (users.contains(one.principal) || users.contains(acl::kWildcardPrincipal)) &&
           selection.copy_of(one, topics).has_value();
  };
  std::string shown;
  size_t count = 0;
  for (const acl::Acl* one : allows) {
    if (followed.contains(*one) || !concerns_the_mirror(*one) || ++count > kMaxShownAcls) continue;
    absl::StrAppend(&shown, count > 1 ? "; " : "",
                    readable_utf8(cut_utf8(acl::to_string(*one), kMaxShownAclBytes)));
  }
  if (count == 0) return "";
  return absl::StrCat(
      "this cluster allows what the source does not: ", shown,
      count > kMaxShownAcls ? absl::StrCat("; and ", count - kMaxShownAcls, " more") : "");
}

}  // namespace barnabas::mirror
