// NodeLoginTransport: the controller's end.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <map>
#include <optional>
#include <utility>

#include "common/log_limit.h"
#include "common/refusals.h"
#include "common/status.h"
#include "common/task_scope.h"
#include "security/sasl/authenticator.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/node_link.h"
#include "security/sasl/scram.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

// Owns the accepted links until they have logged in.
class NodeGate final : public Listening {
 public:
  NodeGate(const NodeLoginOptions& options, Executor& loop, Transport::Accept accept)
      : options_(options), loop_(loop), accept_(std::move(accept)) {
    if (const auto hash = hash_of(options.own.mechanism)) {
      own_credential_ = make_credential(*hash, options.own.password, kMinIterations);
    }
  }
  ~NodeGate() override;

  Endpoint endpoint() const override { return listening->endpoint(); }
  void add(Channel channel, LinkPtr link);

  std::unique_ptr<Listening> listening;

 private:
  class Accepted;

  bool has_own_credential(std::optional<ScramHash> hash, const std::string& user) const {
    return hash.has_value() && hash == hash_of(options_.own.mechanism) && user == options_.own.user;
  }
  ScramCredential find_credential(ScramHash hash, const std::string& user) const {
    return has_own_credential(hash, user) ? own_credential_
                                          : options_.authenticator->find_credential(hash, user);
  }

  const NodeLoginOptions& options_;
  Executor& loop_;
  Transport::Accept accept_;
  ScramCredential own_credential_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Accepted>> pending_;
};

class NodeGate::Accepted final : public NodeLink {
 public:
  Accepted(NodeGate& gate, uint64_t id, Channel channel, LinkPtr link)
      : NodeLink(gate.options_, gate.loop_),
        gate_(gate),
        id_(id),
        channel_(channel),
        authenticator_(*options_.authenticator),
        session_(listener().second,
                 {std::bind_front(&NodeGate::find_credential, &gate), random_text}) {
    peer_ = link->peer();
    inner_ = std::move(link);
  }

  void begin() {
    inner_->start(*this);
    if (!inner_->peer_uses_logins()) {
      return fail(
          "it sent no login. Usual cause: its file lacks "
          "sasl.mechanism.controller.protocol",
          std::nullopt);
    }
    inner_->limit_frames(authenticator_.settings().max_request_bytes);
    timer_.after(authenticator_.settings().login_timeout, [this] {
      authenticator_.metrics().count_drop(Drop::kLoginTimeout);
      closed(Close::kTimeout);
    });
  }

 private:
  const std::pair<const std::string, ListenerSettings>& listener() const {
    return *authenticator_.settings().listeners.begin();
  }

  void opened() override {}
  void closed(Close why) override {
    if (is_open_) return NodeLink::closed(why);
    gate_.pending_.erase(uint64_t{id_});
  }

  void login_frame(std::string_view frame) override {
    if (is_waiting_ || frame.size() > authenticator_.settings().max_request_bytes) {
      return closed(Close::kProtocol);
    }
    received_ = loop_.now();
    if (session_.is_new()) {
      const std::string_view mechanism = frame.substr(0, frame.find('\0'));
      Step step = session_.handshake(mechanism);
      if (step.kind == Step::Kind::kFailed) return take(std::move(step));
      frame.remove_prefix(std::min(frame.size(), mechanism.size() + 1));
    }
    take(session_.receive(frame, received_));
  }

  void take(Step step) {
    switch (step.kind) {
      case Step::Kind::kReply:
        return send_text(static_cast<char>(Reply::kChallenge) + step.reply);
      case Step::Kind::kCheck:
        return check(std::move(step.secret));
      case Step::Kind::kFailed:
        return fail(step.reason, step.reply);
      case Step::Kind::kLoggedIn:
        return logged_in(step.reply);
    }
  }

  void check(Secret secret) {
    if (secret.is_token) return fail("a token cannot be a node", "nodes use PLAIN or SCRAM");
    const auto digest = [](const std::string& text) { return hmac(ScramHash::kSha256, "", text); };
    if (secret.user == options_.own.user &&
        equal_secrets(digest(secret.value), digest(options_.own.password))) {
      has_own_password_ = true;
      return checked({.kind = Verdict::Kind::kAccepted, .user = secret.user});
    }
    is_waiting_ = true;
    authenticator_.check(listener().second, peer_.host, std::move(secret),
                         tasks_.on_loop([this](const Verdict& verdict) { checked(verdict); }));
  }

  void checked(const Verdict& verdict) {
    if (verdict.kind == Verdict::Kind::kUnavailable) {
      authenticator_.metrics().count_drop(Drop::kUnavailable);
      return closed(Close::kLocal);
    }
    is_waiting_ = false;
    grant_ = verdict.grant;
    take(session_.checked(verdict, loop_.now()));
  }

  void logged_in(const std::string& last_message) {
    const std::string& user = session_.user();
    const bool is_own =
        has_own_password_ || gate_.has_own_credential(hash_of(*session_.mechanism()), user);
    if (!is_own && !options_.super_users.contains("User:" + user)) {
      const char* const why = "a node must log in as the controller's own user, or as a super user";
      return fail(why, why);
    }
    if (!is_own && session_.mechanism() != Mechanism::kPlain)
      grant_ = authenticator_.grant_of(user);
    authenticator_.metrics().count_success(login_kind(session_.mechanism()));
    principal_.name = "User:" + user;
    send_text(static_cast<char>(Reply::kAccepted) + last_message);
    finish_login();
    hand_over();
  }

  // `told` goes to a peer that uses logins. The delay hides how long the check took.
  void fail(const std::string& reason, std::optional<std::string> told) {
    grant_ = {};
    const std::string& user = session_.user();
    const std::string what =
        absl::StrCat("the login of the node at ", peer_.host,
                     user.empty() ? "" : " as " + quote_peer_text(user), " failed: ", reason);
    authenticator_.report_failure(login_kind(session_.mechanism()), user,
                                  {.host = peer_.host, .listener = listener().first, .api = "gRPC"},
                                  reason);
    options_.login_failed(what);
    static LogLimit limit(std::chrono::seconds(1));
    LOG_IF(WARNING, limit.admit(loop_.now()).has_value()) << what;
    is_waiting_ = true;
    inner_->mute(true);
    timer_.at(received_ + authenticator_.settings().failure_delay, [this, told] {
      if (told.has_value()) send_text(static_cast<char>(Reply::kRefused) + *told);
      close();
    });
  }

  // The new owner starts this link or destroys it.
  void hand_over() {
    inner_->limit_frames(SIZE_MAX);
    gate_.accept_(channel_, std::move(gate_.pending_.extract(id_).mapped()));
  }

  NodeGate& gate_;  // until hand_over()
  const uint64_t id_;
  const Channel channel_;
  Authenticator& authenticator_;
  ServerSession session_;
  Instant received_ = loop_.now();
  bool has_own_password_ = false;
  bool is_waiting_ = false;  // for a check, or for the delay of a failure
  TaskScope tasks_{loop_};
};

NodeGate::~NodeGate() { listening.reset(); }

void NodeGate::add(Channel channel, LinkPtr link) {
  if (pending_.size() >= NodeLoginTransport::kMaxPendingLogins) {
    note_refusal(SharedLimit::kPendingLogins);
    pending_.erase(pending_.begin());
  }
  const uint64_t id = ++last_id_;
  auto& placed = pending_[id] = std::make_unique<Accepted>(*this, id, channel, std::move(link));
  placed->begin();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Listening>> NodeLoginTransport::listen(const Endpoint& at,
                                                                      std::vector<Channel> channels,
                                                                      std::vector<Executor*> loops,
                                                                      Accept accept) {
  CHECK(loops.size() == 1 && options_.authenticator->settings().listeners.size() == 1);
  auto gate = std::make_unique<NodeGate>(options_, *loops.front(), std::move(accept));
  ASSIGN_OR_RETURN(gate->listening, inner_.listen(at, std::move(channels), std::move(loops),
                                                  std::bind_front(&NodeGate::add, gate.get())));
  return gate;
}

}  // namespace barnabas::sasl
