// Random histories of one partition with transactions, against a list of what was appended. They
// include leader changes, truncation, power cuts, a lagging replica, DeleteRecords and compaction.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "broker/partition/testing/transactional_nodes.h"
#include "common/sim/missed_bugs.h"
#include "common/sim/probes.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;

class TransactionHistory final : public TransactionalNodes {
 public:
  // Returns the first difference from the model.
  static std::string play(uint64_t seed) {
    const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_ERROR);
    TransactionHistory history(seed);
    for (int step = 0; step < kSteps && history.wrong_.empty(); ++step) history.step();
    if (history.wrong_.empty()) history.finish();
    FLAGS_minloglevel = log_level;
    return history.wrong_;
  }

 private:
  static constexpr int kSteps = 250;
  static constexpr int64_t kProducers = 3;

  enum class Kind { kPlain, kData, kCommit, kAbort };
  struct Entry {  // one offset
    Kind kind;
    int64_t producer;
    std::string key;
  };

  explicit TransactionHistory(uint64_t seed)
      : random_(seeded_random(seed)), compacted_(seed % 3 != 0), deletes_(seed % 2 == 0) {
    metadata::TopicSettings settings;
    settings.segment_bytes = 300 + static_cast<int64_t>(random_->below(500));
    settings.compacted = compacted_;
    settings.min_cleanable_dirty_ratio = 0;
    settings.delete_retention_ms = 0;
    configure(settings);
    lead(kSelf);
  }
  void TestBody() override {}

  Node& leader() { return image.leader == kSelf ? a : b; }
  Node& follower() { return image.leader == kSelf ? b : a; }
  void expect(bool holds, const std::string& what) {
    if (!holds && wrong_.empty()) wrong_ = what;
  }

  void step() {
    const uint64_t draw = random_->below(100);
    const bool lagging = image.in_sync.size() == 1;
    if (draw < 40) return append_data(static_cast<int64_t>(random_->below(kProducers + 1)));
    if (draw < 58) return append_marker(static_cast<int64_t>(random_->below(kProducers)));
    if (draw < 70) return lagging ? run() : exchange();
    if (draw < 82) return compact(random_->chance(70) ? leader() : follower());
    if (draw < 86) return change_leader(lagging);
    if (draw < 88) return lagging ? rejoin() : shrink();
    if (draw < 89 && deletes_) return delete_records();
    check(leader());
    if (!lagging) check(follower());
  }

  ActiveProducer known(int64_t producer) {
    for (const ActiveProducer& active : leader().partition->describe_producers().producers) {
      if (active.id.value() == producer) return active;
    }
    // The other replica may remember it, and must not take its new batches for duplicates.
    return {ProducerId{producer}, ProducerEpoch{next_epoch_ += 100}};
  }
  void append_data(int64_t producer) {
    if (producer == kProducers) {
      model_.push_back({Kind::kPlain, -1, "k"});
      return expect(leader().produce({}, 1)->error == ErrorCode::kNone, "a plain batch failed");
    }
    const ActiveProducer state = known(producer);
    const std::string key = absl::StrCat("k", random_->below(6));
    model_.push_back({Kind::kData, producer, key});
    const ErrorCode error =
        write(leader(), {producer, state.epoch.value(), state.last_sequence + 1, "v", key});
    expect(error == ErrorCode::kNone, absl::StrCat("a batch got error ", static_cast<int>(error)));
  }
  void append_marker(int64_t producer) {
    const bool commit = random_->chance(50);
    const auto epoch = static_cast<int16_t>(known(producer).epoch.value() + producer % 2);
    model_.push_back({commit ? Kind::kCommit : Kind::kAbort, producer, ""});
    expect(mark(leader(), marker_of(producer, epoch, commit)) == ErrorCode::kNone,
           "a marker failed");
  }

  void exchange() {
    for (int i = 0; i < 2; ++i) copy(leader(), follower());
    run(std::chrono::milliseconds(1));
    report(leader(), follower());
  }
  void catch_up() {
    for (int i = 0; i < 1000; ++i) {
      exchange();
      const PartitionView view = follower().partition->view();
      if (view.high_watermark.value() == std::ssize(model_) && view.log_end == view.high_watermark)
        return;
    }
    const PartitionView view = follower().partition->view();
    expect(false, absl::StrCat("the follower ends at ", view.log_end.value(), " of ", model_.size(),
                               ", high watermark ", view.high_watermark.value(), " ", view.trouble,
                               leader().partition->view().trouble));
  }
  void shrink() {
    image.in_sync = {image.leader};
    commit();
  }
  void rejoin() {
    catch_up();
    image.in_sync = {kSelf, kOther};
    commit();
  }
  // A power cut may lose the uncommitted tail, or bring back one that was truncated.
  void read_tail() {
    model_.resize(static_cast<size_t>(committed_.value()));
    const Offset end = leader().partition->view().log_end;
    for (Offset at = committed_; at < end; at = at.next()) {
      const Buffer bytes = leader().partition->read_log(at, 1, end).value();
      const kafka::BatchView batch = kafka::BatchView::parse(bytes.view()).value();
      Kind kind = batch.transactional() ? Kind::kData : Kind::kPlain;
      if (const auto marker = kafka::read_marker(batch)) {
        kind = marker->commit ? Kind::kCommit : Kind::kAbort;
      }
      const auto record = kafka::RecordReader(batch, batch.payload()).next();
      model_.push_back({kind, batch.producer_id().value(), std::string(*record->key)});
    }
  }
  void change_leader(bool lagging) {
    committed_ = std::max(committed_, leader().partition->view().high_watermark);
    if (random_->chance(70)) {
      Node& node = random_->chance(50) ? a : b;
      restart(node, /*clean=*/random_->chance(25), *random_);
    }
    lead(lagging || random_->chance(50) ? image.leader : follower().id_);
    read_tail();
    // The follower may have a tail that the model has just lost.
    for (int i = 0; i < 3; ++i) copy(leader(), follower());
  }
  void delete_records() {
    const PartitionView view = leader().partition->view();
    const auto to = static_cast<int64_t>(
        random_->below(static_cast<uint64_t>(view.high_watermark.value()) + 1));
    leader().partition->delete_records(Offset{to}, Instant::max() - std::chrono::hours(1),
                                       leader().loop, [](const DeleteRecordsResult&) {});
  }

  // The offset of the marker that ends the transaction of the batch at `offset`, or the log end.
  size_t marker_after(size_t offset) const {
    const int64_t producer = model_[offset].producer;
    while (offset < model_.size() &&
           (model_[offset].producer != producer || model_[offset].kind == Kind::kData)) {
      ++offset;
    }
    return offset;
  }

  void check(Node& node) {
    const PartitionView view = node.partition->view();
    expect(view.trouble.empty(), view.trouble);
    const auto start = static_cast<size_t>(view.log_start.value());
    const auto stable = static_cast<size_t>(view.last_stable_offset.value());
    const auto committed = static_cast<size_t>(view.high_watermark.value());
    if (committed <= start) return;
    const size_t from = start + (random_->chance(50) ? 0 : random_->below(committed - start));
    const Consumed got =
        consume(node, Offset{static_cast<int64_t>(from)}, 1 + random_->below(1000));
    if (got.error == ErrorCode::kNotLeaderOrFollower) return;  // it has not agreed yet
    expect(got.error == ErrorCode::kNone, "a fetch failed");
    std::set<std::string> later_keys;
    size_t found = 0;
    for (size_t offset = model_.size(); offset-- > from;) {
      const Entry& entry = model_[offset];
      if (entry.kind != Kind::kPlain && entry.kind != Kind::kData) continue;
      const size_t marker = entry.kind == Kind::kPlain ? offset : marker_after(offset);
      const std::string where = absl::StrCat("offset ", offset, " on broker ", node.id_.value());
      expect(marker < model_.size() || offset >= stable, "an open transaction is stable: " + where);
      const bool valid = marker < model_.size() && model_[marker].kind != Kind::kAbort;
      const bool read = got.records.contains(static_cast<int64_t>(offset));
      found += read;
      expect(!read || (valid && offset < stable), "read what is not committed: " + where);
      const bool replaced = valid && !later_keys.insert(entry.key).second && compacted_;
      expect(read || !valid || offset >= stable || replaced,
             "a committed record is gone: " + where);
    }
    expect(found == got.records.size(), "read a record that was never written");
  }

  void finish() {
    for (int64_t producer = 0; producer < kProducers; ++producer) {
      if (known(producer).transaction_start != kNoOffset) append_marker(producer);
    }
    rejoin();
    exchange();
    for (Node* node : {&a, &b}) {
      const PartitionView view = node->partition->view();
      // A transaction whose batches are all deleted may be unknown to the leader only.
      expect(last_stable(*node) == std::ssize(model_) || (node != &leader() && deletes_),
             absl::StrCat("the last stable offset is stuck at ", view.last_stable_offset.value()));
      check(*node);
    }
  }

  const std::unique_ptr<Random> random_;
  const bool compacted_;
  const bool deletes_;
  std::vector<Entry> model_;
  int16_t next_epoch_ = 0;
  Offset committed_{0};
  std::string wrong_;
};

TEST(TransactionHistories, ConsumersReadExactlyWhatIsCommitted) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    ASSERT_EQ(TransactionHistory::play(seed), "") << "seed " << seed;
  }
  EXPECT_GT(reached_branches()["transactions: compaction removed a marker"], 0U);
  EXPECT_GT(reached_branches()["transactions: compaction removed an aborted batch"], 0U);
}

TEST(TransactionHistories, CatchInjectedBugs) {
  const auto bugs = {
      "transactions: a snapshot forgets aborted transactions",
      "transactions: a snapshot forgets open transactions",
      "transactions: compaction passes the last stable offset",
      "transactions: compaction removes a marker that a replica needs",
      "transactions: compaction takes aborted records for committed",
  };
  EXPECT_EQ(missed_bugs(TransactionHistory::play, 200, bugs), "");
}

}  // namespace
}  // namespace barnabas::partition
