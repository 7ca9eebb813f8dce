#include "security/acl/acl.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/random.h"
#include "security/acl/host.h"

namespace barnabas::acl {
namespace {

TEST(Acl, NamesAndNumbersAreKafkas) {
  EXPECT_EQ(from_number<Resource>(5), Resource::kTransactionalId);
  EXPECT_EQ(from_number<Pattern>(4), Pattern::kPrefixed);
  EXPECT_EQ(from_number<Operation>(12), Operation::kIdempotentWrite);
  EXPECT_EQ(from_number<Effect>(2), Effect::kDeny);
  EXPECT_EQ(from_number<Operation>(16), Operation::kUnknown);
  EXPECT_EQ(from_number<Resource>(-1), Resource::kUnknown);
  for (const char* name : {"DescribeConfigs", "describe-configs", "DESCRIBE_CONFIGS"}) {
    EXPECT_EQ(from_name<Operation>(name), Operation::kDescribeConfigs) << name;
  }
  EXPECT_EQ(from_name<Operation>("fly"), Operation::kUnknown);
}

TEST(Acl, InvalidOnesSayWhy) {
  const Acl good{Resource::kTopic, "t", Pattern::kLiteral, "User:a", "*", Operation::kRead};
  EXPECT_EQ(problem_of(good), "");
  const auto problem = [&](auto field, auto value) {
    Acl changed = good;
    changed.*field = value;
    return problem_of(changed);
  };
  using testing::HasSubstr;
  EXPECT_THAT(problem(&Acl::resource, Resource::kAny), HasSubstr("resource type Any"));
  EXPECT_THAT(problem(&Acl::resource, Resource::kCluster), HasSubstr("kafka-cluster"));
  EXPECT_THAT(problem(&Acl::pattern, Pattern::kMatch), HasSubstr("pattern type Match"));
  EXPECT_THAT(problem(&Acl::operation, Operation::kAny), HasSubstr("operation Any"));
  EXPECT_THAT(problem(&Acl::effect, Effect::kUnknown), HasSubstr("permission type"));
  EXPECT_THAT(problem(&Acl::name, ""), HasSubstr("empty"));
  EXPECT_THAT(problem(&Acl::name, "\xff"), HasSubstr("UTF-8"));
  EXPECT_THAT(problem(&Acl::name, std::string(kMaxAclTextBytes + 1, 'x')), HasSubstr("limit"));
  EXPECT_THAT(problem(&Acl::principal, "alice"), HasSubstr("User:alice"));
  EXPECT_THAT(problem(&Acl::host, ""), HasSubstr("host"));
}

TEST(Acl, HostsMatchByValue) {
  EXPECT_TRUE(host_matches("*", "10.0.0.1"));
  EXPECT_TRUE(host_matches("10.0.0.1", "10.0.0.1"));
  EXPECT_FALSE(host_matches("10.0.0.1", "10.0.0.10"));
  EXPECT_TRUE(host_matches("0:0:0:0:0:0:0:1", "::1"));
  EXPECT_TRUE(host_matches("::ffff:10.0.0.1", "10.0.0.1"));
  EXPECT_TRUE(host_matches("10.0.0.0/9", "10.127.255.255"));
  EXPECT_FALSE(host_matches("10.0.0.0/9", "10.128.0.0"));
  EXPECT_FALSE(host_matches("0.0.0.0/0", "::1"));
  EXPECT_TRUE(host_matches("fe80::/10", "fe80::1%eth0"));
  EXPECT_FALSE(host_matches("localhost", "127.0.0.1"));
  for (const char* host :
       {"localhost", "10.0.0.0/33", "10.0.0.0/", "::/129", "/8", "10.0.0.0/-1"}) {
    EXPECT_FALSE(can_match_an_address(host)) << host;
    EXPECT_FALSE(host_matches(host, "10.0.0.0")) << host;
  }
}

TEST(Acl, NetworksMatchLikeIntegerPrefixesAndDamagedOnesDoNotCrash) {
  const auto random = seeded_random(11);
  const auto dotted = [](uint64_t address) {
    std::string out;
    for (int shift = 24; shift >= 0; shift -= 8) {
      out += std::to_string((address >> shift) & 0xff) + (shift > 0 ? "." : "");
    }
    return out;
  };
  for (int round = 0; round < 3000; ++round) {
    const uint64_t network = random->below(uint64_t{1} << 32);
    const uint64_t client = network ^ (uint64_t{1} << random->below(32));
    const uint64_t bits = random->below(33);
    std::string host = dotted(network) + "/" + std::to_string(bits);
    ASSERT_EQ(host_matches(host, dotted(client)), (network ^ client) >> (32 - bits) == 0) << host;
    host.insert(random->below(host.size()), random->below(60),
                static_cast<char>(random->below(256)));
    ASSERT_TRUE(can_match_an_address(host) || !host_matches(host, dotted(client))) << host;
  }
}

}  // namespace
}  // namespace barnabas::acl
