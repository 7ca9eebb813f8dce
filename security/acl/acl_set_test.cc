// The indexed matcher against a scan of all ACLs that follows Kafka's documentation literally.

#include "security/acl/acl_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "common/random.h"
#include "security/acl/authorizer.h"

namespace barnabas::acl {
namespace {

bool scan_applies(const Acl& acl, std::string_view name) {
  if (acl.pattern == Pattern::kPrefixed) return name.substr(0, acl.name.size()) == acl.name;
  return acl.name == "*" || acl.name == name;
}

bool scan_allows(const std::set<Acl>& acls, bool allow_everyone, const Action& action) {
  using enum Operation;
  const std::map<Operation, std::set<Operation>> implied_by = {
      {kDescribe, {kRead, kWrite, kDelete, kAlter}}, {kDescribeConfigs, {kAlterConfigs}}};
  bool any = false;
  bool allowed = false;
  for (const Acl& acl : acls) {
    if (acl.resource != action.resource || !scan_applies(acl, action.name)) continue;
    any = true;
    if (acl.principal != action.principal && acl.principal != "User:*") continue;
    if (acl.host != action.host && acl.host != "*") continue;
    const bool same = acl.operation == kAll || acl.operation == action.operation;
    if (acl.effect == Effect::kDeny && same) return false;
    const auto implied = implied_by.find(action.operation);
    allowed |= acl.effect == Effect::kAllow &&
               (same || (implied != implied_by.end() && implied->second.contains(acl.operation)));
  }
  return any ? allowed : allow_everyone;
}

// Few letters, so that names are often prefixes of each other.
class RandomAcls {
 public:
  explicit RandomAcls(uint64_t seed) : random_(seeded_random(seed)) {}

  template <class T>
  T pick(std::initializer_list<T> values) {
    return values.begin()[random_->below(values.size())];
  }
  bool chance(uint32_t percent) { return random_->chance(percent); }
  std::string name(size_t shortest) {
    std::string out(shortest + random_->below(3), ' ');
    for (char& c : out) c = pick({'a', 'a', 'b', 'b', '*'});
    return out;
  }
  Resource resource() { return pick({Resource::kTopic, Resource::kGroup}); }
  const char* principal() { return pick({"User:a", "User:ab", "User:*", "Group:a"}); }
  Operation operation() {
    using enum Operation;
    return pick(
        {kRead, kWrite, kCreate, kDelete, kAlter, kDescribe, kDescribeConfigs, kAlterConfigs});
  }
  Acl acl() {
    return {resource(),
            name(1),
            pick({Pattern::kLiteral, Pattern::kPrefixed}),
            principal(),
            pick({"*", "*", "10.0.0.1"}),
            chance(25) ? Operation::kAll : operation(),
            chance(25) ? Effect::kDeny : Effect::kAllow};
  }
  // Adds or removes one ACL in both.
  void change(AclSet& set, std::set<Acl>& model) {
    if (!model.empty() && chance(35)) {
      const Acl gone =
          *std::next(model.begin(), static_cast<ptrdiff_t>(random_->below(model.size())));
      model.erase(gone);
      EXPECT_TRUE(set.erase(gone));
      EXPECT_FALSE(set.erase(gone));
    } else {
      const Acl added = acl();
      EXPECT_EQ(set.insert(added), model.insert(added).second);
    }
  }

 private:
  std::unique_ptr<Random> random_;
};

std::vector<Acl> copies(const std::vector<const Acl*>& acls) {
  std::vector<Acl> out;
  out.reserve(acls.size());
  for (const Acl* acl : acls) out.push_back(*acl);
  return out;
}

// Also covers CVE-2024-27309, where removing one ACL made others stop working.
TEST(AclSet, DecidesLikeAScanOfAllAclsWhileTheyChange) {
  std::map<Reason, int> reasons;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    RandomAcls random(seed);
    const AuthorizerConfig config{true, {}, seed % 2 == 0};
    AclSet set;
    std::set<Acl> model;
    for (int step = 0; step < 60; ++step) {
      random.change(set, model);
      ASSERT_EQ(set.size(), model.size());
      for (int i = 0; i < 15; ++i) {
        const std::string name = random.name(0) + (random.chance(30) ? "b" : "");
        const Action action{random.principal(), random.pick({"10.0.0.1", "10.0.0.10"}),
                            random.operation(), random.resource(), name};
        const Verdict verdict = decide(config, &set, action);
        ASSERT_EQ(verdict.allowed, scan_allows(model, seed % 2 == 0, action)) << "seed " << seed;
        ++reasons[verdict.reason];
        if (verdict.reason != Reason::kAcl) continue;
        // The rule that is named decides the same way by itself.
        ASSERT_EQ(scan_allows({*verdict.acl,
                               {action.resource, "*", Pattern::kLiteral, "User:*", "*",
                                verdict.allowed ? Operation::kClusterAction : Operation::kAll}},
                              false, action),
                  verdict.allowed);
      }
    }
  }
  for (const Reason reason : {Reason::kAcl, Reason::kNoMatchingAcl, Reason::kNoAclOnResource}) {
    EXPECT_GT(reasons[reason], 1000);
  }
}

TEST(AclSet, AllowsAnyNameExactlyIfSomeNameIsAllowed) {
  int allowed = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    RandomAcls random(seed);
    AuditLog audit;
    Authorizer authorizer({true, {}, seed % 4 == 0}, audit);
    AclSet set;
    std::set<Acl> model;
    for (int step = 0; step < 40; ++step) {
      random.change(set, model);
      authorizer.publish(std::make_shared<AclSet>(set));
      const Principal principal{"User:a", std::nullopt};
      // No ACL has a 'z', so these stand for all names.
      std::vector<std::string> names = {"z"};
      for (const Acl& acl : model) names.insert(names.end(), {acl.name, acl.name + "z"});
      const bool expected = std::ranges::any_of(names, [&](const std::string& name) {
        return scan_allows(model, seed % 4 == 0,
                           {principal.name, "h", Operation::kWrite, Resource::kTopic, name});
      });
      ASSERT_EQ(Access(&authorizer, principal, "h", "", "")
                    .allows_any(Operation::kWrite, Resource::kTopic),
                expected)
          << "seed " << seed << " step " << step;
      allowed += expected ? 1 : 0;
    }
  }
  EXPECT_GT(allowed, 200);
  EXPECT_LT(allowed, 1400);
}

TEST(AclSet, SelectsLikeAScanAndACopyKeepsItsAcls) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    RandomAcls random(seed);
    AclSet set;
    std::set<Acl> model;
    for (int step = 0; step < 80; ++step) {
      const AclSet copy = set;
      const std::vector<Acl> before(model.begin(), model.end());
      random.change(set, model);
      ASSERT_EQ(copies(copy.select()), before);
      Filter filter{.pattern = random.pick(
                        {Pattern::kAny, Pattern::kMatch, Pattern::kLiteral, Pattern::kPrefixed})};
      if (random.chance(50)) filter.resource = random.resource();
      if (random.chance(70)) filter.name = random.name(1);
      if (random.chance(30)) filter.principal = random.principal();
      std::vector<Acl> expected;
      for (const Acl& acl : model) {
        const bool named =
            filter.pattern == Pattern::kMatch
                ? !filter.name.has_value() || scan_applies(acl, *filter.name)
                : filter.name.value_or(acl.name) == acl.name &&
                      (filter.pattern == Pattern::kAny || filter.pattern == acl.pattern);
        if (named && filter.principal.value_or(acl.principal) == acl.principal &&
            (filter.resource == Resource::kAny || filter.resource == acl.resource)) {
          expected.push_back(acl);
        }
      }
      ASSERT_EQ(copies(set.select(filter)), expected) << "seed " << seed << " step " << step;
    }
  }
}

// Half of the ACLs have names of their own, and the others share one.
size_t acls_copied_by_a_change(int count) {
  AclSet set;
  for (int i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    set.insert({Resource::kTopic, i % 2 == 0 ? "shared" : number, Pattern::kLiteral,
                "User:" + number, "*", Operation::kRead});
  }
  AclSet copy = set;
  copy.insert({Resource::kTopic, "shared", Pattern::kLiteral, "User:new", "*", Operation::kRead});
  const std::vector<const Acl*> listed = set.select();
  const std::set<const Acl*> before(listed.begin(), listed.end());
  return static_cast<size_t>(
      std::ranges::count_if(copy.select(), [&](const Acl* acl) { return !before.contains(acl); }));
}

TEST(AclSet, ACopyWithOneMoreAclSharesAllOthers) {
  EXPECT_EQ(acls_copied_by_a_change(100), 1U);
  EXPECT_EQ(acls_copied_by_a_change(1'000), 1U);
}

TEST(Authorizer, AllowsOnlySuperUsersAndNodesUntilTheAclsHaveLoaded) {
  AuditLog audit;
  Authorizer authorizer({true, {"User:root"}, true}, audit);
  const auto allowed = [&](const Principal& principal) {
    return Access(&authorizer, principal, "h", "", "")
        .check(Operation::kRead, Resource::kTopic, "t");
  };
  EXPECT_FALSE(allowed({}));
  EXPECT_TRUE(allowed({"User:root", std::nullopt}));
  EXPECT_TRUE(allowed({"User:CN=broker-1", 1}));
  authorizer.publish(std::make_shared<AclSet>());
  EXPECT_TRUE(allowed({}));
}

TEST(Authorizer, AUserCannotBeForwardedAsANode) {
  EXPECT_EQ(forwarded_principal(forwarded_name({"User:CN=b", 7})).node, 7);
  EXPECT_EQ(forwarded_principal(forwarded_name({"User:Node:7", std::nullopt})).node, std::nullopt);
  EXPECT_EQ(forwarded_principal("").node, std::nullopt);
}

}  // namespace
}  // namespace barnabas::acl
