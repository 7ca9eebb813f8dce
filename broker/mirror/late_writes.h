// Watches the source of the promoted partitions that this broker leads, for as long as their mirror
// exists. core/late_check.h has the steps of a round. A source that cannot be reached is no
// problem: it may have been retired.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/mirror/context.h"
#include "broker/mirror/core/late_check.h"
#include "broker/mirror/rounds.h"

namespace barnabas::mirror {

class LateWrites {
 public:
  // Named limits: of one round's fetch from a broker of the source, of the round's reads of local
  // logs, and of the problems in a report.
  static constexpr size_t kMaxFetchedPartitions = 64;
  static constexpr int32_t kMaxFetchBytes = 4 << 20;
  static constexpr int32_t kMaxReadBytes = 512 << 10;  // of one partition at a time
  static constexpr size_t kMaxLocalBytes = size_t{32} << 20;
  static constexpr int kMaxReportedProblems = 20;
  static constexpr Duration kPauseWithoutSource = std::chrono::seconds(15);

  struct Summary {
    proto::MirrorReport::LateWrites report{};
    std::string late{};  // in words, for the conditions
    std::string collision{};
  };

  explicit LateWrites(Context& context) : context_(context) {}

  // The committed state of this partition may have changed.
  void update(const metadata::Image& image, const metadata::TopicPartition& id);
  // Forgets the partitions that this broker no longer leads.
  void drop_others(const metadata::Image& image);
  // Before the context's source is replaced.
  void drop_source();
  // Begins a round if one is due.
  void tick();
  bool is_idle() const { return watched_.empty(); }
  const Summary& summary();

 private:
  using Ids = std::vector<metadata::TopicPartition>;
  using Listed = std::function<void(const std::map<metadata::TopicPartition, Offset>&)>;

  struct Watched {
    std::string name;  // of the topic in the source
    metadata::Mirror state;
    Uuid source_topic;
    std::unique_ptr<LateCheck> check = nullptr;
    LeaderEpoch source_epoch = kNoLeaderEpoch;
    // The numbers of rounds.
    uint64_t checked_in = 0;
    uint64_t fetched_in = 0;
    // Only the source has the partition. The leader of the topic's first partition watches it.
    bool is_gained = false;

    Offset copied_end() const { return is_gained ? Offset{0} : state->copied_end; }
  };

  bool is_watched(const metadata::PartitionImage* state) const;
  void start_over(Watched& watched, Offset copied_end) const;
  Watched* find(const metadata::TopicPartition& id);
  std::optional<LocalLog> local_log(const metadata::TopicPartition& id);

  void watch_gained(const SourceView& view);
  void find_leaders(const SourceView& view);
  void check_ends(const Endpoint& leader, const Ids& ids);
  void check_starts(const Endpoint& leader, const Ids& ids);
  void fetch(const Endpoint& leader, std::vector<std::pair<metadata::TopicPartition, Offset>> asks);
  // `done` gets the offsets of the partitions that are still watched, and had no error.
  void list_offsets(const Endpoint& leader, const Ids& ids, int64_t timestamp, Listed done);
  void call_ended();

  Context& context_;
  std::map<metadata::TopicPartition, Watched> watched_;
  Rounds rounds_;
  Instant not_before_{};
  uint64_t round_ = 0;
  uint64_t finished_round_ = 0;
  size_t open_calls_ = 0;
  size_t local_bytes_ = 0;  // that this round has read
  std::optional<Summary> summary_;
};

}  // namespace barnabas::mirror
