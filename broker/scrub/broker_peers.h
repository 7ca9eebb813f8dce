// Peers over the network. It sends consumer Fetch requests, which followers also serve (KIP-392),
// so a repair works with brokers of any release.

#pragma once

#include <string>

#include "broker/peer/kafka_client.h"
#include "broker/scrub/peers.h"
#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/task_scope.h"
#include "common/timer.h"
#include "kafka/messages/fetch.h"

namespace barnabas::scrub {

class BrokerPeers final : public Peers, private peer::KafkaClient::Events {
 public:
  // Named limits of one fetch.
  static constexpr int32_t kFetchBytes = 1 << 20;
  static constexpr Duration kFetchTimeout = std::chrono::seconds(5);

  // `listener`: the name of the inter-broker listener.
  BrokerPeers(BrokerId self, const broker::ControllerSession& session, const peer::Dialer& dialer,
              Executor& loop, std::string listener);

  View view(const metadata::TopicPartition& id) override;
  void fetch(BrokerId replica, const metadata::TopicPartition& id, Offset offset,
             Fetched done) override;

 private:
  void connected() override;
  void ended(Close why) override;
  // Completes the fetch. Later calls for the same fetch are ignored.
  void finish(absl::StatusOr<std::string> result);

  const BrokerId self_;
  const broker::ControllerSession& session_;
  Executor& loop_;
  const std::string listener_;
  kafka::FetchRequest request_;
  Fetched done_;
  Timer timeout_{loop_};
  peer::KafkaClient client_;
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::scrub
