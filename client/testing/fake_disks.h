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
    TRY(result);
    return state;
  }
  Result<std::map<TopicPartition, ErrorCode>> move(int32_t /*broker*/,
                                                   const ReplicaPaths& to) override {
    std::map<TopicPartition, ErrorCode> codes;
    for (const auto& [replica, path] : to) {
      codes[replica] = move_code();
      if (codes[replica] != ErrorCode::kNone) continue;
      for (LogDirectory& one : state.directories) {
        one.futures.erase(replica);
        if (one.path == path && !one.replicas.contains(replica)) one.futures[replica] = 0;
      }
    }
    return codes;
  }
  Result<void> configure(int32_t /*broker*/, const std::string& key,
                         const std::optional<std::string>& value) override {
    settings[key] = value;
    if (key != "cordoned.log.dirs") return {};
    for (LogDirectory& one : state.directories) {
      one.cordoned = value.value_or("").find(one.path) != std::string::npos;
    }
    return {};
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
  std::function<ErrorCode()> move_code = [] { return ErrorCode::kNone; };
  Result<void> result;
};

}  // namespace barnabas::client
