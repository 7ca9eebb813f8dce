// One connection to a broker of a mirror's source, or of this cluster. It negotiates versions,
// checks the cluster's id, and gives every call a result. After a failure it stays broken.
//
// Lives on one loop. Destroying it drops the open calls without a result.
#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/peer/kafka_client.h"
#include "common/timer.h"
#include "kafka/errors.h"

namespace barnabas::mirror {

struct Versions {
  int16_t oldest;
  int16_t newest;
};

// "the source responds TOPIC_AUTHORIZATION_FAILED"
std::string responds(int16_t error_code);

class Connection final : private peer::KafkaClient::Events {
 public:
  // Named limit: how long calls may go without any response.
  static constexpr Duration kPatience = std::chrono::seconds(30);
  // Stands for the id of a cluster that has none.
  static constexpr char kNoClusterId[] = "none";

  // `keeps` holds the dialer's transport. `cluster_id`: the broker must have it; empty: any will
  // do.
  Connection(peer::Dialer dialer, std::shared_ptr<void> keeps, Executor& loop, Endpoint to,
             std::string cluster_id);

  const Endpoint& endpoint() const { return to_; }
  const absl::Status& failure() const { return failure_; }

  // Sends `make(version)`. `done(status, response)` runs once, at once if the connection is broken
  // or the broker has none of the versions. It may destroy only a broken connection.
  template <class Request, class Make, class Done>
  void call(Versions versions, Make make, Done done) {
    using Response = typename Request::ResponseType;
    const auto result = std::make_shared<Done>(std::move(done));
    add({Request::kApiKey, versions,
         [this, make = std::move(make), result](uint64_t id, int16_t version) mutable {
           client_.call<Response>(make(version), {version, kClientId},
                                  [this, id, result](const absl::Status& status, auto& response) {
                                    if (answered(id, status)) (*result)(status, response);
                                  });
         },
         [result](const absl::Status& status) { (*result)(status, Response()); }});
  }

 private:
  static constexpr char kClientId[] = "barnabas-mirror";

  struct Call {
    int16_t api_key;
    Versions versions;
    absl::AnyInvocable<void(uint64_t id, int16_t version)> send;
    absl::AnyInvocable<void(const absl::Status&)> fail;
  };

  void connected() override;
  void ended(Close why) override;
  void add(Call call);
  void send(uint64_t id);
  // False: the response does not decode, and all calls have failed.
  bool answered(uint64_t id, const absl::Status& status);
  void open();
  void watch();
  void fail(absl::StatusCode code, const std::string& why);

  const std::shared_ptr<void> keeps_;
  Executor& loop_;
  const Endpoint to_;
  const std::string cluster_id_;
  peer::KafkaClient client_;
  bool is_open_ = false;
  absl::Status failure_;
  std::map<uint64_t, Call> calls_;
  uint64_t last_call_ = 0;
  Instant heard_at_;
  Timer timer_{loop_};
};

// At most one working connection for each address.
class Connections {
 public:
  using Open = absl::AnyInvocable<std::unique_ptr<Connection>(const Endpoint&)>;

  explicit Connections(Open open) : open_(std::move(open)) {}

  Connection& to(const Endpoint& endpoint) {
    if (const auto found = open_to_.find(endpoint);
        found != open_to_.end() && found->second->failure().ok()) {
      return *found->second;
    }
    std::erase_if(open_to_, [](const auto& one) { return !one.second->failure().ok(); });
    return *(open_to_[endpoint] = open_(endpoint));
  }

 private:
  Open open_;
  std::map<Endpoint, std::unique_ptr<Connection>> open_to_;
};

}  // namespace barnabas::mirror
