// Runs SharePartition and StateWriter against a model that keeps one entry per offset. Writes reach
// the store late, twice or never, and leaders fail over.

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "broker/share/delivery/share_partition.h"
#include "broker/share/delivery/state_writer.h"
#include "common/sim/bug_search.h"

namespace barnabas::share {
namespace {

using std::chrono::milliseconds;

class DeliveryWorld {
 public:
  explicit DeliveryWorld(uint64_t seed) : random_(seeded_random(seed)) {
    settings_.record_lock_duration = milliseconds(200);
    settings_.delivery_count_limit = 2 + draw(5);
    settings_.partition_max_record_locks = 5 + draw(60);
    settings_.partition_max_waiting_records = 1 + draw(40);
    settings_.retry = {milliseconds(20 * draw(3)), 2, milliseconds(100), 0.5};
    if (random_->chance(70)) settings_.dead_letter_topic = "dlq";
    for (int64_t first = 0; first < 300; first = log_.back().end) {
      log_.push_back({first, first + 1 + draw(kMaxBatch), !random_->chance(15)});
      records_.resize(static_cast<size_t>(log_.back().end), {.exists = log_.back().deliverable});
    }
    fail_over();
  }

  // Returns the first violation.
  std::string run() {
    for (int step = 0; step < 400 && problem_.empty(); ++step) {
      const int choice = draw(100);
      const MemberId member = 1 + random_->below(3);
      if (choice < 25) {
        fetch(member);
      } else if (choice < 55) {
        acknowledge(member, /*accept_all=*/false);
      } else if (choice < 58) {
        partition_->release(member, random_->chance(50), now_);
        unlock([&](const Record& record) { return record.owner == member; });
      } else if (choice < 68) {
        wait(milliseconds(draw(80)));
      } else if (choice < 90) {
        write(/*reliable=*/false);
      } else if (choice < 98) {
        write_dead_letters();
      } else {
        fail_over();
      }
      check();
    }
    drain();
    return problem_;
  }

 private:
  static constexpr int kMaxBatch = 12;

  struct Record {
    bool exists = true;
    MemberId owner = 0;
    Instant expires{};
    int count = 0;         // at this leader
    int stored_count = 0;  // of a confirmed release
    bool settled = false;  // at this leader: accepted or rejected
    bool confirmed = false;
    bool ever_accepted = false;
    bool may_fail = false;  // it was rejected, or had its last delivery
    bool dead_letter = false;
  };
  struct OpenAck {
    StateWriter::WriteId write;
    int64_t offset;
    int released_count;  // 0: settled
  };

  int draw(int below) { return static_cast<int>(random_->below(static_cast<uint64_t>(below))); }
  Record& at(int64_t offset) { return records_[static_cast<size_t>(offset)]; }
  void expect(bool condition, const char* what, int64_t offset = -1) {
    if (!condition && problem_.empty()) problem_ = what + (" at " + std::to_string(offset));
  }
  void unlock(auto which) {
    for (Record& record : records_) {
      if (record.owner != 0 && which(record)) record.owner = 0;
    }
  }

  void fetch(MemberId member) {
    Acquisition acquisition{.member = member, .wanted = 1 + draw(30), .exact = random_->chance(50)};
    const int64_t wanted = acquisition.wanted;
    while (const auto read = partition_->next_read(acquisition)) {
      const auto first = std::ranges::upper_bound(log_, read->from, {}, &LogBatch::end);
      if (first == log_.end()) break;
      const auto last = first + std::min<ptrdiff_t>(1 + draw(4), log_.end() - first);
      partition_->acquire(acquisition, read->from, std::span(first, last), now_);
    }
    expect(acquisition.count <= wanted + (acquisition.exact ? 0 : kMaxBatch), "too many records");
    int64_t previous_end = 0;
    for (const AcquiredRange& range : acquisition.ranges) {
      expect(range.first >= std::exchange(previous_end, range.end), "ranges out of order");
      for (int64_t offset = range.first; offset < range.end; ++offset) {
        Record& record = at(offset);
        expect(record.exists, "delivered a marker", offset);
        expect(record.owner == 0, "two owners", offset);
        expect(!record.settled && !record.confirmed, "returned after its acknowledgement", offset);
        expect(!record.dead_letter, "returned after its dead letter", offset);
        expect(range.delivery_count > record.stored_count &&
                   range.delivery_count <= settings_.delivery_count_limit &&
                   (record.count == 0 || range.delivery_count == record.count + 1),
               "wrong delivery count", offset);
        record.owner = member;
        record.count = range.delivery_count;
        record.expires = now_.steady + settings_.record_lock_duration;
        record.may_fail |= record.count == settings_.delivery_count_limit;
      }
    }
  }

  void acknowledge(MemberId member, bool accept_all) {
    std::vector<Ack> acks;
    bool valid = true;
    const int64_t foreign =
        !accept_all && random_->chance(20) ? partition_->start() + draw(25) - 5 : -1;
    for (int64_t offset = 0; offset < std::ssize(records_); ++offset) {
      const bool owned = at(offset).owner == member;
      if (offset != foreign && (!owned || (!accept_all && random_->chance(30)))) continue;
      valid &= owned;
      const auto type = accept_all ? AckType::kAccept : static_cast<AckType>(1 + draw(4));
      acks.push_back({offset, offset + 1, type});
    }
    const bool accepted = partition_->acknowledge(member, acks, now_) == kafka::ErrorCode::kNone;
    expect(accepted == valid, "wrong result of an acknowledgement");
    if (!accepted) return;
    for (const Ack& ack : acks) {
      Record& record = at(ack.first);
      record.expires = now_.steady + settings_.record_lock_duration;
      if (ack.type == AckType::kRenew) continue;
      record.owner = 0;
      record.settled = ack.type != AckType::kRelease;
      record.ever_accepted |= ack.type == AckType::kAccept;
      record.may_fail |= ack.type == AckType::kReject;
      open_acks_.push_back({writer_->request(), ack.first, record.settled ? 0 : record.count});
    }
  }

  void wait(milliseconds time) {
    now_ = {now_.steady + time, now_.wall + time};
    partition_->tick(now_);
    unlock([&](const Record& record) { return record.expires <= now_.steady; });
  }

  void write(bool reliable) {
    writer_->add(partition_->take_changes());
    if (auto next = writer_->take(partition_->start(), now_.steady)) in_flight_.push_back(*next);
    if (!late_.empty() && random_->chance(30)) {
      const StateWriter::Write& old = late_[random_->below(late_.size())];
      store_.merge(old.start, old.batches);
    }
    if (in_flight_.empty() || (!reliable && random_->chance(30))) return;
    const auto position = in_flight_.begin() + draw(static_cast<int>(in_flight_.size()));
    const StateWriter::Write done = std::move(*position);
    in_flight_.erase(position);
    late_.push_back(done);
    if (!reliable && random_->chance(25)) return writer_->failed(done.id, now_.steady);
    store_.merge(done.start, done.batches);
    partition_->stored(writer_->succeeded(done.id));
    std::erase_if(open_acks_, [&](const OpenAck& ack) {
      if (ack.write > writer_->stored()) return false;
      at(ack.offset).confirmed |= ack.released_count == 0;
      at(ack.offset).stored_count = std::max(at(ack.offset).stored_count, ack.released_count);
      return true;
    });
  }

  void write_dead_letters() {
    const std::vector<DeadLetters> letters = partition_->dead_letters(draw(300), 1 + draw(10));
    for (const DeadLetters& some : letters) {
      for (int64_t offset = some.first; offset < some.end; ++offset) {
        expect(at(offset).may_fail, "a dead letter without a cause", offset);
        at(offset).dead_letter = true;
      }
    }
    partition_->retire(letters);
  }

  // The coordinator fences the writes of the old leader.
  void fail_over() {
    partition_.emplace(store_, settings_, now_, *random_);
    writer_.emplace(now_.steady);
    in_flight_.clear();
    late_.clear();
    open_acks_.clear();
    for (Record& record : records_) {
      record.owner = 0;
      record.count = 0;
      record.settled = false;
    }
  }

  void check() {
    using enum SharePartition::Phase;
    const auto locked = std::ranges::count_if(records_, [](auto& one) { return one.owner != 0; });
    expect(partition_->count(kAcquired) == locked, "wrong number of locks");
    expect(locked < settings_.partition_max_record_locks + kMaxBatch, "too many locks");
    const int64_t open = locked + partition_->count(kWaiting) + partition_->count(kAvailable) +
                         partition_->count(kFailed) + partition_->count(kArchiving);
    expect(open <= settings_.partition_max_record_locks + settings_.partition_max_waiting_records +
                       2 * kMaxBatch,
           "too many open records");
    expect(partition_->phase(partition_->start()) != kDone, "the start offset lags");
  }

  void drain() {
    for (int round = 0; round < 2000 && problem_.empty() && store_.start() < log_.back().end;
         ++round) {
      fetch(1);
      acknowledge(1, /*accept_all=*/true);
      wait(milliseconds(50));
      write(/*reliable=*/true);
      write_dead_letters();
    }
    expect(store_.start() == log_.back().end, "stuck", store_.start());
    for (int64_t offset = 0; offset < std::ssize(records_); ++offset) {
      const Record& record = at(offset);
      expect(!record.exists || record.ever_accepted || record.dead_letter ||
                 (record.may_fail && settings_.dead_letter_topic.empty()),
             "lost", offset);
    }
  }

  const std::unique_ptr<Random> random_;
  metadata::ShareGroupSettings settings_;
  std::vector<LogBatch> log_;
  std::vector<Record> records_;
  Now now_{Instant(std::chrono::seconds(1)), WallTime(std::chrono::seconds(1'700'000'000))};
  StoredState store_;
  std::optional<SharePartition> partition_;
  std::optional<StateWriter> writer_;
  std::vector<StateWriter::Write> in_flight_;
  std::vector<StateWriter::Write> late_;
  std::vector<OpenAck> open_acks_;
  std::string problem_;
};

std::string first_delivery_problem() {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    const std::string problem = DeliveryWorld(seed).run();
    if (!problem.empty()) return "seed " + std::to_string(seed) + ": " + problem;
  }
  return "";
}

TEST(DeliveryProperty, MatchesTheModel) { EXPECT_EQ(first_delivery_problem(), ""); }

TEST(DeliveryProperty, CatchesInjectedBugs) {
  for (const char* bug :
       {"share: a late write replaces newer state", "share: any member may acknowledge"}) {
    EXPECT_NE(finding_with_bug(bug, first_delivery_problem), "") << bug;
  }
}

TEST(StateWriter, ConfirmsOnlyByWritesThatWereSentLateEnough) {
  const Instant start(std::chrono::seconds(1));
  StateWriter writer(start);
  EXPECT_TRUE(writer.confirm(start));
  EXPECT_TRUE(writer.idle());
  EXPECT_FALSE(writer.confirm(start + milliseconds(1)));
  const auto first = writer.take(0, start + milliseconds(2));
  ASSERT_TRUE(first.has_value());
  EXPECT_FALSE(writer.confirm(start + milliseconds(2)));
  EXPECT_FALSE(writer.due().has_value()) << "the open write is enough";
  writer.succeeded(first->id);
  EXPECT_TRUE(writer.confirm(start + milliseconds(2)));
  EXPECT_FALSE(writer.confirm(start + milliseconds(3)));
}

}  // namespace
}  // namespace barnabas::share
