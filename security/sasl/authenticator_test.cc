#include "security/sasl/authenticator.h"

#include <gtest/gtest.h>

#include "common/sim/simulation.h"
#include "security/sasl/client_config.h"
#include "security/sasl/client_exchange.h"
#include "security/sasl/jaas.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"
#include "security/sasl/testing.h"

namespace barnabas::sasl {
namespace {

class AuthenticatorTest : public testing::Test {
 protected:
  static ServerSettings settings() {
    ServerSettings out;
    out.listeners["STORED"].tokens.jwks_url = "https://provider/jwks";
    out.listeners["STORED"].tokens.issuer = "provider";
    out.listeners["STORED"].tokens.audiences = {"kafka"};
    out.listeners["JAAS"].plain_users = {{"carol", "hers"}};
    return out;
  }

  void set_password(const std::string& password) {
    authenticator_.replace_users(
        {{"alice", {{ScramHash::kSha512, make_credential(ScramHash::kSha512, password, 4096)}}}},
        "id");
  }

  Verdict check(const char* listener, Secret secret) {
    std::optional<Verdict> verdict;
    authenticator_.check(authenticator_.settings().listeners.at(listener), "host",
                         std::move(secret), [&](Verdict given) { verdict = std::move(given); });
    was_immediate_ = verdict.has_value();
    EXPECT_TRUE(simulation_.run_until([&] { return verdict.has_value(); },
                                      simulation_.now() + std::chrono::seconds(5)));
    return verdict.value_or(Verdict());
  }
  bool accepts(const char* listener, Secret secret) {
    return check(listener, std::move(secret)).kind == Verdict::Kind::kAccepted;
  }

  // Valid for 100 s. Later claims replace earlier ones.
  std::string claims(const std::string& more = "") const {
    const int64_t now = thread_.clock().wall().time_since_epoch().count() / 1000;
    return absl::StrCat(R"({"sub":"alice","iss":"provider","aud":["x","kafka"],"exp":)", now + 100,
                        more, "}");
  }

  Simulation simulation_{1};
  SimExecutor& thread_ = simulation_.start_node("node");
  TestSigner signer_{"first"};
  absl::StatusOr<std::string> jwks_ = signer_.jwks();
  int fetches_ = 0;
  bool was_immediate_ = false;
  Authenticator authenticator_{settings(),
                               {thread_, thread_,
                                [this](const TokenSettings&) {
                                  ++fetches_;
                                  return jwks_;
                                },
                                no_audit_log()}};
};

TEST_F(AuthenticatorTest, HashesOnItsThreadAndForgetsAChangedPassword) {
  EXPECT_EQ(check("STORED", {false, "alice", "one"}).kind, Verdict::Kind::kUnavailable);
  set_password("one");
  EXPECT_TRUE(accepts("STORED", {false, "alice", "one"}) && !was_immediate_);
  EXPECT_TRUE(accepts("STORED", {false, "alice", "one"}) && was_immediate_);
  EXPECT_FALSE(accepts("STORED", {false, "nobody", "one"}) || was_immediate_);
  set_password("two");
  EXPECT_FALSE(accepts("STORED", {false, "alice", "one"}));
  EXPECT_TRUE(accepts("STORED", {false, "alice", "two"}));
  authenticator_.update_users({}, {"alice"});
  EXPECT_FALSE(accepts("STORED", {false, "alice", "two"}));
}

TEST_F(AuthenticatorTest, AScramLoginFailsIfItsUserIsDeletedMeanwhile) {
  ListenerSettings listener;
  listener.mechanisms = {Mechanism::kScramSha512};
  for (const bool deleted : {false, true}) {
    set_password("one");
    ServerSession session = authenticator_.begin_session(listener);
    ClientExchange client(Mechanism::kScramSha512, "alice", "one", "nonce");
    session.handshake("SCRAM-SHA-512");
    const auto last = client.next_message(session.receive(client.first_message(), {}).reply);
    const Grant grant = authenticator_.grant_of("alice");
    if (deleted) authenticator_.update_users({}, {"alice"});
    session.receive(last.value().value_or(""), {});
    EXPECT_EQ(session.is_logged_in(), !deleted);
    EXPECT_EQ(grant.is_withdrawn(), deleted);
  }
}

TEST_F(AuthenticatorTest, TheSaltOfAnUnknownUserIsStableAndNotFromTheClusterIdAlone) {
  ListenerSettings listener;
  listener.mechanisms = {Mechanism::kScramSha512};
  const auto salt = [&] {
    ServerSession session = authenticator_.begin_session(listener);
    session.handshake("SCRAM-SHA-512");
    return parse_scram_server_first(session.receive("n,,n=nobody,r=x", {}).reply).value().salt;
  };
  set_password("one");
  EXPECT_EQ(salt(), salt());
  EXPECT_NE(salt(), decoy_credential(ScramHash::kSha512, "id", "nobody").salt);
}

TEST_F(AuthenticatorTest, AClientSendsItsExtensionsWithItsToken) {
  const auto settings =
      read_client_settings({{"sasl.mechanism", "OAUTHBEARER"},
                            {"sasl.oauthbearer.token.endpoint.url", "file:/token"},
                            {"sasl.oauthbearer.extensions", "b=2=3"},
                            {"sasl.jaas.config", absl::StrCat(class_of(LoginModule::kOAuthBearer),
                                                              " required extension_a=1;")}});
  ASSERT_TRUE(settings.ok()) << settings.status();
  EXPECT_EQ(ClientExchange(Mechanism::kOAuthBearer, "", "t", "", settings->token.extensions)
                .first_message(),
            "n,,\1auth=Bearer t\1a=1\1b=2=3\1\1");
}

TEST_F(AuthenticatorTest, AJaasLineAdmitsOnlyItsUsersToOnlyItsListener) {
  set_password("one");
  EXPECT_TRUE(accepts("JAAS", {false, "carol", "hers"}));
  EXPECT_FALSE(accepts("JAAS", {false, "carol", "her"}));
  EXPECT_FALSE(accepts("JAAS", {false, "alice", "one"}));
  EXPECT_FALSE(accepts("STORED", {false, "carol", "hers"}));
}

TEST_F(AuthenticatorTest, ChecksTheSignatureAndEveryClaim) {
  const std::string good = signer_.sign(claims());
  const Verdict verdict = check("STORED", {true, "", good});
  EXPECT_EQ(verdict.user, "alice");
  EXPECT_LE(verdict.valid_for.value(), std::chrono::seconds(100));
  EXPECT_FALSE(accepts("STORED", {true, "admin", good}));
  const std::string admin = signer_.sign(claims(R"(,"sub":"admin")"));
  const std::string without_signature = signer_.sign(claims(), "none");
  for (const std::string& token :
       {admin.substr(0, admin.rfind('.')) + good.substr(good.rfind('.')),
        without_signature.substr(0, without_signature.rfind('.') + 1),
        signer_.sign(claims(), "HS256"), signer_.sign(claims(), "RS256"),
        TestSigner("first").sign(claims()), good + "\xff", signer_.sign(claims(R"(,"exp":-1e300)")),
        signer_.sign(claims(R"(,"exp":"never")")), signer_.sign(claims(R"(,"nbf":1e300)")),
        signer_.sign(claims(R"(,"iss":"other")")), signer_.sign(claims(R"(,"aud":"other")")),
        signer_.sign(claims(R"(,"sub":"a\nb")")),
        signer_.sign(R"({"sub":"alice","iss":"provider","aud":"kafka"})")}) {
    EXPECT_EQ(check("STORED", {true, "", token}).kind, Verdict::Kind::kRejected) << token;
  }
}

TEST_F(AuthenticatorTest, AnUnknownKeyCausesOneFetchAndAFailedFetchKeepsTheKeys) {
  simulation_.run_for(std::chrono::seconds(1));
  const TestSigner second("second");
  jwks_ = second.jwks();
  const int before = fetches_;
  for (int i = 0; i < 100; ++i) {
    authenticator_.check(authenticator_.settings().listeners.at("STORED"), "host",
                         {true, "", second.sign(claims())}, [](const Verdict&) {});
  }
  EXPECT_TRUE(accepts("STORED", {true, "", second.sign(claims())}));
  EXPECT_EQ(fetches_, before + 1);
  jwks_ = absl::UnavailableError("down");
  EXPECT_EQ(check("STORED", {true, "", signer_.sign(claims())}).kind, Verdict::Kind::kUnavailable);
  EXPECT_TRUE(accepts("STORED", {true, "", second.sign(claims())}));
}

TEST_F(AuthenticatorTest, ChecksAreSpreadOverTheThreads) {
  Executor& second = simulation_.start_node("second");
  CheckQueue queue(thread_, 256, {&second});
  int on_first = 0;
  int on_second = 0;
  for (int i = 0; i < 10; ++i) {
    queue.add("a", [&](bool) { ++(second.here() ? on_second : on_first); });
  }
  simulation_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(on_first, 5);
  EXPECT_EQ(on_second, 5);
}

TEST_F(AuthenticatorTest, AFloodFromOneAddressDoesNotShutOutAnother) {
  CheckQueue queue(thread_, 256);
  std::string order;
  for (int i = 0; i < 1000; ++i) queue.add("a", [&](bool run) { order += run ? "a" : ""; });
  queue.add("b", [&](bool run) { order += run ? "b" : ""; });
  simulation_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(order.size(), 256U);
  EXPECT_EQ(order.find('b'), 1u);
}

TEST_F(AuthenticatorTest, ACheckThatHasWaitedTooLongIsNotRun) {
  CheckQueue queue(thread_, 256);
  std::string outcomes;
  const auto note = [&](bool run) { outcomes += run ? "run " : "dropped "; };
  simulation_.pause("node");
  queue.add("a", note);
  simulation_.run_for(2 * CheckQueue::kMaxWait);
  queue.add("a", note);
  simulation_.resume("node");
  simulation_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(outcomes, "dropped run ");
}

}  // namespace
}  // namespace barnabas::sasl
