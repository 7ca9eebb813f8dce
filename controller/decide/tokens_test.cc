#include "controller/decide/tokens.h"

#include <gtest/gtest.h>

#include "controller/decide/testing/cluster.h"
#include "metadata/delegation_tokens.h"

namespace barnabas::controller {
namespace {

class TokensTest : public ::testing::Test {
 protected:
  using Request = proto::AlterTokenRequest;

  Request request(Request::Action action, const std::string& id, const std::string& caller) const {
    Request out;
    out.set_action(action);
    out.set_token_id(id);
    out.set_caller(caller);
    out.set_owner("User:owner");
    out.add_renewers("User:renewer");
    out.set_now_ms(now_ms_);
    out.set_expiry_ms(now_ms_ + 100);
    out.set_max_ms(now_ms_ + 150);
    return out;
  }
  ErrorCode send(const Request& asked) {
    const auto decided = decide_alter_token(cluster_.image(), asked);
    if (!decided.failure.failed()) cluster_.commit(decided.decision);
    return decided.failure.code;
  }
  ErrorCode create(const std::string& id) { return send(request(Request::CREATE, id, "User:bob")); }
  ErrorCode renew(const std::string& caller) {
    return send(request(Request::SET_EXPIRY, "a", caller));
  }
  DelegationTokens tokens() const { return cluster_.image().tokens(); }

  Cluster cluster_;
  int64_t now_ms_ = 1000;
};

TEST_F(TokensTest, ARenewalNeedsAPrincipalOfTheTokenAndStopsAtItsMaximum) {
  ASSERT_EQ(create("a"), ErrorCode::kNone);
  EXPECT_EQ(create("a"), ErrorCode::kInvalidRequest);
  now_ms_ = 1099;
  EXPECT_EQ(renew("User:other"), ErrorCode::kDelegationTokenOwnerMismatch);
  EXPECT_EQ(send(request(Request::REMOVE, "a", "User:other")),
            ErrorCode::kDelegationTokenOwnerMismatch);
  EXPECT_EQ(tokens().at("a").expiry_ms, 1100);
  for (const char* caller : {"User:owner", "User:bob", "User:renewer"}) {
    EXPECT_EQ(renew(caller), ErrorCode::kNone);
  }
  EXPECT_EQ(tokens().at("a").expiry_ms, 1150);
  now_ms_ = 1150;
  EXPECT_EQ(renew("User:owner"), ErrorCode::kDelegationTokenExpired);
  EXPECT_EQ(send(request(Request::REMOVE, "a", "User:owner")), ErrorCode::kNone);
  EXPECT_EQ(renew("User:owner"), ErrorCode::kDelegationTokenNotFound);
}

TEST_F(TokensTest, BadPrincipalsAreRefused) {
  for (const auto& [renewer, error] : std::map<std::string, ErrorCode>{
           {"Group:a", ErrorCode::kInvalidPrincipalType},
           {"User:", ErrorCode::kInvalidRequest},
           {"User:a\nUser:admin", ErrorCode::kInvalidRequest},
           {"User:" + std::string(metadata::kMaxRenewersBytes, 'a'), ErrorCode::kInvalidRequest}}) {
    Request asked = request(Request::CREATE, "a", "User:bob");
    asked.add_renewers(renewer);
    EXPECT_EQ(send(asked), error) << renewer;
  }
  EXPECT_TRUE(tokens().empty());
}

TEST_F(TokensTest, ANewTokenSweepsThoseThatExpiredLongAgo) {
  create("a");
  now_ms_ += kExpiredTokenKeptMs;
  create("b");
  EXPECT_EQ(tokens().size(), 2u);
  now_ms_ += 100;
  create("c");
  EXPECT_FALSE(tokens().contains("a"));
  EXPECT_EQ(tokens().size(), 2u);
}

TEST_F(TokensTest, ANewTokenVisitsOnlyThoseThatExpireFirst) {
  send(request(Request::CREATE, "old", "User:carol"));
  now_ms_ += kExpiredTokenKeptMs;
  for (const size_t count : {10U, 100U}) {
    while (tokens().size() < count) {
      ASSERT_EQ(create(std::to_string(tokens().size())), ErrorCode::kNone);
    }
    Request asked = request(Request::CREATE, "new", "User:bob");
    asked.set_now_ms(now_ms_ + 100);
    const TokenSweep sweep = plan_token_sweep(cluster_.image(), asked);
    EXPECT_EQ(sweep.ids, std::set<std::string>{"old"});
    EXPECT_EQ(sweep.visited, 3u);
  }
  EXPECT_EQ(send(request(Request::REMOVE, "old", "User:carol")), ErrorCode::kNone);
  now_ms_ += 1;
  EXPECT_EQ(send(request(Request::SET_EXPIRY, "1", "User:bob")), ErrorCode::kNone);
  EXPECT_EQ(cluster_.image().tokens_by_expiry().size(), 2 * tokens().size());
}

TEST_F(TokensTest, S64_AnUnconfirmedClockSweepsNoToken) {
  create("a");
  now_ms_ += 2 * kExpiredTokenKeptMs;
  Request asked = request(Request::CREATE, "b", "User:bob");
  asked.set_clock_unconfirmed(true);
  EXPECT_EQ(send(asked), ErrorCode::kNone);
  EXPECT_TRUE(tokens().contains("a"));
}

TEST_F(TokensTest, ExpiredTokensCountForTheirRequesterAndMakeRoom) {
  proto::Decision all;
  for (size_t i = 0; i < metadata::kMaxTokensPerRequester; ++i) {
    const Request asked = request(Request::CREATE, std::to_string(i), "User:bob");
    all.MergeFrom(decide_alter_token(cluster_.image(), asked).decision);
  }
  cluster_.commit(all);
  EXPECT_EQ(create("a"), ErrorCode::kPolicyViolation);
  now_ms_ += 100;
  EXPECT_EQ(create("a"), ErrorCode::kNone);
  EXPECT_EQ(tokens().size(), metadata::kMaxTokensPerRequester);
  Request crowded = request(Request::CREATE, "b", "User:carol");
  for (size_t i = 0; i < metadata::kMaxTokenRenewers; ++i) crowded.add_renewers("User:a");
  EXPECT_EQ(send(crowded), ErrorCode::kInvalidRequest);
}

TEST_F(TokensTest, TheTokensOfADeletedUserEnd) {
  create("a");
  for (const auto& [principal, is_ended] : {std::pair{"User:renewer", false}, {"User:bob", true}}) {
    proto::Decision decision;
    end_tokens_of(cluster_.image(), {principal}, decision);
    cluster_.commit(decision);
    EXPECT_EQ(tokens().at("a").is_expired(now_ms_), is_ended) << principal;
  }
}

}  // namespace
}  // namespace barnabas::controller
