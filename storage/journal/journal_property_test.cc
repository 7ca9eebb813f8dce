// Several logs, the flush scheduler and the journal under power cuts, kills and truncations, over
// many seeds: what was durable is there after every start, unchanged and in order, and no log is
// ever made of pieces that never followed each other (S17, S18, S22, S23).

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "common/probe.h"
#include "common/random.h"
#include "common/sim/probes.h"
#include "common/sim/simulation.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/journal.h"
#include "storage/journal/replay.h"
#include "storage/log/log.h"
#include "storage/log/testing/batches.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr char kHome[] = "/data";
constexpr int kLogs = 5;
constexpr int kManyLogs = 24;  // their appends can exceed one round

// A replica reduced to its log, and to a memory of what it should hold.
class Replica final : public FlushClient {
 public:
  struct Batch {
    Offset first;
    std::string bytes;  // as stored
  };

  Replica(std::unique_ptr<Log> log, LogName name, std::vector<Batch> expected)
      : log_(std::move(log)), name_(name), expected_(std::move(expected)) {}

  std::optional<FlushWork> begin_flush(size_t journal_room) override {
    std::optional<FlushWork> work = log_->begin_flush(std::min<size_t>(journal_room, 2000));
    if (work.has_value() && work->journal.has_value()) work->journal->log = name_;
    return work;
  }
  void flushed(const FlushTicket& ticket, const absl::Status& status) override {
    log_->complete_flush(ticket, status);
  }

  void append(int records, std::string_view value, LeaderEpoch newest) {
    const LeaderEpoch epoch =
        older_.value_or(newest) < log_->last_epoch() ? newest : older_.value_or(newest);
    const std::string batch = client_batch(records, value);
    const absl::StatusOr<Appended> appended = log_->append_as_leader(batch, epoch, wall(1000));
    if (!appended.ok()) return;  // a whole segment is not flushed yet
    expected_.push_back({appended->first, stored(batch, appended->first.value(), epoch.value())});
  }
  // What comes next may be older than what goes: a leader of a new epoch copies its own log.
  void truncate(Offset to, std::optional<LeaderEpoch> then) {
    older_ = then;
    ASSERT_TRUE(log_->truncate(to).ok());
    while (!expected_.empty() && expected_.back().first >= log_->end()) expected_.pop_back();
  }

  Log& log() { return *log_; }
  const std::vector<Batch>& expected() const { return expected_; }

 private:
  std::unique_ptr<Log> log_;
  const LogName name_;
  std::vector<Batch> expected_;
  std::optional<LeaderEpoch> older_;
};

class World {
 public:
  World(uint64_t seed, size_t logs)
      : logs_(logs),
        random_(seeded_random(seed)),
        simulation_(seed),
        recovery_points_(logs, Offset{0}) {
    EXPECT_TRUE(disk_.make_directories(kHome).ok());
    EXPECT_TRUE(disk_.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    start({});
  }

  void run(int steps) {
    for (int step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      const size_t which = random_->below(logs_);
      const std::shared_ptr<Replica>& replica = replicas_[which];
      switch (random_->below(20)) {
        case 0:
          power_cut(/*power=*/random_->below(4) > 0);
          break;
        case 1: {
          const int64_t end = replica->log().end().value();
          const int64_t to = std::max<int64_t>(0, end - static_cast<int64_t>(random_->below(8)));
          const LeaderEpoch unused{epoch_.value() - 1};
          replica->truncate(Offset{to},
                            random_->below(2) == 0 ? std::optional(unused) : std::nullopt);
          epoch_ = LeaderEpoch{epoch_.value() + 2};
          scheduler_->dirty(replica);
          break;
        }
        case 2:
          replica->append(2, text() + std::string(3000, 'l'), epoch_);
          scheduler_->dirty(replica);
          break;
        case 3:
          for (const std::shared_ptr<Replica>& each : replicas_) {
            each->append(1, text() + std::string(random_->below(1500), 'b'), epoch_);
            remember(each->expected());
            scheduler_->dirty(each);
          }
          break;
        default:
          replica->append(1 + static_cast<int>(random_->below(3)), text(), epoch_);
          scheduler_->dirty(replica);
      }
      remember(replica->expected());
      if (random_->below(3) > 0) simulation_.run_for(microseconds(random_->below(2000)));
    }
  }

 private:
  void remember(const std::vector<Replica::Batch>& log) {
    if (log.empty()) return;
    followed_[log.back().bytes] = log.size() == 1 ? kNone : log[log.size() - 2].bytes;
  }
  // Different each time, so that no batch equals another.
  std::string text() { return std::to_string(++texts_) + std::string(random_->below(200), 'v'); }
  LogName name(size_t which) const {
    return {Uuid::from_bytes("0123456789abcdef").value(), PartitionIndex(static_cast<int>(which))};
  }
  std::string directory(size_t which) const { return kHome + ("/t-" + std::to_string(which)); }

  // `durable`: what each log must hold, and `ever` all that followed each other.
  void start(const std::vector<std::vector<Replica::Batch>>& durable) {
    loop_ = &simulation_.start_node("node");
    disk_.set_sync_latency(microseconds(500));
    const auto tails = read_journals(disk_, kHome);
    ASSERT_TRUE(tails.ok()) << tails.status();
    for (size_t i = 0; i < logs_; ++i) {
      LogOptions options;
      options.segment_bytes = 20'000;
      RecoveryHints hints;
      hints.recovery_point = recovery_points_[i];
      const auto tail = tails->find(name(i));
      if (tail != tails->end()) hints.journaled = &tail->second;
      auto log = Log::open(disk_, directory(i), options, hints);
      ASSERT_TRUE(log.ok()) << log.status();
      std::vector<Replica::Batch> found = check(**log, durable.empty() ? kNothing : durable[i]);
      replicas_.push_back(std::make_shared<Replica>(*std::move(log), name(i), std::move(found)));
    }
    ASSERT_TRUE(remove_journals(disk_, kHome).ok());
    scheduler_ = std::make_unique<FlushScheduler>(disk_, *loop_);
    JournalOptions options{.directory = kHome, .file_bytes = 256 << 10, .age = milliseconds(10)};
    options.max_logs = 1 + random_->below(2 * logs_);
    auto journal = Journal::open(disk_, *random_, options);
    ASSERT_TRUE(journal.ok()) << journal.status();
    scheduler_->use(*std::move(journal), *loop_);
  }

  // What the log holds; it must begin with what was durable, and each batch follow what it
  // followed.
  std::vector<Replica::Batch> check(const Log& log, const std::vector<Replica::Batch>& durable) {
    std::vector<Replica::Batch> found;
    Offset at = log.local_start();
    while (at < log.end()) {
      const auto bytes = log.read(at, 1, log.end(), /*at_least_one=*/true);
      if (!bytes.ok() || bytes->empty()) {
        ADD_FAILURE() << "read at " << at << ": " << bytes.status();
        break;
      }
      const auto batch = kafka::BatchView::parse(bytes->view());
      found.push_back({at, std::string(batch->bytes())});
      at = batch->next_offset();
    }
    EXPECT_GE(found.size(), durable.size()) << "of " << log.directory();
    for (size_t i = 0; i < std::min(found.size(), durable.size()); ++i) {
      EXPECT_EQ(found[i].bytes, durable[i].bytes) << "batch " << i << " of " << log.directory();
    }
    for (size_t i = 0; i < found.size(); ++i) {
      const std::string& before = i == 0 ? kNone : found[i - 1].bytes;
      const auto known = followed_.find(found[i].bytes);
      EXPECT_TRUE(known != followed_.end() && known->second == before)
          << "batch " << i << " of " << log.directory() << " never followed the one before it";
    }
    return found;
  }

  void power_cut(bool power) {
    std::vector<std::vector<Replica::Batch>> durable;
    for (size_t i = 0; i < logs_; ++i) {
      const std::vector<Replica::Batch>& expected = replicas_[i]->expected();
      std::vector<Replica::Batch>& sure = durable.emplace_back();
      for (size_t j = 0; j < expected.size(); ++j) {
        if (expected[j].first < replicas_[i]->log().durable_end()) sure.push_back(expected[j]);
      }
      // As a broker writes it down now and then; it binds until a truncation lowers it.
      if (random_->below(2) == 0) recovery_points_[i] = replicas_[i]->log().file_synced_end();
      recovery_points_[i] = std::min(recovery_points_[i], replicas_[i]->log().file_synced_end());
    }
    epoch_ = LeaderEpoch{epoch_.value() + 2};  // S9
    simulation_.kill("node");
    replicas_.clear();
    scheduler_.reset();
    if (power) {
      disk_.crash(*random_);
    } else {
      disk_.kill();
    }
    start(durable);
  }

  inline static const std::vector<Replica::Batch> kNothing;
  inline static const std::string kNone;

  const size_t logs_;
  const std::unique_ptr<Random> random_;
  Simulation simulation_;
  SimExecutor* loop_ = nullptr;
  MemoryDisk disk_;
  std::unique_ptr<FlushScheduler> scheduler_;
  std::vector<std::shared_ptr<Replica>> replicas_;
  std::vector<Offset> recovery_points_;
  LeaderEpoch epoch_{2};  // every second one, and the one before it for older records
  int texts_ = 0;
  std::map<std::string, std::string> followed_;  // by a batch: the one before it
};

uint64_t seeds() {
  const char* text = std::getenv("SEEDS");
  return text == nullptr ? 300 : std::stoull(text);
}

TEST(JournalProperty, S23_DurableRecordsSurviveEveryRestart) {
  for (uint64_t seed = 1; seed <= seeds() && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World(seed, seed % 10 == 0 ? kManyLogs : kLogs).run(300);
  }
  for (const char* branch :
       {"journal: a start found rounds", "journal: a start brought records back",
        "journal: a file is used again", "journal: a file is cleared"}) {
    EXPECT_EQ(reached_branches().count(branch), 1U) << "no seed came through: " << branch;
  }
}

}  // namespace
}  // namespace barnabas::storage
