// One consumer process for random histories of a shard, with any of three protocols.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/group/testing/consumer_world.h"

namespace barnabas::group {

class SimulatedConsumer {
 public:
  enum class Kind { kConsumer, kEager, kCooperative };
  // Its session and rebalance timeouts.
  static constexpr std::chrono::seconds kTimeout{10};

  SimulatedConsumer(ConsumerWorld& world, Kind kind, std::string name,
                    std::optional<std::string> instance, std::vector<std::string> topics);

  // Handles the response that has arrived, or else sends the next request.
  void step();
  // As after a request timeout.
  void lose_response();
  void subscribe(std::vector<std::string> topics);
  void leave();

  Kind kind() const { return kind_; }
  const std::string& member_id() const { return member_id_; }
  int32_t epoch() const { return epoch_; }
  const std::vector<std::string>& topics() const { return topics_; }
  const PartitionSet& owned() const { return owned_; }
  // No coordinator can remove the member before this time.
  Instant lease() const { return lease_; }
  // Empty unless it got an error that a correct client must not get.
  const std::string& trouble() const { return trouble_; }

 private:
  enum class Next { kJoin, kSync, kHeartbeat };

  void send_consumer_heartbeat();
  void send_classic();
  void handle(const ConsumerHeartbeatAnswer& answer);
  void handle(const JoinAnswer& answer);
  void handle(const SyncAnswer& answer);
  void handle_classic_error(kafka::ErrorCode error);
  void assign(const std::vector<JoinedMember>& members);
  void adopt_assignment();

  ConsumerWorld& world_;
  const Kind kind_;
  const std::optional<std::string> instance_;
  std::vector<std::string> topics_;
  std::string member_id_;
  int32_t epoch_ = 0;
  PartitionSet owned_;
  PartitionSet assigned_;  // becomes `owned_` one step later
  std::optional<Token> open_;
  Instant sent_at_{};
  Instant lease_{};
  std::string trouble_;
  // The consumer protocol.
  bool send_all_ = true;
  bool send_owned_ = false;
  // The classic protocol.
  Next next_ = Next::kJoin;
  bool must_rejoin_ = false;
  std::optional<uint64_t> assigned_for_;  // as the leader: the catalog's version
  std::vector<MemberAssignment> assignments_;
};

}  // namespace barnabas::group
