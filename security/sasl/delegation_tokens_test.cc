#include "security/sasl/delegation_tokens.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "security/sasl/client_exchange.h"

namespace barnabas::sasl {
namespace {

class TokenStoreTest : public testing::Test {
 protected:
  TokenStoreTest() {
    token_.owner = "User:alice";
    token_.expiry_ms = 5000;
    token_.key_check = store_.key_check_of("id");
  }

  static WallTime at(int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }

  // A whole SCRAM exchange, in which the client also checks the server's signature.
  Verdict log_in(const TokenStore& store, const std::string& hmac, int64_t now_ms) {
    ListenerSettings listener;
    listener.mechanisms = {Mechanism::kScramSha256};
    ServerSession session(
        listener, {{},
                   [] { return "server"; },
                   {},
                   [&](const std::string& id) { return store.salt_of(id); },
                   [&](const TokenProof& proof) { return store.check(proof, at(now_ms)); }});
    session.handshake("SCRAM-SHA-256");
    ClientExchange client(Mechanism::kScramSha256, "id", absl::Base64Escape(hmac), "client",
                          {{"tokenauth", "true"}});
    const Step first = session.receive(client.first_message(), Instant());
    Verdict verdict = session.receive(**client.next_message(first.reply), Instant()).check();
    EXPECT_TRUE(session.has_delegation_token());
    EXPECT_EQ(client.next_message(verdict.reply).ok(), verdict.kind == Verdict::Kind::kAccepted);
    return verdict;
  }
  Verdict log_in(int64_t now_ms) { return log_in(store_, store_.hmac_of("id"), now_ms); }

  const DelegationSettings settings_{"secret"};
  TokenStore store_{settings_};
  DelegationToken token_;
};

TEST_F(TokenStoreTest, TheHmacLogsInAsTheOwnerUntilTheExpiry) {
  EXPECT_EQ(log_in(0).kind, Verdict::Kind::kUnavailable);
  store_.replace({{"id", token_}});
  const Verdict verdict = log_in(4000);
  EXPECT_EQ(verdict.kind, Verdict::Kind::kAccepted);
  EXPECT_EQ(verdict.user, "alice");
  EXPECT_EQ(verdict.valid_for, std::chrono::seconds(1));
  EXPECT_EQ(log_in(5000).kind, Verdict::Kind::kRejected);
  EXPECT_EQ(log_in(store_, store_.hmac_of("other"), 0).kind, Verdict::Kind::kRejected);
  EXPECT_EQ(store_.find(store_.hmac_of("id")), "id");
  EXPECT_EQ(store_.find(store_.hmac_of("other")), std::nullopt);
}

TEST_F(TokenStoreTest, ExpiryAndRemovalEndSessions) {
  store_.replace({{"id", token_}});
  const Grant first = log_in(0).grant;
  store_.expire(at(4999));
  EXPECT_FALSE(first.is_withdrawn());
  store_.expire(at(5000));
  EXPECT_TRUE(first.is_withdrawn());
  token_.expiry_ms = 9000;
  store_.update("id", token_);
  const Grant renewed = log_in(6000).grant;
  EXPECT_FALSE(renewed.is_withdrawn());
  store_.replace({});
  EXPECT_TRUE(renewed.is_withdrawn());
  EXPECT_EQ(store_.find(store_.hmac_of("id")), std::nullopt);
}

TEST_F(TokenStoreTest, ABrokerWithAnotherKeyAdmitsNobodyAndCountsTheToken) {
  const DelegationSettings settings{"another"};
  TokenStore other(settings);
  other.replace({{"id", token_}});
  EXPECT_EQ(log_in(other, store_.hmac_of("id"), 0).kind, Verdict::Kind::kRejected);
  EXPECT_EQ(log_in(other, other.hmac_of("id"), 0).kind, Verdict::Kind::kRejected);
  EXPECT_EQ(other.count(at(0)).of_other_keys, 1u);
  EXPECT_TRUE(other.usable(at(0)).empty());
}

}  // namespace
}  // namespace barnabas::sasl
