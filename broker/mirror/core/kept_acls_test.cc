#include "broker/mirror/core/kept_acls.h"

#include <gtest/gtest.h>

namespace barnabas::mirror {
namespace {

TEST(KeptAclsTest, S113_NamesOnlyTheAllowsThatConcernTheMirror) {
  const auto allow = [](acl::Resource resource, const char* name, const char* user) {
    return acl::Acl{resource, name, acl::Pattern::kLiteral, user, "*", acl::Operation::kRead};
  };
  const acl::Acl followed = allow(acl::Resource::kTopic, "t", "User:reader");
  acl::Acl denial = allow(acl::Resource::kTopic, "t", "User:other");
  denial.effect = acl::Effect::kDeny;
  acl::AclSet existing;
  for (const acl::Acl& one : {followed, denial, allow(acl::Resource::kTopic, "local", "User:other"),
                              allow(acl::Resource::kGroup, "g", "User:other")}) {
    existing.insert(one);
  }
  const auto kept = [&] {
    return describe_kept_allows(existing, {followed},
                                metadata::MirrorSelection(metadata::MirrorLink()), {"t"});
  };
  EXPECT_EQ(kept(), "");
  for (const acl::Acl& one : {allow(acl::Resource::kGroup, "g", "User:reader"),
                              allow(acl::Resource::kTopic, "*", "User:contractor")}) {
    existing.insert(one);
    EXPECT_NE(kept().find(acl::to_string(one)), std::string::npos) << kept();
  }
}

}  // namespace
}  // namespace barnabas::mirror
