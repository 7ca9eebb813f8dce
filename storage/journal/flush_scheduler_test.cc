#include "storage/journal/flush_scheduler.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <thread>
#include <vector>

#include "common/invariant.h"
#include "common/mutex.h"
#include "common/net/event_loop.h"
#include "common/random.h"
#include "common/sim/simulation.h"
#include "storage/disk/posix_disk.h"
#include "storage/journal/journal.h"
#include "storage/journal/replay.h"
#include "storage/testing/memory_disk.h"
#include "storage/testing/small_work.h"

namespace barnabas::storage {
namespace {

using std::chrono::milliseconds;

// A log reduced to an end and a durable end.
class Client final : public FlushClient {
 public:
  explicit Client(FilePtr file) : file_(std::move(file)) {}

  void append(std::string_view bytes) {
    MutexLock lock(mutex_);
    ASSERT_TRUE(file_->write(static_cast<uint64_t>(end_), absl::MakeConstSpan(&bytes, 1)).ok());
    end_ += static_cast<int64_t>(bytes.size());
  }
  std::optional<FlushWork> begin_flush(size_t) override {
    MutexLock lock(mutex_);
    ++begun_;
    if (end_ == durable_) return std::nullopt;
    FlushWork work;
    work.set.files = {file_};
    work.ticket.generation = generation_;
    work.ticket.end = Offset{end_};
    work.bytes = static_cast<uint64_t>(end_ - durable_);
    return work;
  }
  void flushed(const FlushTicket& ticket, const absl::Status& status) override {
    MutexLock lock(mutex_);
    ++completions_;
    status_ = status;
    if (status.ok() && ticket.generation == generation_) durable_ = ticket.end.value();
  }
  void truncate(int64_t end) {
    MutexLock lock(mutex_);
    ++generation_;
    end_ = end;
    durable_ = std::min(durable_, end);
  }
  int64_t durable() const {
    MutexLock lock(mutex_);
    return durable_;
  }
  int begun() const {
    MutexLock lock(mutex_);
    return begun_;
  }
  int completions() const {
    MutexLock lock(mutex_);
    return completions_;
  }
  absl::Status status() const {
    MutexLock lock(mutex_);
    return status_;
  }

 private:
  mutable Mutex mutex_;
  const FilePtr file_;
  int64_t end_ = 0;
  int64_t durable_ = 0;
  uint64_t generation_ = 0;
  int begun_ = 0;
  int completions_ = 0;
  absl::Status status_;
};

class FlushScheduling : public testing::Test {
 protected:
  FlushScheduling() : loop_(simulation_.start_node("n")), scheduler_(disk_, loop_) {
    EXPECT_TRUE(disk_.make_directories("/d").ok());
    disk_.set_sync_latency(milliseconds(10));
  }
  std::shared_ptr<Client> client(const std::string& name) {
    return std::make_shared<Client>(*disk_.open("/d/" + name, OpenMode::kCreate));
  }

  Simulation simulation_{1};
  SimExecutor& loop_;
  MemoryDisk disk_;
  FlushScheduler scheduler_;
};

TEST_F(FlushScheduling, ARoundTakesAllDirtyClientsInOneSync) {
  std::vector<std::shared_ptr<Client>> clients;
  for (int i = 0; i < 5; ++i) {
    clients.push_back(client("f" + std::to_string(i)));
    clients.back()->append("bytes");
    scheduler_.dirty(clients.back());
    scheduler_.dirty(clients.back());
  }
  EXPECT_EQ(clients[0]->begun(), 0) << "never from inside dirty()";
  simulation_.run_for(milliseconds(11));
  for (const auto& each : clients) {
    EXPECT_EQ(each->durable(), 5);
    EXPECT_EQ(each->completions(), 1);
  }
  EXPECT_EQ(disk_.syncs_completed(), 1u);
}

TEST_F(FlushScheduling, ABrokenInvariantFailsTheRoundAndTheDirectory) {
  // Claims that the journal has its records, although it was given no room there.
  struct NotJournaled : FlushClient {
    std::optional<FlushWork> begin_flush(size_t) override {
      FlushWork work;
      work.ticket.journaled = true;
      return work;
    }
    void flushed(const FlushTicket&, const absl::Status& result) override { status = result; }
    absl::Status status;
  };
  const ContainBrokenInvariants contain;
  const auto broken = std::make_shared<NotJournaled>();
  scheduler_.dirty(broken);
  simulation_.run_for(milliseconds(20));
  EXPECT_TRUE(absl::IsInternal(broken->status)) << broken->status;
  EXPECT_EQ(scheduler_.failed(), broken->status);

  const auto other = client("other");
  other->append("bytes");
  scheduler_.dirty(other);
  simulation_.run_for(milliseconds(20));
  EXPECT_EQ(other->durable(), 0);
  EXPECT_EQ(other->status(), broken->status);
}

TEST_F(FlushScheduling, ABurstOverManyLogsDoesNotKeepABusyLogWaiting) {
  std::vector<std::shared_ptr<Client>> burst;
  for (size_t i = 0; i < 10 * kSyncsPerRound; ++i) {
    burst.push_back(client("f" + std::to_string(i)));
    burst.back()->append("bytes");
    scheduler_.dirty(burst.back());
  }
  simulation_.run_for(milliseconds(1));
  const auto busy = client("busy");
  busy->append("bytes");
  scheduler_.dirty(busy);
  simulation_.run_for(milliseconds(20));
  EXPECT_EQ(busy->durable(), 5);
  EXPECT_EQ(burst.back()->durable(), 0);
  EXPECT_EQ(scheduler_.oldest_wait(loop_.now()), milliseconds(21));
  simulation_.run_for(milliseconds(100));
  for (const auto& each : burst) EXPECT_EQ(each->completions(), 1);
  EXPECT_EQ(scheduler_.oldest_wait(loop_.now()), Duration::zero());
}

TEST_F(FlushScheduling, EachRoundIsCountedWithItsTimeItsBytesAndItsClients) {
  std::vector<std::shared_ptr<Client>> clients = {client("a"), client("b"), client("c")};
  for (const auto& each : clients) {
    each->append("bytes");
    scheduler_.dirty(each);
  }
  simulation_.run_for(milliseconds(11));
  clients[0]->append("more");
  scheduler_.dirty(clients[0]);
  simulation_.run_for(milliseconds(11));
  const FlushStatistics& counted = scheduler_.statistics();
  EXPECT_EQ(counted.sync.snapshot().count, 2);
  EXPECT_EQ(counted.sync.snapshot().sum, 20'000);
  EXPECT_EQ(counted.clients.snapshot().sum, 4);
  EXPECT_EQ(counted.bytes.snapshot().sum, 19);
  EXPECT_EQ(counted.failures.value(), 0);
}

TEST_F(FlushScheduling, AppendsDuringARoundGoIntoTheNextRound) {
  const auto one = client("one");
  one->append("a");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(5));
  one->append("b");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(6));
  EXPECT_EQ(one->durable(), 1);
  simulation_.run_for(milliseconds(10));
  EXPECT_EQ(one->durable(), 2);
  EXPECT_EQ(disk_.syncs_completed(), 2u);
}

TEST_F(FlushScheduling, S17_ACompletionFromBeforeATruncationIsDropped) {
  const auto one = client("one");
  one->append("0123456789");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(5));
  one->truncate(5);
  one->append("abcde");
  simulation_.run_for(milliseconds(10));
  EXPECT_EQ(one->completions(), 1);
  EXPECT_EQ(one->durable(), 0);
}

TEST_F(FlushScheduling, P13_AfterAFailedSyncEveryRoundFails) {
  const auto one = client("one");
  disk_.fail_syncs(1);
  one->append("a");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(11));
  EXPECT_FALSE(one->status().ok());
  EXPECT_FALSE(scheduler_.failed().ok());
  const auto other = client("other");
  other->append("a");
  scheduler_.dirty(other);
  simulation_.run_for(milliseconds(11));
  EXPECT_EQ(other->completions(), 1);
  EXPECT_FALSE(other->status().ok());
  EXPECT_EQ(other->durable(), 0);
  EXPECT_EQ(disk_.syncs_completed(), 1u) << "no second attempt";
}

TEST_F(FlushScheduling, TheOldestWaitGrowsWhileASyncHangs) {
  const auto one = client("one");
  EXPECT_EQ(scheduler_.oldest_wait(loop_.now()), Duration::zero());
  disk_.hold_syncs(true);
  one->append("a");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(50));
  one->append("b");
  scheduler_.dirty(one);
  simulation_.run_for(milliseconds(50));
  EXPECT_EQ(scheduler_.oldest_wait(loop_.now()), milliseconds(100));
  disk_.hold_syncs(false);
  simulation_.run_for(milliseconds(30));
  EXPECT_EQ(one->durable(), 2);
  EXPECT_EQ(scheduler_.oldest_wait(loop_.now()), Duration::zero());
}

TEST_F(FlushScheduling, AClientThatIsLetGoWhileDirtyLivesUntilItsRoundIsOver) {
  auto one = client("one");
  const std::weak_ptr<Client> watched = one;
  one->append("a");
  scheduler_.dirty(one);
  one.reset();
  EXPECT_FALSE(watched.expired());
  simulation_.run_for(milliseconds(11));
  EXPECT_TRUE(watched.expired());
}

// One record at a time, which goes into the journal where that has room.
class SmallClient final : public FlushClient {
 public:
  SmallClient(FilePtr file, const Executor& io) : file_(std::move(file)), io_(io) {}
  std::optional<FlushWork> begin_flush(size_t journal_room) override {
    began_on_io = io_.here();
    return small_work(file_, journal_room > 0);
  }
  void flushed(const FlushTicket& ticket, const absl::Status& status) override {
    EXPECT_TRUE(status.ok()) << status;
    journaled = ticket.journaled;
    on_io = io_.here();
    ++completions;
  }
  bool journaled = false;
  bool began_on_io = false;
  bool on_io = false;
  int completions = 0;

 private:
  const FilePtr file_;
  const Executor& io_;
};

TEST_F(FlushScheduling, ARoundThatNeedsTheJournalOnlyStaysOnTheLoopThatAskedForIt) {
  SimExecutor& io = simulation_.start_node("io");
  scheduler_.serve({&io});
  scheduler_.use(
      *Journal::open(disk_, *seeded_random(1), {.directory = "/d", .file_bytes = 1 << 20}), loop_);
  const auto client = std::make_shared<SmallClient>(*disk_.open("/d/log", OpenMode::kCreate), io);
  const auto flush = [&] {
    io.post([&] { scheduler_.dirty(client); });
    simulation_.run_for(milliseconds(25));
  };
  flush();
  EXPECT_EQ(client->completions, 1);
  EXPECT_FALSE(client->journaled) << "it has no file yet";
  EXPECT_FALSE(client->on_io) << "whoever syncs files waits elsewhere";
  for (int i = 0; i < 3; ++i) flush();
  EXPECT_EQ(client->completions, 4);
  EXPECT_TRUE(client->journaled);
  EXPECT_TRUE(client->on_io);
}

// The loop of the round before may be waiting for a consumer's old records.
TEST_F(FlushScheduling, TheNextRoundBeginsWhereWhatCameMeanwhileIsServed) {
  SimExecutor& one = simulation_.start_node("one");
  SimExecutor& two = simulation_.start_node("two");
  scheduler_.serve({&one, &two});
  const auto first = std::make_shared<SmallClient>(*disk_.open("/d/1", OpenMode::kCreate), one);
  const auto second = std::make_shared<SmallClient>(*disk_.open("/d/2", OpenMode::kCreate), two);
  one.post([&] { scheduler_.dirty(first); });
  simulation_.run_for(milliseconds(1));
  two.post([&] { scheduler_.dirty(second); });
  simulation_.run_for(milliseconds(50));
  EXPECT_TRUE(first->began_on_io);
  EXPECT_EQ(second->completions, 1);
  EXPECT_TRUE(second->began_on_io);
}

// Appends of one size, and a count of the syncs of its own file.
class CountingClient final : public FlushClient {
 public:
  CountingClient(FilePtr file, Buffer batch) : file_(std::move(file)), batch_(std::move(batch)) {}
  std::optional<FlushWork> begin_flush(size_t journal_room) override {
    const bool journaled = journal_room >= batch_.size();
    FlushWork work = small_work(file_, journaled);
    if (journaled) work.journal->batches = batch_;
    return work;
  }
  void flushed(const FlushTicket& ticket, const absl::Status& status) override {
    EXPECT_TRUE(status.ok()) << status;
    ++(ticket.journaled ? journaled_flushes : syncs);
  }
  int journaled_flushes = 0;
  int syncs = 0;

 private:
  const FilePtr file_;
  const Buffer batch_;
};

class JournalLoad : public FlushScheduling, public testing::WithParamInterface<size_t> {
 protected:
  JournalLoad() {
    scheduler_.use(*Journal::open(disk_, *seeded_random(1), {.directory = "/d"}), loop_);
    // The first rounds create the journal's files.
    const auto first = make_clients(1, 1);
    for (int round = 0; round < 4; ++round) {
      scheduler_.dirty(first[0]);
      simulation_.run_for(milliseconds(25));
    }
  }
  std::vector<std::shared_ptr<CountingClient>> make_clients(size_t count, size_t batch_bytes) {
    const FilePtr file = *disk_.open("/d/log", OpenMode::kCreate);
    const Buffer batch = Buffer::own(std::string(batch_bytes, 'b'));
    std::vector<std::shared_ptr<CountingClient>> clients(count);
    for (auto& one : clients) one = std::make_shared<CountingClient>(file, batch);
    return clients;
  }
};

TEST_P(JournalLoad, SmallBatchesNeedNoSyncOfTheirLogs) {
  const auto clients = make_clients(GetParam(), 200);
  const uint64_t before = disk_.syncs_completed();
  for (size_t batch = 0; batch < 9000; ++batch) {
    scheduler_.dirty(clients[batch % clients.size()]);
    if (batch % 50 == 49) simulation_.run_for(milliseconds(11));
  }
  EXPECT_EQ(disk_.syncs_completed() - before, 9000u / 50);
  for (const auto& one : clients) ASSERT_EQ(one->syncs, 0);
  // Each log is synced once, when the file is old.
  simulation_.run_for(2 * JournalOptions().age);
  for (const auto& one : clients) ASSERT_EQ(one->syncs, 1);
}

TEST_P(JournalLoad, LogsThatDoNotFitIntoARoundWaitForTheNext) {
  const auto clients = make_clients(GetParam(), 4000);
  for (const auto& one : clients) scheduler_.dirty(one);
  simulation_.run_for(milliseconds(200));
  for (const auto& one : clients) {
    ASSERT_EQ(one->journaled_flushes, 1);
    ASSERT_EQ(one->syncs, 0);
  }
}

INSTANTIATE_TEST_SUITE_P(Partitions, JournalLoad, testing::Values(300, 3000));

// Each record has a text of its own, and only the journal holds it.
class JournalClearing {
 public:
  explicit JournalClearing(size_t max_logs = JournalOptions().max_logs) {
    EXPECT_TRUE(disk.make_directories("/d").ok());
    disk.set_sync_latency(milliseconds(1));
    const JournalOptions options{.directory = "/d", .file_bytes = 256 << 10, .max_logs = max_logs};
    scheduler_.use(*Journal::open(disk, *seeded_random(1), options), loop_);
  }

  void append(size_t bytes) {
    std::string text = absl::StrCat("<", written_.size(), ">");
    written_.push_back(loop_.now());
    text.resize(std::max(bytes, text.size()), 'v');
    scheduler_.dirty(std::make_shared<CountingClient>(*disk.open("/d/log", OpenMode::kCreate),
                                                      Buffer::own(std::move(text))));
    run_for(milliseconds(5));
  }
  void run_for(Duration time) { simulation_.run_for(time); }

  // The age of the oldest record in the journal's files.
  std::optional<Duration> oldest() {
    std::optional<Duration> most;
    const std::vector<JournalUse> uses = *journal_files(disk, "/d");
    for (const JournalUse& use : uses) {
      const std::string bytes = *read_file(disk, journal_path("/d", use));
      for (size_t block = 0; block < bytes.size(); block += kBlockBytes) {
        const size_t at = block + kRoundHeaderBytes + kEntryHeaderBytes;
        if (bytes[at] != '<') continue;
        const Duration age = loop_.now() - written_.at(std::stoul(bytes.substr(at + 1, 10)));
        most = std::max(most.value_or(age), age);
      }
    }
    return most;
  }
  bool has_only_zeros() {
    return std::ranges::all_of(*journal_files(disk, "/d"), [&](const JournalUse& use) {
      return read_file(disk, journal_path("/d", use))->find_first_not_of('\0') == std::string::npos;
    });
  }

  static inline const Duration kLimit = kJournalAges * JournalOptions().age;
  MemoryDisk disk;

 private:
  Simulation simulation_{1};
  SimExecutor& loop_ = simulation_.start_node("n");
  FlushScheduler scheduler_{disk, loop_};
  std::vector<Instant> written_;
};

TEST(JournalClearing, NoRecordStaysBeyondTheLimitWhateverTheLoad) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    const std::unique_ptr<Random> random = seeded_random(seed);
    JournalClearing journal(seed % 3 == 0 ? 10 : 4096);
    bool has_held_records = false;
    for (int step = 0; step < 60; ++step) {
      const uint64_t burst = random->chance(50) ? random->below(3) : random->below(100);
      for (uint64_t i = 0; i < burst; ++i) journal.append(random->below(12'000));
      journal.run_for(milliseconds(random->below(random->chance(50) ? 500 : 40'000)));
      const std::optional<Duration> oldest = journal.oldest();
      has_held_records = has_held_records || oldest.has_value();
      ASSERT_LE(oldest.value_or(Duration::zero()), JournalClearing::kLimit);
    }
    EXPECT_TRUE(has_held_records);
    journal.run_for(JournalClearing::kLimit);
    ASSERT_TRUE(journal.has_only_zeros());
    EXPECT_EQ(journal_files(journal.disk, "/d")->size(), 2u);
    const uint64_t syncs = journal.disk.syncs_completed();
    journal.run_for(10 * JournalClearing::kLimit);
    EXPECT_EQ(journal.disk.syncs_completed(), syncs) << "an idle journal costs nothing";
  }
}

TEST(FlushScheduler, OnARealDiskWithManyThreadsEverythingBecomesDurable) {
  const char* base = std::getenv("TEST_TMPDIR");
  const std::string root = std::string(base != nullptr ? base : "/tmp") + "/flush_threads";
  std::filesystem::create_directories(root);
  for (const bool on_loop : {true, false}) {
    LoopThread thread("flush");
    PosixDisk own;
    PosixDisk shared(&thread.loop());
    Disk& disk = on_loop ? static_cast<Disk&>(shared) : own;
    auto scheduler = std::make_unique<FlushScheduler>(disk, thread.loop());
    constexpr int kThreads = 4;
    constexpr int kAppends = 200;
    std::vector<std::shared_ptr<Client>> clients;
    for (int i = 0; i < kThreads; ++i) {
      clients.push_back(
          std::make_shared<Client>(*disk.open(root + "/f" + std::to_string(i), OpenMode::kCreate)));
    }
    std::vector<std::thread> writers;
    for (int i = 0; i < kThreads; ++i) {
      writers.emplace_back([&, i] {
        for (int n = 0; n < kAppends; ++n) {
          // Each thread appends to its own and marks its neighbour dirty as well.
          clients[static_cast<size_t>(i)]->append("x");
          scheduler->dirty(clients[static_cast<size_t>(i)]);
          scheduler->dirty(clients[static_cast<size_t>((i + 1) % kThreads)]);
        }
      });
    }
    for (std::thread& writer : writers) writer.join();
    for (const auto& client : clients) {
      const Instant deadline = system_clock().now() + std::chrono::seconds(30);
      while (client->durable() < kAppends && system_clock().now() < deadline) {
        std::this_thread::yield();
      }
      EXPECT_EQ(client->durable(), kAppends);
    }
    EXPECT_TRUE(scheduler->failed().ok());
    thread.stop();
    scheduler.reset();
  }
}

}  // namespace
}  // namespace barnabas::storage
