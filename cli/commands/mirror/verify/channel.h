// The two ways to a cluster's brokers: directly, or through a broker that mirrors the cluster.

#pragma once

#include <string>
#include <vector>

#include "client/kafka_admin/broker_pool.h"

namespace barnabas::cli::verify {

using client::error_of;
using client::Result;
using kafka::ErrorCode;

inline constexpr int32_t kAnyBroker = -1;

using Bodies = std::vector<std::string>;  // encoded messages, without headers

class Channel {
 public:
  virtual ~Channel() = default;
  // Returns a response for each request. The first call is for kAnyBroker.
  virtual Result<Bodies> exchange(int32_t broker, int16_t api_key, int16_t version,
                                  const Bodies& requests) = 0;
};

class DirectChannel final : public Channel {
 public:
  explicit DirectChannel(client::BrokerPool& pool) : pool_(pool) {}
  Result<Bodies> exchange(int32_t broker, int16_t api_key, int16_t version,
                          const Bodies& requests) override;

 private:
  client::BrokerPool& pool_;
};

// To the source of `mirror` (kafka/extensions/source_relay.h). `pool` is of this cluster.
class RelayChannel final : public Channel {
 public:
  RelayChannel(client::BrokerPool& pool, std::string mirror)
      : pool_(pool), mirror_(std::move(mirror)) {}
  Result<Bodies> exchange(int32_t broker, int16_t api_key, int16_t version,
                          const Bodies& requests) override;

 private:
  Result<Bodies> relay(const std::string& call);

  client::BrokerPool& pool_;
  const std::string mirror_;
  int32_t through_ = kAnyBroker;  // always the same one, which keeps its connections to the source
};

}  // namespace barnabas::cli::verify
