// The SASL state of one connection to a server. A pure state machine: the caller moves the bytes,
// runs the slow checks and supplies the time.
//
//   new --handshake()--> first message --receive()--> final message (SCRAM) --receive()--.
//                             ^    '------receive()--> checking --checked()--------------+
//                             '--------------------handshake()------------- logged in <--'
//
// GSSAPI takes several messages, and each is checked. So is the final message of a delegation
// token. Any error leads to `failed`, which is final. A second login (KIP-368) must keep the
// mechanism and the user, and no other request is served while it is under way.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/scram_credential.h"
#include "security/sasl/grant.h"
#include "security/sasl/messages.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

// The result of checking a password or a token.
struct Verdict {
  // kUnavailable: the client should retry. kContinue: it must answer `reply`.
  enum class Kind { kAccepted, kRejected, kUnavailable, kContinue };
  Kind kind = Kind::kRejected;
  std::string user = {};    // unless accepted, only what the client claimed
  std::string reason = {};  // for the log; never sent to the client
  std::optional<Duration> valid_for = {};
  Grant grant = {};
  std::string reply = {};
};

// A check that takes too long for an event loop.
using SlowCheck = std::function<Verdict()>;
// Takes the client's messages of one login, in turn. It is as slow.
using SlowExchange = std::function<Verdict(std::string_view message)>;

// A client's proof that it has a delegation token.
struct TokenProof {
  ScramHash hash = ScramHash::kSha256;
  std::string token_id;
  std::string transcript;
  std::string proof;
};

// The caller's next action.
struct Step {
  enum class Kind {
    kReply,     // send `reply`
    kCheck,     // run `check`, or else verify `secret`, and call checked()
    kLoggedIn,  // send `reply` and `lifetime`
    kFailed,    // send `error` and `reply`, log `reason`, and close
  };
  enum class Error { kUnsupportedMechanism, kIllegalState, kAuthenticationFailed };
  Kind kind = Kind::kReply;
  std::string reply = {};
  Secret secret = {};
  Duration lifetime{0};  // 0: no limit
  Error error = Error::kAuthenticationFailed;
  std::string reason = {};
  SlowCheck check = {};
};

class ServerSession {
 public:
  struct Seams {
    // A decoy_credential() if the user has none.
    std::function<ScramCredential(ScramHash, const std::string& user)> find_credential;
    std::function<std::string()> make_nonce;
    // An empty function refuses its kind of login.
    std::function<SlowExchange(const KerberosSettings&)> begin_kerberos = {};
    std::function<std::string(const std::string& token_id)> token_salt = {};
    std::function<Verdict(const TokenProof&)> check_token = {};  // slow
  };
  // `settings` must outlive the session.
  ServerSession(const ListenerSettings& settings, Seams seams)
      : settings_(settings), seams_(std::move(seams)) {}

  Step handshake(std::string_view mechanism);
  Step receive(std::string_view message, Instant now);
  // `verdict` must not be kUnavailable.
  Step checked(const Verdict& verdict, Instant now);

  // Whether other requests may be served.
  bool is_logged_in() const { return state_ == State::kLoggedIn; }
  bool is_expired(Instant now) const { return now >= expires_; }
  bool is_new() const { return state_ == State::kNew; }
  size_t logins() const { return logins_; }
  std::optional<Mechanism> mechanism() const { return mechanism_; }
  // Once logged in, the user. Before that, the name that the client claimed, if any.
  const std::string& user() const { return user_; }
  // Whether the latest login is with a delegation token.
  bool has_delegation_token() const { return has_delegation_token_; }

 private:
  enum class State { kNew, kFirstMessage, kFinalMessage, kChecking, kLoggedIn, kFailed };

  Step begin_check(absl::StatusOr<Secret> secret);
  Step begin_check(SlowCheck check);
  Step continue_kerberos(std::string_view message);
  Step begin_scram(ScramHash hash, std::string_view message);
  Step finish_scram(ScramHash hash, std::string_view message, Instant now);
  Step log_in(const std::string& user, std::string reply, std::optional<Duration> valid_for,
              Instant now);
  void note_claimed_user(const std::string& user);
  // The client gets the same text whatever the reason.
  Step reject(std::string reason);
  // The client gets the reason.
  Step refuse(Step::Error error, std::string reason);

  struct ScramExchange {
    ScramClientFirst first;
    std::string nonce;
    std::string server_first;
    ScramCredential credential;
  };

  const ListenerSettings& settings_;
  const Seams seams_;
  State state_ = State::kNew;
  std::optional<Mechanism> mechanism_;
  std::string user_;
  size_t logins_ = 0;
  Instant expires_ = Instant::max();
  std::optional<ScramExchange> scram_;
  SlowExchange kerberos_;
  bool has_delegation_token_ = false;
};

}  // namespace barnabas::sasl
