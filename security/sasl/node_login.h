// SASL on the links to controllers: brokers' sessions and Raft
// (docs/internals/notes/security.md#controller-logins). The users of this transport see a link only
// after its login.
//
// The dialling node sends MECHANISM '\0' MESSAGE, and then a bare message for each challenge. The
// controller's frames are one Reply byte and a text.

#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/metrics/conditions.h"
#include "common/transport.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

class Authenticator;

struct NodeLoginOptions {
  Login own;  // a controller always accepts it, so a quorum can form before it has users
  std::shared_ptr<Conditions> conditions;
  // For listen(). Its only listener is the controller's.
  Authenticator* authenticator = nullptr;
  std::set<std::string, std::less<>> super_users = {};  // may be nodes too
  std::function<void(const std::string& detail)> login_failed = [](const std::string&) {};
  // For dial(): go on without a login at a controller that takes none. Brokers restart first when a
  // cluster moves from PLAINTEXT to SASL_PLAINTEXT.
  bool accepts_controller_without_logins = false;
};

class NodeLoginTransport final : public Transport {
 public:
  // Named limit: accepted links that have not logged in. Beyond it the oldest is closed.
  static constexpr size_t kMaxPendingLogins = 1024;
  // Named limit: of a dialled link's login.
  static constexpr Duration kLoginTimeout = std::chrono::seconds(10);

  // It must outlive its links.
  NodeLoginTransport(Transport& inner, NodeLoginOptions options)
      : inner_(inner), options_(std::move(options)) {}

  // `loops` has one loop.
  absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                    std::vector<Channel> channels,
                                                    std::vector<Executor*> loops,
                                                    Accept accept) override;
  LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) override;
  void probe(const Endpoint& to, Executor& loop, ProbeDone done) override {
    inner_.probe(to, loop, std::move(done));
  }

 private:
  Transport& inner_;
  const NodeLoginOptions options_;
};

}  // namespace barnabas::sasl
