// One broker's log directories as data. Moves stay queued until the test finishes them.

#pragma once

#include <functional>

#include "client/kafka_admin/disk_port.h"

namespace barnabas::client {

class FakeDisks final : public DiskPort {
 public:
  Result<std::vector<int32_t>> running_brokers() override { return std::vector{state.broker}; }
  Result<BrokerDisks> describe(int32_t /*broker*/) override {
    if (before_describe) before_describe();
    if (problem) return *problem;
    return state;
  }
  Result<std::map<TopicPartition, int>> move(int32_t /*broker*/, const ReplicaPaths& to) override {
    std::map<TopicPartition, int> codes;
    for (const auto& [replica, path] : to) {
      codes[replica] = move_code();
      if (codes[replica] != 0) continue;
      for (LogDirectory& one : state.directories) {
        one.futures.erase(replica);
        if (one.path == path && !one.replicas.contains(replica)) one.futures[replica] = 0;
      }
    }
    return codes;
  }
  std::optional<Problem> configure(int32_t /*broker*/, const std::string& key,
                                   const std::optional<std::string>& value) override {
    settings[key] = value;
    if (key != "cordoned.log.dirs") return std::nullopt;
    for (LogDirectory& one : state.directories) {
      one.cordoned = value.value_or("").find(one.path) != std::string::npos;
    }
    return std::nullopt;
  }

  void finish_moves() {
    for (LogDirectory& to : state.directories) {
      for (const auto& [replica, copied] : to.futures) {
        for (LogDirectory& from : state.directories) {
          to.replicas.insert(from.replicas.extract(replica));
        }
      }
      to.futures.clear();
    }
  }

  BrokerDisks state;
  std::map<std::string, std::optional<std::string>> settings;
  std::function<void()> before_describe;
  std::function<int()> move_code = [] { return 0; };
  std::optional<Problem> problem;
};

}  // namespace barnabas::client
