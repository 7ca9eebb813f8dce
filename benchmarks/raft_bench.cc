// What the quorum alone commits, without metadata, brokers or sessions: three raft::Nodes in this
// process, each with its own loop, gRPC links on loopback and log on disk; the leader's loop keeps
// so many proposals in flight.
//
//   raft_bench [--seconds 3] [--bytes 100] [--in_flight 1,128,384] [--directory DIR]

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <fmt/core.h>
#include <gflags/gflags.h>
#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/grpc/real_transport.h"
#include "common/net/event_loop.h"
#include "common/process/process.h"
#include "common/random.h"
#include "raft/node/node.h"
#include "storage/disk/posix_disk.h"

DEFINE_double(seconds, 3, "of each load");
DEFINE_int32(bytes, 100, "of each entry");
DEFINE_string(in_flight, "1,128,384", "proposals at a time, one load for each");
DEFINE_string(directory, "/tmp/raft_bench", "removed before and afterwards");

namespace barnabas {
namespace {

using SteadyClock = std::chrono::steady_clock;

// Applies by counting.
class Counter final : public raft::StateMachine {
 public:
  void apply(LogIndex index, Term term, std::string_view) override {
    applied_ = index;
    term_ = term;
  }
  void applied_batch() override { ++batches; }
  LogIndex applied() const override { return applied_; }
  Term applied_term() const override { return term_; }
  LogIndex durable_applied() const override { return applied_; }
  absl::Status flush() override { return absl::OkStatus(); }
  void leading(Term) override {}
  void following(Term, std::optional<ControllerId>) override {}
  std::string snapshot() override { return "nothing"; }
  absl::Status restore(LogIndex index, Term term, std::string_view) override {
    applied_ = index;
    term_ = term;
    return absl::OkStatus();
  }
  int64_t batches = 0;

 private:
  LogIndex applied_;
  Term term_;
};

struct Member {
  explicit Member(int number) : thread(absl::StrCat("raft-", number)) {}
  // Runs on the loop and waits.
  template <class F>
  auto on_loop(F f) -> decltype(f()) {
    std::promise<decltype(f())> promise;
    thread.loop().post([&] { promise.set_value(f()); });
    return promise.get_future().get();
  }

  LoopThread thread;
  RealTransport transport;
  storage::PosixDisk disk;
  Counter machine;
  std::unique_ptr<Listening> listening;
  std::unique_ptr<raft::Node> node;
};

class Quorum {
 public:
  Quorum() {
    std::filesystem::remove_all(FLAGS_directory);
    std::vector<raft::Voter> peers;
    for (int number = 1; number <= 3; ++number) {
      members_.push_back(std::make_unique<Member>(number));
      Member& member = *members_.back();
      auto listening = member.transport.listen(
          {"127.0.0.1", 0}, {Channel::kRaft, Channel::kRaftBulk}, {&member.thread.loop()},
          [&member](Channel channel, LinkPtr link) {
            if (member.node != nullptr) member.node->accept(channel, std::move(link));
          });
      CHECK(listening.ok()) << listening.status();
      member.listening = *std::move(listening);
      peers.push_back({ControllerId{number}, Uuid(), member.listening->endpoint()});
    }
    for (int number = 1; number <= 3; ++number) {
      raft::Options options;
      options.self = ControllerId{number};
      options.peers = peers;
      options.directory = absl::StrCat(FLAGS_directory, "/controller-", number);
      options.directory_id = Uuid::make(*random_);
      Member& member = *members_[static_cast<size_t>(number - 1)];
      member.on_loop([&] {
        auto node = raft::Node::start(options, member.disk, member.transport, member.thread.loop(),
                                      *random_, member.machine);
        CHECK(node.ok()) << node.status();
        member.node = *std::move(node);
        return 0;
      });
    }
  }
  ~Quorum() {
    for (const auto& member : members_) {
      member->on_loop([&] {
        member->listening.reset();
        member->node.reset();
        return 0;
      });
      member->thread.stop();
    }
    std::filesystem::remove_all(FLAGS_directory);
  }

  Member& leader() {
    for (;;) {
      for (const auto& member : members_) {
        if (member->on_loop([&] { return member->node->is_leading(); })) return *member;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

 private:
  std::unique_ptr<Random> random_ = system_random();
  std::vector<std::unique_ptr<Member>> members_;
};

// Proposals of the leader's own loop, so many at a time until the time is over.
class Load {
 public:
  Load(Member& leader, int in_flight) : leader_(leader), in_flight_(in_flight) {}

  void run() {
    const Duration before = cpu_time();
    const auto begun = SteadyClock::now();
    end_ = begun + std::chrono::duration_cast<SteadyClock::duration>(
                       std::chrono::duration<double>(FLAGS_seconds));
    const int64_t batches = leader_.on_loop([&] {
      const int64_t so_far = leader_.machine.batches;
      for (int i = 0; i < in_flight_; ++i) propose();
      return so_far;
    });
    done_.get_future().get();
    const double seconds = std::chrono::duration<double>(SteadyClock::now() - begun).count();
    const auto cpu = static_cast<double>((cpu_time() - before).count());
    std::sort(took_.begin(), took_.end());
    const auto count = static_cast<double>(took_.size());
    const auto at = [&](double part) { return took_[static_cast<size_t>(part * (count - 1))]; };
    fmt::print(
        "{:>4} in flight  {:>8.0f} commits/s  p50 {:>6} us  p99 {:>6} us  {:>6.1f} us of processor "
        "each  {:>5.1f} entries at a time\n",
        in_flight_, count / seconds, at(0.5), at(0.99), cpu / count,
        count / static_cast<double>(leader_.on_loop([&] { return leader_.machine.batches; }) -
                                    batches));
  }

 private:
  void propose() {
    ++open_;
    leader_.node->propose(
        std::string(static_cast<size_t>(FLAGS_bytes), 'x'),
        [this, asked = SteadyClock::now()](absl::StatusOr<LogIndex> index) {
          CHECK(index.ok()) << index.status();
          const auto now = SteadyClock::now();
          took_.push_back(
              std::chrono::duration_cast<std::chrono::microseconds>(now - asked).count());
          --open_;
          if (now < end_) return propose();
          if (open_ == 0) done_.set_value();
        });
  }

  Member& leader_;
  const int in_flight_;
  SteadyClock::time_point end_;
  int open_ = 0;
  std::vector<int64_t> took_;
  std::promise<void> done_;
};

int run() {
  Quorum quorum;
  Member& leader = quorum.leader();
  for (absl::string_view text : absl::StrSplit(FLAGS_in_flight, ',')) {
    int in_flight = 0;
    if (!absl::SimpleAtoi(text, &in_flight) || in_flight < 1) {
      fmt::print(stderr, "raft_bench: --in_flight: no number in \"{}\"\n", std::string(text));
      return 2;
    }
    Load(leader, in_flight).run();
  }
  return 0;
}

}  // namespace
}  // namespace barnabas

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, /*remove_flags=*/true);
  google::InitGoogleLogging(argv[0]);
  return barnabas::run();
}
