// NodeLoginTransport: the end that dials.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "common/escape.h"
#include "security/sasl/client_exchange.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/node_link.h"
#include "security/sasl/scram.h"

namespace barnabas::sasl {
namespace {

class DialledNodeLink final : public NodeLink {
 public:
  DialledNodeLink(const NodeLoginOptions& options, Transport& transport, const Endpoint& to,
                  Channel channel, Executor& loop, LinkSink& sink)
      : NodeLink(options, loop),
        exchange_(options.own.mechanism, options.own.user, options.own.password, random_text()) {
    sink_ = &sink;
    peer_ = to;
    inner_ = transport.dial(to, channel, loop, *this);
  }

 private:
  void opened() override {
    if (!inner_->peer_uses_logins()) return go_without_login();
    timer_.after(NodeLoginTransport::kLoginTimeout, [this] { closed(Close::kTimeout); });
    send_text(std::string(name_of(options_.own.mechanism)) + '\0' + exchange_.first_message());
  }

  void login_frame(std::string_view frame) override {
    if (frame.empty()) return fail("it sent an empty frame");
    const auto reply = static_cast<Reply>(frame.front());
    frame.remove_prefix(1);
    if (reply != Reply::kChallenge && reply != Reply::kAccepted) return fail(std::string(frame));
    const auto next = exchange_.next_message(frame);
    if (!next.ok()) return fail(std::string(next.status().message()));
    // With SCRAM the controller, too, must prove that it has the credential.
    if (next->has_value() != (reply == Reply::kChallenge)) return fail("it skipped a step");
    if (next->has_value()) return send_text(**next);
    options_.conditions->set(Condition::kNodeLoginFailing, to_string(peer_), "");
    finish_login();
    sink_->opened();
  }

  std::string describe(const std::string& why) const {
    return absl::StrCat("the login of ", options_.own.user, " at the controller ", to_string(peer_),
                        " failed: ", why.substr(0, Conditions::kMaxDetailBytes));
  }

  void go_without_login() {
    const std::string why = "it does not accept logins from nodes";
    if (!options_.accepts_controller_without_logins) return fail(why);
    tolerate(describe(why));
    sink_->opened();
  }

  void fail(const std::string& why) {
    const bool is_new = options_.conditions->set_for_a_while(
        Condition::kNodeLoginFailing, to_string(peer_), describe(why), loop_);
    LOG_IF(WARNING, is_new) << escape_text(describe(why));
    closed(Close::kProtocol);
  }

  ClientExchange exchange_;
};

}  // namespace

LinkPtr NodeLoginTransport::dial(const Endpoint& to, Channel channel, Executor& loop,
                                 LinkSink& sink) {
  return std::make_unique<DialledNodeLink>(options_, inner_, to, channel, loop, sink);
}

}  // namespace barnabas::sasl
