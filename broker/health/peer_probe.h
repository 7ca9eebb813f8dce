// Measures the round trip to one incarnation of another broker, on a connection of its own. A probe
// is a DurableReport without partitions, so it takes the path and the login of replication. The
// wait for a response continues across lost connections and refusals.
//
// Some probes are padded, so a path that loses only large packets counts as cut. The peer's own
// probes test the other direction.
//
// Lives on one loop.

#pragma once

#include <optional>

#include "broker/health/latency_window.h"
#include "broker/peer/kafka_client.h"
#include "common/backoff.h"
#include "common/ids.h"

namespace barnabas::health {

class PeerProbe final : private peer::KafkaClient::Events {
 public:
  // After long packet loss, TCP would take much longer than a new connection to find the peer.
  static constexpr Duration kReconnectAfter = std::chrono::seconds(3);
  // The first connection may take this long before it counts: it includes a handshake and a login.
  static constexpr Duration kFirstResponse = std::chrono::seconds(3);
  static constexpr Duration kRetryConnection = std::chrono::milliseconds(500);
  // The longest delay after a refusal, which the peer writes to its audit log.
  static constexpr Duration kMaxRetryRefusal = std::chrono::seconds(5);
  // More than a jumbo frame, and less than TCP's initial window.
  static constexpr size_t kPaddingBytes = 9216;
  static constexpr uint64_t kPadEvery = 4;

  struct Identity {
    BrokerId broker;
    BrokerEpoch epoch;
  };
  PeerProbe(Identity self, Identity other, Endpoint at, const peer::Dialer& dialer, Executor& loop);

  BrokerEpoch peer_epoch() const { return other_.epoch; }
  const LatencyWindow& window() const { return window_; }
  // Call every kSampleEvery. `pause`: how late the call is.
  void tick(Duration pause);
  // Begins or continues a probe. False: there is nothing to send now.
  bool probe();

 private:
  void connected() override;
  void ended(Close why) override;
  void send();

  const Identity self_;
  const Identity other_;
  const Endpoint at_;
  Executor& loop_;
  peer::KafkaClient client_;
  LatencyWindow window_;
  bool is_connecting_ = false;
  uint64_t responses_ = 0;
  std::optional<Instant> waiting_since_;
  std::optional<Instant> sent_at_;  // of the request in flight
  std::optional<Duration> took_;    // since the last tick
  Instant retry_at_;
  Backoff refusals_{kSampleEvery, kMaxRetryRefusal};
};

}  // namespace barnabas::health
