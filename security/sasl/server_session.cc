#include "security/sasl/server_session.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

// Clients convert the lifetime to nanoseconds, which must not overflow.
constexpr Duration kLongestSession = std::chrono::hours(24 * 365 * 10);
// The response counts milliseconds, and 0 would mean "no limit".
constexpr Duration kShortestSession = std::chrono::milliseconds(1);

}  // namespace

Step ServerSession::handshake(std::string_view name) {
  if (state_ != State::kNew && state_ != State::kLoggedIn) {
    return refuse(Step::Error::kIllegalState, "SaslHandshake arrived during a login");
  }
  const absl::StatusOr<Mechanism> mechanism = parse_mechanism(name);
  const std::vector<Mechanism>& enabled = settings_.mechanisms;
  if (!mechanism.ok()) {
    return refuse(Step::Error::kUnsupportedMechanism, std::string(mechanism.status().message()));
  }
  if (std::find(enabled.begin(), enabled.end(), *mechanism) == enabled.end()) {
    return refuse(Step::Error::kUnsupportedMechanism,
                  absl::StrCat(name_of(*mechanism), " is not in sasl.enabled.mechanisms (",
                               join_names(enabled), ")"));
  }
  if (logins_ > 0 && mechanism_ != *mechanism) {
    return refuse(Step::Error::kIllegalState, "re-authentication cannot change the mechanism");
  }
  if (*mechanism == Mechanism::kGssapi) {
    if (!seams_.begin_kerberos) {
      return refuse(Step::Error::kUnsupportedMechanism, "nodes do not log in with GSSAPI");
    }
    kerberos_ = seams_.begin_kerberos(settings_.kerberos);
  }
  mechanism_ = *mechanism;
  state_ = State::kFirstMessage;
  return {};
}

Step ServerSession::receive(std::string_view message, Instant now) {
  if (state_ == State::kFinalMessage) return finish_scram(*hash_of(*mechanism_), message, now);
  if (state_ != State::kFirstMessage) {
    return refuse(Step::Error::kIllegalState, "SaslAuthenticate arrived without a SaslHandshake");
  }
  if (mechanism_ == Mechanism::kGssapi) return continue_kerberos(message);
  if (const auto hash = hash_of(*mechanism_)) return begin_scram(*hash, message);
  return begin_check(mechanism_ == Mechanism::kPlain ? parse_plain(message)
                                                     : parse_oauthbearer(message));
}

Step ServerSession::begin_check(absl::StatusOr<Secret> secret) {
  if (!secret.ok()) return reject(std::string(secret.status().message()));
  note_claimed_user(secret->user);
  state_ = State::kChecking;
  return {.kind = Step::Kind::kCheck, .secret = *std::move(secret)};
}

Step ServerSession::begin_check(SlowCheck check) {
  state_ = State::kChecking;
  return {.kind = Step::Kind::kCheck, .check = std::move(check)};
}

Step ServerSession::continue_kerberos(std::string_view message) {
  return begin_check(
      SlowCheck([exchange = kerberos_, text = std::string(message)] { return exchange(text); }));
}

Step ServerSession::checked(const Verdict& verdict, Instant now) {
  CHECK(state_ == State::kChecking && verdict.kind != Verdict::Kind::kUnavailable);
  if (verdict.kind == Verdict::Kind::kContinue) {
    state_ = State::kFirstMessage;
    return {.reply = verdict.reply};
  }
  kerberos_ = nullptr;
  note_claimed_user(verdict.user);
  if (verdict.kind == Verdict::Kind::kRejected) return reject(verdict.reason);
  return log_in(verdict.user, verdict.reply, verdict.valid_for, now);
}

Step ServerSession::begin_scram(ScramHash hash, std::string_view message) {
  absl::StatusOr<ScramClientFirst> first = parse_scram_client_first(message);
  if (!first.ok()) return reject(std::string(first.status().message()));
  has_delegation_token_ = first->delegation_token;
  if (has_delegation_token_ && !seams_.check_token) {
    return refuse(Step::Error::kAuthenticationFailed,
                  "delegation tokens are not enabled here (delegation.token.secret.key)");
  }
  note_claimed_user(first->user);
  ScramCredential credential =
      has_delegation_token_
          ? ScramCredential{kMinIterations, seams_.token_salt(first->user), "", ""}
          : seams_.find_credential(hash, first->user);
  std::string nonce = first->nonce + seams_.make_nonce();
  std::string reply = absl::StrCat("r=", nonce, ",s=", absl::Base64Escape(credential.salt),
                                   ",i=", credential.iterations);
  scram_ = ScramExchange{*std::move(first), std::move(nonce), reply, std::move(credential)};
  state_ = State::kFinalMessage;
  return {.reply = std::move(reply)};
}

Step ServerSession::finish_scram(ScramHash hash, std::string_view message, Instant now) {
  const ScramExchange scram = *std::exchange(scram_, std::nullopt);
  const absl::StatusOr<ScramClientFinal> last = parse_scram_client_final(message);
  if (!last.ok()) return reject(std::string(last.status().message()));
  // librdkafka before 2.6.1 sends its own nonce twice. The server's part is there in both forms.
  if (last->nonce != scram.nonce && last->nonce != scram.first.nonce + scram.nonce) {
    return reject("the final message has the wrong nonce");
  }
  if (last->header != scram.first.header) return reject("the final message changed the GS2 header");
  const std::string transcript =
      absl::StrCat(scram.first.bare, ",", scram.server_first, ",", last->without_proof);
  if (has_delegation_token_) {
    const TokenProof proof{hash, scram.first.user, transcript, last->proof};
    return begin_check(SlowCheck([check = seams_.check_token, proof] { return check(proof); }));
  }
  if (!matches_proof(hash, scram.credential, transcript, last->proof)) {
    return reject(scram.credential.stored_key.empty()
                      ? absl::StrCat("the user has no ", name_of(hash), " credential")
                      : "wrong password");
  }
  if (seams_.find_credential(hash, scram.first.user) != scram.credential) {
    return reject("the credential was changed or deleted during the login");
  }
  const std::string signature = hmac(hash, scram.credential.server_key, transcript);
  return log_in(scram.first.user, "v=" + absl::Base64Escape(signature), std::nullopt, now);
}

Step ServerSession::log_in(const std::string& user, std::string reply,
                           std::optional<Duration> valid_for, Instant now) {
  CHECK(!user.empty());
  if (logins_ > 0 && user != user_) {
    return refuse(Step::Error::kAuthenticationFailed,
                  absl::StrCat("re-authentication cannot change the user from ",
                               quote_peer_text(user_), " to ", quote_peer_text(user)));
  }
  if (const auto limit = settings_.max_session.find(*mechanism_);
      limit != settings_.max_session.end()) {
    valid_for = std::min(valid_for.value_or(Duration::max()), limit->second);
  }
  Step step{.kind = Step::Kind::kLoggedIn, .reply = std::move(reply)};
  expires_ = Instant::max();
  if (valid_for.has_value()) {
    step.lifetime = std::clamp(*valid_for, kShortestSession, kLongestSession);
    expires_ = now + step.lifetime;
  }
  user_ = user;
  ++logins_;
  state_ = State::kLoggedIn;
  return step;
}

void ServerSession::note_claimed_user(const std::string& user) {
  if (logins_ == 0) user_ = user;
}

Step ServerSession::reject(std::string reason) {
  Step step = refuse(Step::Error::kAuthenticationFailed, std::move(reason));
  step.reply = "Authentication failed: Invalid username or password";
  if (mechanism_ == Mechanism::kOAuthBearer) step.reply = "Authentication failed: invalid_token";
  if (mechanism_ == Mechanism::kGssapi) {
    step.reply = "Authentication failed: the Kerberos ticket or principal was not accepted";
  }
  return step;
}

Step ServerSession::refuse(Step::Error error, std::string reason) {
  state_ = State::kFailed;
  scram_.reset();
  std::string reply = absl::StrCat("Authentication failed: ", reason);
  return {.kind = Step::Kind::kFailed,
          .reply = std::move(reply),
          .error = error,
          .reason = std::move(reason)};
}

}  // namespace barnabas::sasl
