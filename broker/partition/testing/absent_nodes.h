// TransactionalNodes with a small controller and with checkpoints, for tests in which one replica
// is away. Min ISR is 1.

#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "broker/partition/testing/transactional_nodes.h"

namespace barnabas::partition {

class AbsentNodes : public TransactionalNodes {
 protected:
  // One replica's entries in the checkpoint files.
  struct Checkpoint final : RecoveryPoints, LogStarts {
    absl::Status lower(const std::string&, PartitionIndex, Offset to) override {
      written.recovery_point = std::min(written.recovery_point, to);
      written.local_start = std::min(written.local_start, to);
      return absl::OkStatus();
    }
    void wanted(const metadata::TopicPartition&) override {}
    CheckpointView written{true, Offset{0}, Lineage{0}, Offset{0}, Offset{0}};
  };

  AbsentNodes() {
    for (Node* node : {&a, &b}) {
      node->recovery_points = &checkpoint_of(*node);
      node->log_starts = &checkpoint_of(*node);
      node->close_objects();
      node->reopen();
      // A log syncs its own directory's name, but not that of "/data".
      EXPECT_TRUE(node->disk.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    }
  }
  ~AbsentNodes() override {
    for (Node* node : {&a, &b}) node->close_objects();
  }

  Node& leader() { return image.leader == kSelf ? a : b; }
  Node& follower() { return image.leader == kSelf ? b : a; }
  Checkpoint& checkpoint_of(const Node& node) { return checkpoints_[node.id_]; }
  static PartitionView view_of(const Node& node) { return node.partition->view(); }

  // ---- The controller. An absent follower receives no metadata. ----
  void publish() {
    image.partition_epoch = image.partition_epoch.next();
    leader().commit(image);
    if (!away) follower().commit(image);
  }
  void elect(BrokerId id) {
    image.leader = id;
    image.leader_epoch = image.leader_epoch.next();
    leader().proposer.proposals.clear();
    publish();
  }
  void follower_leaves() {
    away = true;
    image.in_sync = {image.leader};
    // A new epoch, so that the leader forgets the follower's progress as it does at a registration.
    elect(image.leader);
  }
  void follower_returns() {
    away = false;
    elect(image.leader);
  }
  // The follower takes over, and the leader is away. Unclean if the follower is not in the ISR.
  void leader_fails() {
    const BrokerId heir = follower().id_;
    if (!image.is_in_sync(heir)) {
      image.lineage = image.lineage.next();
      if (forced) image.uncompared_epoch = image.leader_epoch.next();
    }
    away = true;
    image.in_sync = {heir};
    image.replicas = {kSelf, kOther};
    image.adding.clear();
    elect(heir);
  }
  void remove_follower() {
    image.replicas = {image.leader};
    image.adding.clear();
    elect(image.leader);
  }
  void add_follower() {
    image.replicas = {image.leader, follower().id_};
    image.adding = {follower().id_};
    publish();
  }

  // ---- The brokers ----
  void write_checkpoint(Node& node) { checkpoint_of(node).written = node.partition->checkpoint(); }
  void move_start(Node& node) {
    const std::optional<Offset> due = node.partition->start_due();
    if (!due.has_value()) return;
    checkpoint_of(node).written.local_start = *due;
    node.partition->move_log_start(*due);
  }
  void trim(Offset to) {
    run();
    leader().partition->delete_records(to, Instant::max() - std::chrono::hours(1), leader().loop,
                                       [](const DeleteRecordsResult&) {});
    move_start(leader());
    run();
    leader().partition->tick();
  }
  void power_cut(Node& node, Random& random) {
    node.disk.crash(random);
    node.partition->abandon();
    run();
    node.close_objects();
    const CheckpointView& written = checkpoint_of(node).written;
    node.hints.recovery_point = written.recovery_point;
    node.hints.local_start = written.local_start;
    node.lineage = written.lineage;
    node.reopen(/*clean=*/false, written.high_watermark);
    if (node.partition != nullptr) node.partition->set_recovery_point(written.recovery_point);
  }
  // One round of replication, after which the controller grants a proposal to grow the ISR.
  void exchange() {
    copy(leader(), follower());
    run(std::chrono::milliseconds(1));
    for (Node* node : {&a, &b}) move_start(*node);
    report(leader(), follower());
    for (const InSyncProposal& proposal : std::exchange(leader().proposer.proposals, {})) {
      if (proposal.leader_epoch != image.leader_epoch || proposal.in_sync.size() < 2) continue;
      image.in_sync = image.replicas;
      image.adding.clear();
      publish();
    }
  }
  // False: the follower does not reach the ISR with the leader's offsets.
  bool catch_up() {
    for (int round = 0; round < 500; ++round) {
      exchange();
      const PartitionView own = view_of(follower());
      const PartitionView wanted = view_of(leader());
      if (image.in_sync.size() == 2 && own.log_start == wanted.log_start &&
          own.log_end == wanted.log_end && own.high_watermark == wanted.log_end &&
          follower().partition->fetch_position(image.leader).value_or(FetchPosition{}).agreed) {
        return true;
      }
    }
    return false;
  }

  // A batch without a producer. No value: a tombstone.
  void put(const std::string& key, std::optional<std::string> value) {
    kafka::BatchBuilder builder;
    builder.append(leader().loop.clock().wall().time_since_epoch().count(), key, value);
    const Buffer batch = Buffer::own(builder.finish());
    EXPECT_EQ(leader().produce_bytes(batch, /*acks=*/1, std::chrono::seconds(1))->error,
              kafka::ErrorCode::kNone);
  }
  static metadata::TopicSettings compacted_settings(int64_t segment_bytes) {
    metadata::TopicSettings settings;
    settings.segment_bytes = segment_bytes;
    settings.compacted = true;
    settings.retention_ms = -1;
    settings.min_cleanable_dirty_ratio = 0;
    settings.delete_retention_ms = 0;
    settings.file_delete_delay_ms = 0;
    return settings;
  }
  // The last committed value of each key that has one.
  static std::map<std::string, std::string> table_of(Node& node) {
    const Offset start = view_of(node).log_start;
    std::map<std::string, std::string> table;
    for (const auto& [offset, record] : consume(node, start).records) {
      if (offset >= start.value()) table[record.first] = record.second;
    }
    std::erase_if(table, [](const auto& entry) { return entry.second.empty(); });
    return table;
  }

  static size_t segments_of(Node& node) {
    return std::ranges::count_if(node.disk.list("/data/topic-0").value(),
                                 [](const std::string& name) { return name.ends_with(".log"); });
  }

  bool away = false;    // the follower is absent
  bool forced = false;  // unclean elections end a wait for a comparison of logs (S31)

 private:
  std::map<BrokerId, Checkpoint> checkpoints_;
};

}  // namespace barnabas::partition
