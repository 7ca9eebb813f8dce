// A GroupWorld with topics, for tests of the consumer protocol. The group is "g".

#pragma once

#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/state/record_codec.h"
#include "broker/group/testing/fake_catalog.h"
#include "broker/group/testing/group_world.h"
#include "kafka/messages/data.h"

namespace barnabas::group {

class ConsumerWorld : public GroupWorld {
 public:
  explicit ConsumerWorld(Options options = {}, uint64_t seed = 1)
      : ConsumerWorld(std::make_shared<FakeCatalog>(), std::move(options), seed) {}

  FakeCatalog& catalog;

  // A first heartbeat, with a rebalance timeout of 60 s.
  static ConsumerHeartbeatCommand joining(std::string member, std::vector<std::string> topics) {
    ConsumerHeartbeatCommand command = staying(std::move(member), kJoinEpoch);
    command.rebalance_timeout_ms = 60'000;
    command.topics = std::move(topics);
    command.owned.emplace();
    return command;
  }
  static ConsumerHeartbeatCommand staying(std::string member, int32_t epoch,
                                          std::optional<PartitionSet> owned = std::nullopt) {
    ConsumerHeartbeatCommand command;
    command.group = "g";
    command.member_id = std::move(member);
    command.member_epoch = epoch;
    command.owned = std::move(owned);
    return command;
  }
  ConsumerHeartbeatAnswer call(ConsumerHeartbeatCommand command) {
    return get<ConsumerHeartbeatAnswer>(send(std::move(command)));
  }
  DescribeConsumersAnswer describe_consumers() {
    return get<DescribeConsumersAnswer>(send(DescribeConsumersCommand{"g"}));
  }

  // The metadata of a classic member.
  std::string embedded_subscription(const std::vector<std::string>& topics,
                                    const PartitionSet& owned) const {
    kafka::ConsumerProtocolSubscription message;
    message.topics.assign(topics.begin(), topics.end());
    std::set<std::string> names;
    for (const PartitionId& id : owned) {
      const std::optional<TopicInfo> topic = catalog.topic(id.topic);
      if (!topic.has_value()) continue;
      const auto [name, is_new] = names.insert(topic->name);
      if (is_new) message.owned_partitions.emplace_back().topic = *name;
      message.owned_partitions.back().partitions.push_back(id.index);
    }
    return encode_value(message, 1);
  }

  // The lines of stored_state() that belong to groups of the consumer protocol.
  std::string stored_consumers() const {
    std::istringstream all(stored_state());
    std::string lines;
    for (std::string line; std::getline(all, line);) {
      if (line.starts_with("consumer ")) lines += line + "\n";
    }
    return lines;
  }

 private:
  static Options with(Options options, std::shared_ptr<Catalog> fake) {
    options.catalog = std::move(fake);
    return options;
  }
  ConsumerWorld(const std::shared_ptr<FakeCatalog>& fake, Options options, uint64_t seed)
      : GroupWorld(with(std::move(options), fake), seed), catalog(*fake) {}
};

}  // namespace barnabas::group
