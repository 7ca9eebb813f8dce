// A transport whose dialled Kafka links log in with SASL before they open. Their users do not see
// the login, nor the re-authentication that connections.max.reauth.ms asks for.

#pragma once

#include <memory>
#include <string>

#include "common/metrics/conditions.h"
#include "common/sasl/settings.h"
#include "common/transport.h"

namespace barnabas::network {

class LoginTransport final : public Transport {
 public:
  // Named limits: of one login, and of how long a refusal stays a condition without a repeat.
  static constexpr Duration kLoginTimeout = std::chrono::seconds(10);
  static constexpr Duration kRefusalShownFor = std::chrono::seconds(15);

  // `login` has PLAIN or SCRAM. A refused login raises replication_impossible.
  LoginTransport(Transport& inner, sasl::ClientSettings login,
                 std::shared_ptr<Conditions> conditions);

  absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                    std::vector<Channel> channels,
                                                    std::vector<Executor*> loops,
                                                    Accept accept) override {
    return inner_.listen(at, std::move(channels), std::move(loops), std::move(accept));
  }
  absl::StatusOr<std::unique_ptr<Listening>> listen_as(const std::string& name, const Endpoint& at,
                                                       std::vector<Channel> channels,
                                                       std::vector<Executor*> loops,
                                                       Accept accept) override {
    return inner_.listen_as(name, at, std::move(channels), std::move(loops), std::move(accept));
  }
  LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) override;
  void probe(const Endpoint& to, Executor& loop, ProbeDone done) override {
    inner_.probe(to, loop, std::move(done));
  }

 private:
  class Refusals;
  class LoginLink;

  Transport& inner_;
  const sasl::ClientSettings login_;
  const std::shared_ptr<Refusals> refusals_;
};

}  // namespace barnabas::network
