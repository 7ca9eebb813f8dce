// Copies the records of the partitions that this broker leads for one mirror: finds their leaders
// in the source, runs a fetcher for each of those, and carries out what each PartitionCopy decides.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/mirror/context.h"
#include "broker/mirror/replica/mirror_target.h"
#include "broker/mirror/source/fetcher.h"
#include "common/backoff.h"
#include "common/timer.h"

namespace barnabas::mirror {

// Over the partitions that this broker leads.
struct CopyTotals {
  int64_t copying = 0;
  int64_t stopped = 0;
  int64_t lag_records = 0;
  int64_t lag_ms = 0;
  int64_t bytes = 0;
  int64_t late_records = 0;  // in the source of the promoted ones
  std::string first_stop{};
  std::string first_problem{};
};

class Copier final : private Fetcher::Sink {
 public:
  // A broker with old metadata may not know a topic yet, so it must stay missing for this long.
  static constexpr Duration kGoneAfter = std::chrono::seconds(5);
  static constexpr int kMaxReportedPartitions = 5000;

  explicit Copier(Context& context) : context_(context) {}

  // The committed state of these partitions may have changed.
  void update(const std::vector<metadata::TopicPartition>& ids);
  void update_all();
  // Before the context's source is replaced.
  void drop_source();
  void promotion_begins();
  // Looks up the source's leaders soon.
  void find_leaders();
  // About once a second.
  CopyTotals tick(proto::MirrorReport& report);

 private:
  struct Copied {
    Fetcher::Target target;
    LeaderEpoch leader_epoch;
    PartitionCopy copy = {};
    bool is_active = false;  // neither stopped nor promoted
    int32_t broker = -1;     // of the source; it has a fetcher that this is assigned to
    std::optional<Instant> missing_since = {};
    std::string unrouted = {};  // why `broker` is -1
  };
  // A partition whose replica leads in the epoch of its copy.
  struct Led {
    Copied& copied;
    MirrorTarget replica;
    CopyPosition position;
  };

  std::optional<Ask> ask(const metadata::TopicPartition& id) override;
  bool fetched(const metadata::TopicPartition& id, const Ask& asked, const Fetched& data) override;
  void round_ended(bool failed) override;

  std::optional<Led> led(const metadata::TopicPartition& id);
  PartitionCopy::Now now() const { return {context_.loop.now(), context_.loop.clock().wall()}; }
  void update(const metadata::Image& image, const metadata::TopicPartition& id);
  void unroute(Copied& copied);
  void describe_source();
  void route(const SourceView& view);
  bool route(Copied& copied, const SourceView& view);
  // Asks for the log starts, or the log ends, of these partitions in the source.
  void list_offsets(const std::set<metadata::TopicPartition>& ids, bool starts);
  void describe_compaction(const std::set<metadata::TopicPartition>& ids);
  void note_proposal(Led& at);
  void send_proposals();
  void report(const Led& at, CopyTotals& totals, proto::MirrorReport::Partition* row) const;

  Context& context_;
  std::map<metadata::TopicPartition, Copied> copies_;
  Pace pace_;
  std::map<int32_t, std::unique_ptr<Fetcher>> fetchers_;  // by the source's broker id
  proto::ChangeMirror proposals_;
  std::set<metadata::TopicPartition> need_start_, need_settings_;
  std::set<int32_t> listing_ends_;  // brokers with an open request for log ends
  metadata::TopicPartition reported_last_{};
  int64_t bytes_ = 0;
  uint64_t promotions_ = 0;

  bool is_describing_ = false;
  bool wants_leaders_ = false;
  Instant described_at_{};
  std::optional<Backoff> describe_backoff_;  // nullopt: the next request does not wait
  Timer describe_timer_{context_.loop};
};

}  // namespace barnabas::mirror
