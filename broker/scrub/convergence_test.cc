// Random histories of two replicas, one of which is often away: trims, compaction, transactions,
// clean and unclean elections, moves, repairs, and power cuts at any write. Whenever the follower
// has caught up, it must equal its leader (S32).

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include <cstdlib>
#include <set>

#include "broker/partition/testing/absent_nodes.h"
#include "broker/scrub/patch.h"
#include "broker/scrub/repair_target.h"
#include "broker/scrub/segment_rewrite.h"
#include "common/sim/missed_bugs.h"
#include "storage/log/segment/segment_walk.h"
#include "tools/sanitizers/seeds.h"

namespace barnabas::scrub {
namespace {

using partition::ActiveProducer;
using partition::Node;

class RepairedNodes : public partition::AbsentNodes {
 protected:
  // Flips a bit in the segment that holds `offset`, and repairs it from `peer`. False: the segment
  // cannot be repaired now, and was left alone.
  bool damage_and_repair(Node& node, Node& peer, Offset offset, uint64_t position) {
    std::optional<storage::SegmentSnapshot> segment;
    const auto look = [&](storage::LogDamage& log) { segment = log.segment_at(offset); };
    RepairTarget(*node.partition).inspect(look);
    if (!segment.has_value() || !segment->closed ||
        segment->file_synced_end < segment->end.offset) {
      return false;
    }
    node.disk.flip_bit(segment->path, position % segment->end.position, 0);
    storage::SegmentWalk walk(node.disk, *segment, storage::SegmentWalk::Source::kDevice);
    while (!walk.done()) CHECK(walk.next().ok());
    if (walk.gaps().empty()) {  // the epoch of a deleted batch
      node.disk.flip_bit(segment->path, position % segment->end.position, 0);
      return false;
    }
    RepairTarget(*node.partition).inspect([&](storage::LogDamage& log) {
      log.set_gaps(segment->base, walk.gaps());
    });
    RepairTarget(*node.partition).inspect(look);
    std::vector<Patch> patches;
    for (const storage::Gap& gap : segment->gaps) {
      Patch& patch = patches.emplace_back(*segment, gap);
      while (!patch.complete()) {
        partition::FetchArgs args;
        args.offset = patch.wanted();
        args.max_bytes = 1 << 20;
        args.any_replica = args.with_emptied = true;
        const absl::Status added = patch.add(peer.partition->fetch(args).records.view());
        CHECK(added.ok()) << added;
      }
    }
    const auto left = write_repaired_copy(node.disk, *segment, patches, [] { return false; });
    RepairTarget(*node.partition)
        .patch(std::ranges::any_of(patches, &Patch::has_transactional_batch),
               [&](storage::LogDamage& log) {
                 return log.replace_segment(*segment, left.value()).status();
               });
    CHECK(node.disk.sync_and_wait({.files = {}, .directories = {"/data/topic-0"}}).ok());
    return true;
  }
};

TEST_F(RepairedNodes, S32_ARepairFromALessCompactedReplicaExposesNoAbortedRecord) {
  configure(compacted_settings(100));
  elect(partition::kSelf);
  put("k", "committed");
  write(a, {7, 0, 0, "aborted"});
  mark(a, marker_of(7, 0, /*commit=*/false));
  put("other", "v");
  ASSERT_TRUE(catch_up());
  // Broker 2 copies the compacted log of broker 1, whose own compaction a crash then undoes.
  follower_leaves();
  const storage::MemoryDisk::Image uncompacted = a.disk.image();
  compact(a);
  ASSERT_TRUE(b.disk.remove_directory("/data/topic-0").ok());
  const auto random = seeded_random(1);
  b.close_objects();
  b.reopen();
  follower_returns();
  for (int i = 0; i < 10; ++i) exchange();
  leader_fails();
  a.disk.restore(uncompacted);
  power_cut(a, *random);
  follower_returns();
  ASSERT_TRUE(catch_up());

  ASSERT_TRUE(damage_and_repair(b, a, Offset{1}, 30));
  EXPECT_EQ(table_of(b)["k"], "committed");
  power_cut(b, *random);
  elect(partition::kOther);
  put("other", "w");
  ASSERT_TRUE(catch_up());
  EXPECT_EQ(table_of(b)["k"], "committed");
  compact(b);
  EXPECT_EQ(table_of(b)["k"], "committed");
}

class ReplicaHistory final : public RepairedNodes {
 public:
  // Returns the first difference between the replicas.
  static std::string play(uint64_t seed) {
    const int log_level = FLAGS_minloglevel;
    if (!VLOG_IS_ON(1)) FLAGS_minloglevel = google::GLOG_FATAL;
    ReplicaHistory history(seed);
    for (int step = 0; step < kSteps && history.wrong_.empty(); ++step) history.step();
    if (history.wrong_.empty()) history.compare();
    if (history.wrong_.empty()) history.check_space();
    FLAGS_minloglevel = log_level;
    return history.wrong_;
  }

 private:
  static constexpr int kSteps = 150;
  static constexpr uint64_t kProducers = 3;

  explicit ReplicaHistory(uint64_t seed)
      : random_(seeded_random(seed)),
        compacted_(random_->chance(60)),
        trims_(!compacted_ || random_->chance(40)),
        unclean_(random_->chance(60)) {
    metadata::TopicSettings settings =
        compacted_settings(120 + static_cast<int64_t>(random_->below(400)));
    settings.compacted = compacted_;
    configure(settings);
    forced = random_->chance(50);
    elect(partition::kSelf);
  }
  void TestBody() override {}

  void expect(bool holds, const std::string& what) {
    if (!holds && wrong_.empty()) wrong_ = what;
  }
  Node& any_node() { return away || random_->chance(60) ? leader() : follower(); }
  bool removed() const { return image.replicas.size() == 1; }

  void step() {
    const uint64_t draw = random_->below(100);
    VLOG(1) << "step " << draw << ": leader " << image.leader << ", away " << away << ", ISR "
            << image.in_sync.size() << ", end " << view_of(leader()).log_end;
    if (draw < 19) return put_any();
    if (draw < 20) return fill_follower_disk();
    if (draw < 22) return age_leader();
    if (draw < 34) return write_any();
    if (draw < 42) return end_transaction(static_cast<int64_t>(random_->below(kProducers)));
    if (draw < 54) return away ? run() : exchange();
    if (draw < 68) return run(), compact(any_node());
    if (draw < 73) return write_checkpoint(any_node());
    if (draw < 79) return trim_any();
    if (draw < 84) return away ? come_back() : follower_leaves();
    if (draw < 89) return change_leader();
    if (draw < 92) return !away ? crash_halfway() : removed() ? add_follower() : remove_follower();
    if (draw < 95) return crash_any();
    if (draw < 98) return compare();
    repair_any();
  }

  // ---- Clients ----
  std::string any_key() { return absl::StrCat("k", random_->below(6)); }
  std::string next_value() { return absl::StrCat("v", ++values_); }
  void put_any() {
    if (random_->chance(20)) return void(leader().produce({.count = 3, .value = next_value()}, 1));
    const std::string key = any_key();
    put(key, random_->chance(25) ? std::nullopt : std::optional(next_value()));
  }
  std::optional<ActiveProducer> known(Node& node, int64_t producer) {
    for (const ActiveProducer& active : node.partition->describe_producers().producers) {
      if (active.id.value() == producer) return active;
    }
    return std::nullopt;
  }
  ActiveProducer resume(int64_t producer) {
    const ActiveProducer fresh{ProducerId{producer}, ProducerEpoch{++producer_epoch_}};
    return known(leader(), producer).value_or(fresh);
  }
  void write_any() {
    const auto producer = static_cast<int64_t>(random_->below(kProducers));
    const ActiveProducer state = resume(producer);
    write(leader(),
          {producer, state.epoch.value(), state.last_sequence + 1, next_value(), any_key()});
    open_.insert(producer);
  }
  void end_transaction(int64_t producer) {
    mark(leader(), marker_of(producer, resume(producer).epoch.value(), random_->chance(50)));
    open_.erase(producer);
  }
  void trim_any() {
    if (!trims_) return;
    run();
    const partition::PartitionView view = view_of(leader());
    const auto span = static_cast<uint64_t>(distance(view.log_start, view.high_watermark) + 1);
    const Offset to = random_->chance(40)
                          ? view.high_watermark
                          : advance(view.log_start, static_cast<int64_t>(random_->below(span)));
    trim(to);
    trimmed_to_ = std::max(trimmed_to_, to);
  }

  // So much time and traffic pass that compaction removes every marker and tombstone that it may.
  void age_leader() {
    if (away && !removed() && random_->chance(50)) remove_follower();
    while (!open_.empty()) end_transaction(*open_.begin());
    for (int pass = 0; pass < 6 && compacted_; ++pass) {
      put("filler", std::string(static_cast<size_t>(a.settings.segment_bytes - 100), 'v'));
      run();
      if (!away) exchange(), exchange();
      compact(leader());
    }
  }

  // ---- Faults ----
  void fill_follower_disk() {
    if (away) return;
    follower().disk_room = 0;
    put(any_key(), next_value());
    const Offset before = view_of(follower()).log_end;
    for (int round = 0; round < 3; ++round) exchange();
    const Offset end = view_of(follower()).log_end;
    expect(end == before || end != view_of(leader()).log_end, "a full follower copied a record");
    follower().disk_room = INT64_MAX;
  }
  void come_back() {
    if (removed()) add_follower();
    follower_returns();
  }
  void change_leader() {
    if (image.in_sync.size() == 2) {
      random_->chance(50) ? elect(follower().id_) : leader_fails();
    } else if (unclean_ && !removed()) {
      leader_fails();
      trimmed_to_ = view_of(leader()).log_start;
    }
    // The coordinator writes the markers that the new leader lacks.
    for (uint64_t id = 0; id < kProducers; ++id) open_.insert(static_cast<int64_t>(id));
    if (random_->chance(50)) open_.clear();
  }
  void cut_power_of(Node& node) {
    power_cut(node, *random_);
    CHECK(node.partition != nullptr) << "the log does not open";
  }
  void crash_any() {
    Node& node = random_->chance(30) ? leader() : follower();
    run();
    cut_power_of(node);
    elect(image.leader);
  }
  void crash_halfway() {
    if (image.in_sync.size() == 2) follower_leaves(), follower_returns();
    follower().disk.power_off_after(1 + random_->below(20));
    for (int i = 0; i < 4; ++i) {
      copy(leader(), follower());
      if (random_->chance(50)) run();
      if (random_->chance(30)) compact(follower());
    }
    cut_power_of(follower());
    elect(image.leader);
  }
  void repair_any() {
    compare();
    const partition::PartitionView view = view_of(leader());
    if (!wrong_.empty() || view.log_start == view.log_end) return;
    const auto span = static_cast<uint64_t>(distance(view.log_start, view.log_end));
    const bool first = random_->chance(50);
    for (int i = 0; i < 8; ++i) {
      const Offset offset = advance(view.log_start, static_cast<int64_t>(random_->below(span)));
      damage_and_repair(first ? a : b, first ? b : a, offset, random_->below(1000));
    }
    compare();
  }

  // ---- Checks ----
  void compare() {
    if (away) come_back();
    for (uint64_t id = 0; id < kProducers; ++id) {
      const auto producer = static_cast<int64_t>(id);
      const std::optional<ActiveProducer> state = known(leader(), producer);
      if (open_.contains(producer) || (state && state->transaction_start != kNoOffset)) {
        end_transaction(producer);
      }
    }
    const bool joined = catch_up();
    const partition::PartitionView own = view_of(follower());
    const partition::PartitionView wanted = view_of(leader());
    expect(joined, absl::StrCat("the follower holds ", own.log_start.value(), " to ",
                                own.log_end.value(), ", the leader ", wanted.log_start.value(),
                                " to ", wanted.log_end.value(), " ", own.trouble, wanted.trouble));
    if (!joined) return;
    expect(wanted.log_start <= trimmed_to_, "the leader deleted records that no trim covers");
    expect(own.last_stable_offset == wanted.last_stable_offset, "the last stable offsets differ");
    expect(table_of(a) == table_of(b), "the last values differ");
    expect(compacted_ || consume(a, own.log_start).records == consume(b, own.log_start).records,
           "the records differ");
    for (uint64_t id = 0; id < kProducers; ++id) compare_producer(static_cast<int64_t>(id));
  }
  // Compaction leaves no run of small segments, and a trim to the end leaves no bytes.
  void check_space() {
    if (compacted_) {
      for (int pass = 0; pass < 3; ++pass) age_leader();
      const auto segment_bytes = static_cast<uint64_t>(a.settings.segment_bytes);
      expect(segments_of(leader()) <= 6 + 2 * view_of(leader()).size_bytes / segment_bytes,
             absl::StrCat(segments_of(leader()), " segments hold ", view_of(leader()).size_bytes,
                          " bytes"));
    }
    if (!trims_) return;
    compare();
    trim(kNoOffset);
    catch_up();
    // A segment goes once the name of its successor is durable.
    for (int round = 0; round < 3; ++round) {
      run();
      for (Node* node : {&a, &b}) node->partition->tick();
    }
    for (Node* node : {&leader(), &follower()}) {
      const partition::PartitionView view = view_of(*node);
      expect(view.size_bytes == 0,
             absl::StrCat("after a trim to the end, broker ", node->id_.value(), " holds ",
                          view.size_bytes, " bytes from ", view.log_start.value(), " to ",
                          view.log_end.value()));
    }
  }
  // A replica that copies a log cannot learn of batches that were deleted before.
  void compare_producer(int64_t producer) {
    const std::optional<ActiveProducer> one = known(a, producer);
    const std::optional<ActiveProducer> other = known(b, producer);
    if (!one || !other || one->last_sequence < 0 || other->last_sequence < 0) return;
    expect(one->epoch == other->epoch && one->last_sequence == other->last_sequence,
           absl::StrCat("the sequences of producer ", producer, " differ"));
  }

  const std::unique_ptr<Random> random_;
  const bool compacted_;
  const bool trims_;
  const bool unclean_;
  std::set<int64_t> open_;  // as their coordinator sees it
  int16_t producer_epoch_ = 0;
  int values_ = 0;
  Offset trimmed_to_{0};
  std::string wrong_;
};

// BARNABAS_SEEDS=FIRST-LAST searches further, and GLOG_v=1 shows the steps.
TEST(ReplicaHistories, S32_AFollowerThatHasCaughtUpEqualsItsLeader) {
  std::pair<uint64_t, uint64_t> seeds{1, seeds_in_this_build(150)};
  if (const char* const range = std::getenv("BARNABAS_SEEDS")) {
    const std::pair<std::string, std::string> ends = absl::StrSplit(range, '-');
    ASSERT_TRUE(absl::SimpleAtoi(ends.first, &seeds.first) &&
                absl::SimpleAtoi(ends.second, &seeds.second));
  }
  for (uint64_t seed = seeds.first; seed <= seeds.second; ++seed) {
    EXPECT_EQ(ReplicaHistory::play(seed), "") << "seed " << seed;
  }
}

TEST(ReplicaHistories, CatchInjectedBugs) {
  const auto bugs = {
      "partition: a follower never goes below its log start",
      "partition: a follower continues a log that cannot be compared",
      "partition: only epochs are compared after an unclean election",
      "partition: compaction removes a tombstone that a replica needs",
      "partition: a leader keeps what its ISR has deleted",
      "partition: a replica that is added again keeps its log",
      "partition: a follower ignores the free-space floor",
      "partition: a trim keeps the active segment",
      "storage: compaction merges no segments",
      "transactions: a transaction stays open after its batches are deleted",
  };
  EXPECT_EQ(missed_bugs(ReplicaHistory::play, 500, bugs), "");
}

}  // namespace
}  // namespace barnabas::scrub
