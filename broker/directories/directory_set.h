// The replicas of all of a broker's log directories. Each directory applies the image itself. This
// class asks the controller to place the replicas that no online directory holds, and runs the
// moves.
//
// Runs on the metadata loop, except where Partitions and LogDirs say otherwise.

#pragma once

#include "broker/directories/move_queue.h"

namespace barnabas::directories {

class DirectorySet final : public partition::Partitions, public partition::LogDirs {
 public:
  struct Settings {  // from the broker's file
    std::string cordoned;
    metadata::ConfigMap defaults;
  };

  // `directories` outlives this object, and at least one is online.
  DirectorySet(MoveContext context, Directories& directories, Settings settings,
               Conditions& conditions);

  // ---- Partitions ----
  void apply(const metadata::Image& image, const metadata::Delta& delta, BrokerEpoch own_epoch,
             bool registered) override;
  void when_settled(Task then) override;
  std::shared_ptr<partition::Partition> find(const TopicPartition& id) const override;
  std::vector<std::shared_ptr<partition::Partition>> all() const override;
  replication::RateLimit* leader_throttle() override { return any_.leader_throttle(); }
  partition::SizeReporter* size_reporter() override { return any_.size_reporter(); }
  bool lacks_replicas() const override;
  void tick() override;
  void stop_compaction() override;

  // ---- LogDirs ----
  std::vector<partition::LogDirView> describe() const override;
  std::optional<size_t> index_of(std::string_view path) const override;
  kafka::ErrorCode move(const TopicPartition& id, size_t to) override;
  const partition::DiskState* full_disk_of(const TopicPartition& id) const override;

  void take_offline(Directory& directory);
  void stop_moves() { moves_.stop(); }
  void add_to(proto::Heartbeat& heartbeat) const;
  // Clients wait for the controller to act on add_to().
  bool is_urgent() const;

 private:
  bool has_several() const {
    return directories_.size() > 1 || directories_[0].log->is_one_of_several();
  }
  bool is_cordoned() const;
  void read_settings(const metadata::Image& image);
  void find_unplaced(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void update_proposers();
  void pass_on_settle_waiters();

  MoveContext context_;
  Directories& directories_;
  std::vector<std::string> paths_;  // normalized
  const Settings settings_;
  Conditions& conditions_;
  partition::Partitions& any_;  // for the parts that all directories share
  MoveQueue moves_{context_, directories_, conditions_};
  std::map<TopicPartition, LogIndex> unplaced_;  // new replicas, and since when
  std::set<TopicPartition> offline_;
  std::deque<std::pair<LogIndex, Task>> settle_waiters_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::directories
