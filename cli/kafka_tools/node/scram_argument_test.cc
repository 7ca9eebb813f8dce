#include "cli/kafka_tools/node/scram_argument.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "common/random.h"
#include "security/sasl/scram.h"

namespace barnabas::cli::kafka_tools {
namespace {

TEST(AddScram, TakesAPasswordOrASaltedPassword) {
  ScramUsers users;
  ASSERT_TRUE(
      add_scram_argument("SCRAM-SHA-256=[name=\"ann\", password=\"a,b=]\"]", users).has_value());
  EXPECT_TRUE(
      sasl::matches_password(ScramHash::kSha256, users["ann"][ScramHash::kSha256], "a,b=]"));
  const std::string salted = sasl::salt_password(ScramHash::kSha512, "secret", "salt", 8192);
  ASSERT_TRUE(add_scram_argument("SCRAM-SHA-512=[name=ann,iterations=8192,salt=c2FsdA==,"
                                 "saltedpassword=" +
                                     absl::Base64Escape(salted) + "]",
                                 users)
                  .has_value());
  EXPECT_TRUE(
      sasl::matches_password(ScramHash::kSha512, users["ann"][ScramHash::kSha512], "secret"));
  EXPECT_EQ(users["ann"].size(), 2U);
}

TEST(AddScram, RefusesIncompleteCredentials) {
  for (const char* text :
       {"", "PLAIN=[name=a,password=b]", "SCRAM-SHA-256=name=a,password=b",
        "SCRAM-SHA-256=[name=a]", "SCRAM-SHA-256=[password=b]", "SCRAM-SHA-256=[name=a,password=]",
        "SCRAM-SHA-256=[name=a,password=b,c]", "SCRAM-SHA-256=[name=a,password=b,iterations=1]",
        "SCRAM-SHA-256=[name=a,salt=YQ==,saltedpassword=YQ==]"}) {
    ScramUsers users;
    EXPECT_FALSE(add_scram_argument(text, users).has_value()) << text;
    EXPECT_TRUE(users.empty()) << text;
  }
}

TEST(AddScram, NoErrorShowsThePassword) {
  const auto random = seeded_random(39);
  for (int round = 0; round < 200; ++round) {
    std::string text = "SCRAM-SHA-256=[name=ann,password=\"hunter2\"]";
    for (int i = 0; i < 2; ++i) text[random->below(text.size())] = "[]=,\" "[random->below(6)];
    ScramUsers users;
    const Result<void> outcome = add_scram_argument(text, users);
    EXPECT_EQ(error_text(outcome).find("hunter"), std::string::npos) << text;
    EXPECT_EQ(users.size(), outcome.has_value() ? 1U : 0U) << text;
  }
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
