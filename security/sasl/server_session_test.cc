#include "security/sasl/server_session.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include "common/random.h"
#include "security/sasl/client_exchange.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::sasl {
namespace {

using namespace std::string_literals;  // NOLINT
using std::chrono::seconds;

// The example of RFC 7677, section 3.
constexpr char kClientNonce[] = "rOprNGfwEbeRWgbNEkqO";
constexpr char kServerNonce[] = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

class ServerSessionTest : public testing::Test {
 protected:
  ServerSessionTest() {
    settings_.mechanisms = {Mechanism::kPlain, Mechanism::kScramSha256};
    std::string salt;
    absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt);
    salted_ = salt_password(ScramHash::kSha256, "pencil", salt, 4096);
    credential_ = derive_credential(ScramHash::kSha256, salted_, salt, 4096);
  }

  ServerSession begin(const char* mechanism, const std::string& nonce = kServerNonce) {
    ServerSession session(
        settings_, {[this](ScramHash hash, const std::string& user) {
                      return user == "user" ? credential_ : decoy_credential(hash, "seed", user);
                    },
                    [nonce] { return nonce; }});
    EXPECT_EQ(session.handshake(mechanism).kind, Step::Kind::kReply);
    return session;
  }

  // With a proof that is right for this transcript, whatever `start` says.
  Step finish_with(const std::string& start) {
    ServerSession session = begin("SCRAM-SHA-256");
    const std::string bare = "n=user,r="s + kClientNonce;
    const std::string transcript =
        bare + "," + session.receive("n,," + bare, now_).reply + "," + start;
    return session.receive(
        start + ",p=" + absl::Base64Escape(client_proof(ScramHash::kSha256, salted_, transcript)),
        now_);
  }

  Step log_in_plain(ServerSession& session, const std::string& user) {
    EXPECT_EQ(session.receive('\0' + user + "\0secret"s, now_).kind, Step::Kind::kCheck);
    return session.checked({.kind = Verdict::Kind::kAccepted, .user = user}, now_);
  }

  ListenerSettings settings_;
  std::string salted_;
  ScramCredential credential_;
  Instant now_{seconds(100)};
};

TEST_F(ServerSessionTest, BothSidesMatchTheRfcExample) {
  ServerSession server = begin("SCRAM-SHA-256");
  ClientExchange client(Mechanism::kScramSha256, "user", "pencil", kClientNonce);
  const std::string last =
      **client.next_message(server.receive(client.first_message(), now_).reply);
  EXPECT_TRUE(last.ends_with(",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")) << last;
  EXPECT_FALSE(server.is_logged_in());
  const Step done = server.receive(last, now_);
  EXPECT_EQ(done.reply, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_TRUE(server.is_logged_in());
  EXPECT_EQ(*client.next_message(done.reply), std::nullopt);
  EXPECT_FALSE(client.next_message("v=AAAA").ok());

  ServerSession replayed = begin("SCRAM-SHA-256", "another");
  replayed.receive(client.first_message(), now_);
  EXPECT_EQ(replayed.receive(last, now_).kind, Step::Kind::kFailed);
}

TEST(ClientExchangeTest, ARememberedHashServesOnlyItsOwnLogin) {
  const auto proof = [](Mechanism mechanism, const char* password, const std::string& salt,
                        int32_t iterations) {
    const std::string reply = absl::StrCat("r=nm,s=", absl::Base64Escape(salt), ",i=", iterations);
    const ScramHash hash = hash_of(mechanism).value();
    const std::string expected = client_proof(hash, salt_password(hash, password, salt, iterations),
                                              "n=user,r=n," + reply + ",c=biws,r=nm");
    EXPECT_EQ(ClientExchange(mechanism, "user", password, "n").next_message(reply).value(),
              "c=biws,r=nm,p=" + absl::Base64Escape(expected));
  };
  for (int round = 0; round < 2; ++round) {
    proof(Mechanism::kScramSha256, "pen", "salt", kMinIterations);
    proof(Mechanism::kScramSha512, "pen", "salt", kMinIterations);
    proof(Mechanism::kScramSha256, "ink", "salt", kMinIterations);
    proof(Mechanism::kScramSha256, "pen", "sand", kMinIterations);
    proof(Mechanism::kScramSha256, "pen", "salt", kMinIterations + 1);
  }
}

// CVE-2024-56128.
TEST_F(ServerSessionTest, TheFinalMessageNeedsTheServersNonceAndTheSameHeader) {
  const std::string nonce = std::string(kClientNonce) + kServerNonce;
  EXPECT_EQ(finish_with("c=biws,r=" + nonce).kind, Step::Kind::kLoggedIn);
  EXPECT_EQ(finish_with("c=biws,r="s + kClientNonce + nonce).kind, Step::Kind::kLoggedIn);
  for (const std::string& start :
       {"c=biws,r="s + kClientNonce, "c=biws,r=x" + nonce, "c=eSws,r=" + nonce}) {
    EXPECT_EQ(finish_with(start).kind, Step::Kind::kFailed) << start;
  }
}

TEST_F(ServerSessionTest, AnUnknownUserFailsLikeAWrongPassword) {
  const auto attempt = [&](const char* user) {
    ServerSession server = begin("SCRAM-SHA-256");
    ClientExchange client(Mechanism::kScramSha256, user, "pen", kClientNonce);
    const Step first = server.receive(client.first_message(), now_);
    const Step last = server.receive(**client.next_message(first.reply), now_);
    EXPECT_EQ(last.kind, Step::Kind::kFailed);
    return std::pair(first.reply, last.reply);
  };
  EXPECT_EQ(attempt("user").second, attempt("a=,b").second);
  EXPECT_EQ(attempt("nobody").first, attempt("nobody").first);
  EXPECT_NE(attempt("nobody").first, attempt("other").first);
}

// CVE-2017-12610.
TEST_F(ServerSessionTest, AClientCannotActAsAnotherUser) {
  EXPECT_EQ(begin("PLAIN").receive("admin\0user\0pencil"s, now_).kind, Step::Kind::kFailed);
  EXPECT_EQ(begin("PLAIN").receive("user\0user\0pencil"s, now_).kind, Step::Kind::kCheck);
  EXPECT_EQ(begin("SCRAM-SHA-256").receive("n,a=admin,n=user,r=x", now_).kind, Step::Kind::kFailed);
  EXPECT_EQ(begin("SCRAM-SHA-256").receive("n,a=user,n=user,r=x", now_).kind, Step::Kind::kReply);
}

TEST_F(ServerSessionTest, AKerberosLoginTakesAsManyRoundsAsItsExchange) {
  settings_.mechanisms = {Mechanism::kGssapi};
  const auto exchange = [](std::string_view message) {
    if (message == "ticket") return Verdict{.kind = Verdict::Kind::kContinue, .reply = "layers"};
    if (message == "choice") return Verdict{.kind = Verdict::Kind::kAccepted, .user = "alice"};
    return Verdict{.reason = "the keytab lacks the key"};
  };
  const auto send = [&](ServerSession& session, const char* message) {
    return session.checked(session.receive(message, now_).check(), now_);
  };
  ServerSession session(settings_,
                        {{}, {}, [&](const KerberosSettings&) { return SlowExchange(exchange); }});
  session.handshake("GSSAPI");
  EXPECT_EQ(send(session, "ticket").reply, "layers");
  EXPECT_FALSE(session.is_logged_in());
  ServerSession other = session;
  const Step refusal = send(other, "garbage");
  EXPECT_EQ(refusal.kind, Step::Kind::kFailed);
  EXPECT_EQ(refusal.reply.find("keytab"), std::string::npos);
  EXPECT_EQ(send(session, "choice").kind, Step::Kind::kLoggedIn);
  EXPECT_EQ(session.user(), "alice");
}

TEST_F(ServerSessionTest, RefusesKerberosAndDelegationTokensWithoutTheirSeams) {
  settings_.mechanisms.push_back(Mechanism::kGssapi);
  EXPECT_EQ(ServerSession(settings_, {}).handshake("GSSAPI").kind, Step::Kind::kFailed);
  EXPECT_NE(begin("SCRAM-SHA-256")
                .receive("n,,n=user,r=x,tokenauth=true", now_)
                .reply.find("delegation tokens"),
            std::string::npos);
}

TEST_F(ServerSessionTest, ReauthenticationExtendsTheSessionOfTheSameUserOnly) {
  settings_.max_session[Mechanism::kPlain] = seconds(10);
  ServerSession session = begin("PLAIN");
  EXPECT_EQ(log_in_plain(session, "alice").lifetime, seconds(10));
  now_ += seconds(10);
  EXPECT_TRUE(session.is_expired(now_));
  EXPECT_EQ(ServerSession(session).handshake("SCRAM-SHA-256").kind, Step::Kind::kFailed);
  session.handshake("PLAIN");
  EXPECT_FALSE(session.is_logged_in());
  log_in_plain(session, "alice");
  EXPECT_TRUE(session.is_logged_in() && !session.is_expired(now_));
  session.handshake("PLAIN");
  EXPECT_EQ(log_in_plain(session, "admin").kind, Step::Kind::kFailed);
  EXPECT_EQ(session.user(), "alice");
  EXPECT_EQ(session.handshake("PLAIN").kind, Step::Kind::kFailed);
}

TEST_F(ServerSessionTest, NoChangedByteOfAnExchangeLogsIn) {
  const auto random = seeded_random(1);
  ClientExchange client(Mechanism::kScramSha256, "user", "pencil", kClientNonce);
  const std::string first = client.first_message();
  const std::string last = **client.next_message(begin("SCRAM-SHA-256").receive(first, now_).reply);
  for (int round = 0; round < 2000; ++round) {
    std::string messages[] = {first, last};
    std::string& changed = messages[round % 2];
    // Base64 has several spellings of its last two characters.
    changed[random->below(changed.size() - 2)] ^= static_cast<char>(1 + random->below(255));
    ServerSession session = begin("SCRAM-SHA-256");
    for (const std::string& message : messages) session.receive(message, now_);
    ASSERT_FALSE(session.is_logged_in()) << messages[0] << " " << messages[1];
  }
}

}  // namespace
}  // namespace barnabas::sasl
