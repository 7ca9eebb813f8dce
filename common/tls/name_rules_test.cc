#include "common/tls/name_rules.h"

#include <gtest/gtest.h>

#include <random>

#include "common/tls/certificate.h"

namespace barnabas::tls {
namespace {

std::string mapped(std::string_view rules, const std::string& subject) {
  return NameRules::parse(rules).value().apply(subject).value_or("(no rule)");
}

TEST(NameRules, TheFirstRuleThatMatchesTheWholeSubjectWins) {
  constexpr char kRules[] =
      "RULE:^CN=(.*?),OU=apps.*$/$1/L, RULE:CN=(\\w+),O=(\\w+)/$1@$2/U,DEFAULT";
  EXPECT_EQ(mapped(kRules, "CN=Billing,OU=apps,O=x"), "billing");
  EXPECT_EQ(mapped(kRules, "CN=bob,O=shop"), "BOB@SHOP");
  EXPECT_EQ(mapped(kRules, "CN=bob,O=shop,C=de"), "CN=bob,O=shop,C=de");
  EXPECT_EQ(mapped("RULE:CN=admin/root/", "CN=administrator"), "(no rule)");
}

TEST(NameRules, ReplacementsFollowJava) {
  EXPECT_EQ(mapped("RULE:CN=(a),O=(b)/$21 $4 \\$1 $0/", "CN=a,O=b"), "b1 $4 $1 CN=a,O=b");
  EXPECT_EQ(mapped("RULE:CN=a\\/(b)(c)?/x\\/$1$2/", "CN=a/b"), "x/b");
  EXPECT_EQ(mapped("RULE:CN=(?<n>\\w+),O=\\(?<o>/${n}-$1-${x}/", "CN=a,O=<o>"), "a-a-${x}");
}

TEST(NameRules, RefusesMalformedRules) {
  for (const char* rules : {"default", "DEFAULTS", "RULE:a/b", "RULE:a/b/X", "RULE:(/b/",
                            "RULE:(?=a)a/b/", "RULE:a/b\\"}) {
    EXPECT_FALSE(NameRules::parse(rules).ok()) << rules;
  }
}

TEST(NameRules, RandomRulesParseOrFailAndAFinalDefaultAlwaysMatches) {
  std::mt19937 random(1);
  const std::vector<std::string> parts = {"RULE:", "/", "/", "/",  "(", ")", ".*",
                                          "(.*)",  "$", "1", "\\", ",", "L", " "};
  int parsed = 0;
  for (int i = 0; i < 3000; ++i) {
    std::string text = "RULE:";
    for (size_t n = random() % 7; n > 0; --n) text += parts[random() % parts.size()];
    const auto rules = NameRules::parse(text + "/,DEFAULT");
    if (!rules.ok()) continue;
    ++parsed;
    EXPECT_TRUE(rules->apply("CN=x").has_value()) << text;
  }
  EXPECT_GT(parsed, 50);
}

TEST(NodeName, HasExactlyOneSpelling) {
  EXPECT_EQ(parse_node("controller-12"), (NodeName{Role::kController, 12}));
  for (const std::string& text : std::vector<std::string>{
           "", "broker", "broker-", "broker-01", "broker-+1", "broker--1", "broker-1 ", "brokers-1",
           "1", "broker-4294967297", std::string("broker-1\0x", 10)}) {
    EXPECT_FALSE(parse_node(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace barnabas::tls
