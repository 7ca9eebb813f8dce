#include "security/sasl/kerberos_rules.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "security/sasl/messages.h"

namespace barnabas::sasl {
namespace {

std::string local_name(std::string_view rules, std::string_view principal) {
  return KerberosRules::parse(rules).value().apply(principal, "HOME.ORG").value_or("refused");
}

TEST(KerberosRules, DefaultTakesOnlyTheDefaultRealm) {
  EXPECT_EQ(local_name("DEFAULT", "alice@HOME.ORG"), "alice");
  EXPECT_EQ(local_name("DEFAULT", "alice/host@HOME.ORG"), "alice");
  for (const char* principal : {"alice@OTHER.ORG", "alice", "a/b/c@HOME.ORG", "@HOME.ORG",
                                "admin\\@HOME.ORG@OTHER.ORG", "a\nb@HOME.ORG"}) {
    EXPECT_EQ(local_name("DEFAULT", principal), "refused") << principal;
  }
}

TEST(KerberosRules, TheFirstRuleThatAppliesWins) {
  constexpr char kRules[] =
      "RULE:[2:$1@$0](app.*@AD.ORG)s/app(.*)@.*/svc$1/, RULE:[1:$1@$0](.*@AD.ORG)s/@.*//L,"
      "RULE:[2:$2](x.*)s/\\./_/g/U, DEFAULT";
  EXPECT_EQ(local_name(kRules, "app7/x.y@AD.ORG"), "svc7");
  EXPECT_EQ(local_name(kRules, "Alice@AD.ORG"), "alice");
  EXPECT_EQ(local_name(kRules, "db/x.y.z@AD.ORG"), "X_Y_Z");
  EXPECT_EQ(local_name(kRules, "Bob@HOME.ORG"), "Bob");
  EXPECT_EQ(local_name(kRules, "alice@AD.ORG.OTHER"), "refused");
  EXPECT_EQ(local_name("RULE:[1:$1@$0]", "alice@HOME.ORG"), "refused");
}

TEST(KerberosRules, MalformedRulesAreRefused) {
  for (const char* rules : {"", "default", "RULE:[3:$1]", "RULE:[1:$2]", "RULE:[1:$1]([)",
                            "RULE:[1:$1]s/a/$1/", "RULE:[1:$1]x"}) {
    EXPECT_FALSE(KerberosRules::parse(rules).ok()) << rules;
  }
}

TEST(KerberosRules, ChangedRulesGiveAValidNameOrNone) {
  const auto random = seeded_random(3);
  int named = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string text = "RULE:[2:$1@$0](.*@A)s/@.*//L,DEFAULT";
    text[random->below(text.size())] = static_cast<char>(random->below(128));
    const auto rules = KerberosRules::parse(text);
    const auto name = rules.ok() ? rules->apply("Al/h@A", "B") : rules.status();
    if (!name.ok()) continue;
    ++named;
    ASSERT_TRUE(check_user_name(*name).ok() && name->find_first_of("/@") == name->npos) << text;
  }
  EXPECT_GT(named, 10);
}

}  // namespace
}  // namespace barnabas::sasl
