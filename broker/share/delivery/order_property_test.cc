// Checks share.ordering=key and share.delivery.delay.ms against the durable state. Writes fail,
// scans return late, the settings change, retention and compaction delete, and leaders fail over.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "broker/share/delivery/share_partition.h"
#include "broker/share/delivery/state_writer.h"
#include "common/sim/bug_search.h"

namespace barnabas::share {
namespace {

using std::chrono::milliseconds;

class OrderWorld {
 public:
  explicit OrderWorld(uint64_t seed) : random_(seeded_random(seed)) {
    settings_.record_lock_duration = milliseconds(200);
    settings_.delivery_count_limit = 2 + draw(4);
    settings_.partition_max_record_locks = 5 + draw(60);
    settings_.partition_max_waiting_records = 1 + draw(60);
    settings_.retry = {milliseconds(20 * draw(3)), 2, milliseconds(100), 0.5};
    if (random_->chance(70)) settings_.dead_letter_topic = "dlq";
    settings_.orders_keys = random_->chance(80);
    if (random_->chance(50)) settings_.delivery_delay = milliseconds(1 + draw(500));
    const int keys = 1 + draw(12);
    while (keys_.size() < 150) {
      const int64_t first = std::ssize(keys_);
      const int kind = draw(10);
      const int64_t stamp = kind == 0 ? -1 : kind == 1 ? INT64_MAX : kBeginMs - draw(600);
      log_.push_back({first, first + 1 + draw(10), !random_->chance(10), stamp});
      const bool unreadable = random_->chance(4);
      unreadable_.resize(static_cast<size_t>(log_.back().end), unreadable);
      while (std::ssize(keys_) < log_.back().end) {
        keys_.push_back(random_->chance(10) ? kNoKey : static_cast<KeyHash>(2 + draw(keys)));
      }
    }
    fail_over();
  }

  // Returns the first violation.
  std::string run() {
    for (int step = 0; step < 500 && problem_.empty(); ++step) {
      const int choice = draw(100);
      const MemberId member = 1 + random_->below(3);
      if (choice < 35) {
        fetch(member);
      } else if (choice < 55) {
        acknowledge(member, /*accept_all=*/false);
      } else if (choice < 57) {
        partition_->release(member, random_->chance(50), now_);
      } else if (choice < 65) {
        wait(milliseconds(draw(80)));
      } else if (choice < 67) {
        compact();
      } else if (choice < 69) {
        check_log();
      } else if (choice < 90) {
        write(/*succeeds=*/random_->chance(80));
      } else if (choice < 95) {
        partition_->retire(partition_->dead_letters(0, 10));
      } else if (choice < 96) {
        log_start_ = std::min(log_start_ + draw(8), log_.back().end);
      } else if (choice < 98) {
        settings_.orders_keys = random_->chance(70);
        if (random_->chance(60)) settings_.delivery_delay = milliseconds(draw(4) * draw(600));
        partition_->configure(settings_);
      } else {
        fail_over();
      }
    }
    for (int round = 0; round < 3000 && store_.start() < log_.back().end; ++round) {
      fetch(1);
      acknowledge(1, /*accept_all=*/true);
      wait(milliseconds(50));
      write(/*succeeds=*/true);
      partition_->retire(partition_->dead_letters(0, 10));
    }
    expect(store_.start() == log_.back().end, "stuck", store_.start());
    return problem_;
  }

 private:
  static constexpr int64_t kBeginMs = 1'700'000'000'000;

  int draw(int below) { return static_cast<int>(random_->below(static_cast<uint64_t>(below))); }
  void expect(bool condition, const char* what, int64_t offset) {
    if (!condition && problem_.empty()) problem_ = what + (" at " + std::to_string(offset));
  }
  auto batch_at(int64_t offset) const {
    return std::ranges::upper_bound(log_, offset, {}, &LogBatch::end);
  }
  KeyHash key_at(int64_t offset) const { return keys_[static_cast<size_t>(offset)]; }

  std::span<const LogBatch> read(int64_t from) {
    if (from < log_start_) {
      partition_->log_start_moved(log_start_);
      return {};
    }
    const auto first = batch_at(from);
    return {first, first + std::min<ptrdiff_t>(1 + draw(4), log_.cend() - first)};
  }

  KeyScan scan_of(int64_t from, int64_t end) const {
    KeyScan scan{from, end};
    for (int64_t offset = scan.from; offset < scan.end; ++offset) {
      const LogBatch& batch = *batch_at(offset);
      if (!batch.deliverable || removed_.contains(offset)) continue;
      const bool unknown = unreadable_[static_cast<size_t>(offset)];
      if (unknown) scan.end = std::min(scan.end, batch.end);
      scan.records.push_back({offset, unknown ? kUnknownKey : key_at(offset), batch.removed});
    }
    return scan;
  }
  KeyScan rescan_of(int64_t from, std::span<const LogBatch> batches) const {
    return scan_of(from, std::min(batches.back().end, partition_->look_ahead_end()));
  }

  void begin_scan() {
    const auto wanted = scan_.has_value() ? std::nullopt : partition_->next_scan();
    const auto batches = wanted.has_value() ? read(wanted->from) : std::span<const LogBatch>();
    if (batches.empty()) return;
    KeyScan scan = scan_of(wanted->from, partition_->scan_end(wanted->from, batches, now_));
    if (scan.end > scan.from) scan_ = std::move(scan);
  }

  // Removes some records near the start offset. A batch keeps its offsets.
  void compact() {
    const int64_t first = partition_->start() + draw(20);
    const int64_t end = std::min(first + 1 + draw(10), log_.back().end);
    for (int64_t offset = first; offset < end; ++offset) {
      if (unreadable_[static_cast<size_t>(offset)] || random_->chance(40) ||
          !removed_.insert(offset).second) {
        continue;
      }
      LogBatch& batch = log_[static_cast<size_t>(batch_at(offset) - log_.cbegin())];
      if (++batch.removed == batch.end - batch.first) batch.deliverable = false;
    }
  }

  // Afterwards, no removed record of the look-ahead waits for a delivery.
  void check_log() {
    if (scan_.has_value()) partition_->look_ahead(*std::exchange(scan_, std::nullopt));
    partition_->log_start_moved(log_start_);
    const int64_t end = partition_->look_ahead_end();
    for (int64_t from = log_start_; from < end;) {
      const auto batches = read(from);
      const auto again = partition_->check_log(from, batches);
      if (again.has_value()) partition_->look_ahead(rescan_of(*again, batches));
      from = again.value_or(batches.back().end);
    }
    for (int64_t offset = 0; offset < end; ++offset) {
      if (offset >= log_start_ && !removed_.contains(offset)) continue;
      using enum SharePartition::Phase;
      const auto phase = partition_->phase(offset);
      expect(phase != kNew && phase != kAvailable && phase != kWaiting, "a removed record is kept",
             offset);
    }
  }

  void fetch(MemberId member) {
    if (scan_.has_value()) partition_->look_ahead(*std::exchange(scan_, std::nullopt));
    partition_->note_fetch(member, now_.steady);
    Acquisition acquisition{.member = member, .wanted = 1 + draw(30), .exact = random_->chance(50)};
    while (const auto next = partition_->next_read(acquisition)) {
      const auto batches = read(next->from);
      if (batches.empty()) break;
      const auto again = partition_->acquire(acquisition, next->from, batches, now_);
      if (again.has_value() && !scan_.has_value()) scan_ = rescan_of(*again, batches);
    }
    begin_scan();
    for (const AcquiredRange& range : acquisition.ranges) {
      for (int64_t offset = range.first; offset < range.end; ++offset) {
        check_delivery(offset);
        delivered_.insert(offset);
        owners_[offset] = member;
      }
    }
    // One scan, and the records that were deleted while locked, may exceed the limit.
    expect(
        partition_->look_ahead_size() <= settings_.partition_max_waiting_records + 40 + log_start_,
        "the look-ahead is too long", partition_->start());
  }

  void check_delivery(int64_t offset) {
    expect(batch_at(offset)->deliverable, "delivered a marker", offset);
    expect(!settings_.orders_keys || !removed_.contains(offset), "delivered a gap", offset);
    const std::vector<StateBatch> stored = store_.batches();
    const bool is_first = !delivered_.contains(offset);
    for (int64_t earlier = log_start_; earlier <= offset; ++earlier) {
      const LogBatch& batch = *batch_at(earlier);
      if (!batch.deliverable || removed_.contains(earlier)) continue;
      const int64_t stamp =
          batch.timestamp_ms < 0 ? kBeginMs : std::min(batch.timestamp_ms, kBeginMs);
      const bool due =
          now_.wall.time_since_epoch() >= milliseconds(stamp) + settings_.delivery_delay;
      expect(due || !is_first || delivered_.contains(earlier), "delivered early", offset);
      if (!settings_.orders_keys || earlier == offset || key_at(offset) == kNoKey ||
          key_at(earlier) != key_at(offset)) {
        continue;
      }
      const bool complete = std::ranges::any_of(stored, [&](const StateBatch& one) {
        return one.first <= earlier && earlier < one.end &&
               one.progress.stage == Progress::Stage::kComplete;
      });
      expect(earlier < store_.start() || complete, "delivered out of order", offset);
    }
  }

  // The locks of some have expired.
  void acknowledge(MemberId member, bool accept_all) {
    for (auto one = owners_.begin(); one != owners_.end();) {
      if (one->second != member || (!accept_all && random_->chance(30))) {
        ++one;
        continue;
      }
      const auto type = accept_all ? AckType::kAccept : static_cast<AckType>(1 + draw(3));
      const Ack ack{one->first, one->first + 1, type};
      partition_->acknowledge(member, std::span(&ack, 1), now_);
      one = owners_.erase(one);
    }
  }

  void wait(milliseconds time) {
    now_ = {now_.steady + time, now_.wall + time};
    partition_->tick(now_);
  }

  void write(bool succeeds) {
    writer_->add(partition_->take_changes());
    const auto next = writer_->take(partition_->start(), now_.steady);
    if (!next.has_value()) return;
    if (succeeds || random_->chance(50)) store_.merge(next->start, next->batches);
    if (!succeeds) return writer_->failed(next->id, now_.steady);
    partition_->stored(writer_->succeeded(next->id));
  }

  void fail_over() {
    partition_.emplace(store_, settings_, now_, *random_);
    writer_.emplace(now_.steady);
    scan_.reset();
    owners_.clear();
  }

  const std::unique_ptr<Random> random_;
  metadata::ShareGroupSettings settings_;
  std::vector<LogBatch> log_;
  std::vector<KeyHash> keys_;     // by offset
  std::vector<bool> unreadable_;  // by offset
  std::set<int64_t> removed_;     // by compaction
  std::set<int64_t> delivered_;
  int64_t log_start_ = 0;
  Now now_{Instant(std::chrono::seconds(1)), WallTime(milliseconds(kBeginMs))};
  StoredState store_;
  std::optional<SharePartition> partition_;
  std::optional<StateWriter> writer_;
  std::optional<KeyScan> scan_;
  std::map<int64_t, MemberId> owners_;
  std::string problem_;
};

std::string first_order_problem() {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const std::string problem = OrderWorld(seed).run();
    if (!problem.empty()) return "seed " + std::to_string(seed) + ": " + problem;
  }
  return "";
}

TEST(OrderProperty, KeysStayInOrderAndNoRecordIsEarly) { EXPECT_EQ(first_order_problem(), ""); }

TEST(OrderProperty, CatchesAnInjectedBug) {
  EXPECT_NE(
      finding_with_bug("share: a key is freed before its record is stored", first_order_problem),
      "");
}

}  // namespace
}  // namespace barnabas::share
