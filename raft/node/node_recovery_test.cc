// What a start, or a node that goes on after trouble with its disk, makes of what it finds: a vote
// file with a damaged slot; snapshots that are not finished, not switched to, or not sound.

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "raft/node/node_storage.h"
#include "raft/testing/node_cluster.h"

namespace barnabas::raft::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr char kSnapshots[] = "/data/raft/snapshots";

constexpr char kVote[] = "/data/raft/vote";

std::vector<std::string> snapshots_of(Member& member, std::string_view suffix) {
  std::vector<std::string> out;
  const auto names = member.disk.list(kSnapshots);
  for (const std::string& name : *names) {
    if (name.ends_with(suffix)) out.push_back(absl::StrCat(kSnapshots, "/", name));
  }
  return out;
}

size_t voters_of(Member& member) {
  const std::vector<ProgressView> members = member.node->status().members;
  return static_cast<size_t>(
      std::count_if(members.begin(), members.end(),
                    [](const ProgressView& one) { return one.kind == MemberKind::kVoter; }));
}

bool is_observed(NodeCluster& cluster, ControllerId id) {
  const auto leader = cluster.leader();
  if (!leader.has_value()) return false;
  const std::vector<ProgressView> members = cluster.member(*leader).node->status().members;
  return std::any_of(members.begin(), members.end(), [id](const ProgressView& member) {
    return member.id == id && member.kind == MemberKind::kObserver;
  });
}

// It has voted for the second, and heard nothing of it. If it forgot that, the first, were it still
// there, could go on with its word and commit what the second does not have.
TEST(NodeRecovery, P16_F34_AVoteByWhichAnotherLeadsIsKnownWhicheverSlotRots) {
  for (const bool newest : {true, false}) {
    SCOPED_TRACE(newest);
    NodeCluster cluster(3);
    cluster.start_all();
    ASSERT_TRUE(cluster.propose("first", seconds(5)).ok());
    cluster.run_for(seconds(1));
    const size_t first = *cluster.leader();
    cluster.kill(first);
    size_t second = first;
    ASSERT_TRUE(cluster.run_until(
        [&] {
          for (size_t i = 0; i < 3; ++i) {
            const Node* node = cluster.member(i).node.get();
            if (node != nullptr && node->status().role == "leader") second = i;
          }
          return second != first;
        },
        seconds(10)));
    const Term term = cluster.member(second).node->term();
    Member& voter = cluster.member(3 - first - second);
    cluster.kill(3 - first - second);
    const auto file = storage::read_file(voter.disk, kVote);
    ASSERT_TRUE(file.ok());
    const bool in_front = file->substr(8, 8) > file->substr(4096 + 8, 8);  // their numbers
    voter.disk.flip_bit(kVote, (in_front == newest ? 0 : 4096) + 60, 1);
    cluster.start(3 - first - second);
    ASSERT_TRUE(voter.start_status.ok()) << voter.start_status;
    EXPECT_EQ(voter.node->status().term, term);
    EXPECT_EQ(voter.node->status().vote, cluster.member(second).options.self);
  }
}

// With a third voter that is gone for good, a vote that is conditional for no reason is no vote.
TEST(NodeRecovery, S6_F17_AStartThatIsKilledAnywhereLeavesItKnownWhetherATailWasCut) {
  for (const bool torn : {false, true}) {
    int killed = 0;
    for (uint64_t changes = 1; changes <= 12; ++changes) {
      SCOPED_TRACE(absl::StrCat(torn ? "torn" : "whole", ", killed at change ", changes));
      NodeCluster cluster(3);
      cluster.start_all();
      ASSERT_TRUE(cluster.propose("first", seconds(5)).ok());
      cluster.run_for(seconds(1));
      const size_t one = (*cluster.leader() + 1) % 3;
      Member& member = cluster.member(one);
      ASSERT_TRUE(cluster.propose("second", seconds(5)).ok());
      ASSERT_TRUE(cluster.await_applied(2, seconds(1)));
      cluster.kill(one);
      if (torn) member.disk.cut_tail("/data/raft/log/00000000000000000001.log", 7);
      member.disk.power_off_after(changes);
      cluster.start(one);
      killed += member.start_status.ok() ? 0 : 1;
      cluster.kill(one);
      member.disk.power_off_after(uint64_t{1} << 40);  // only the process has ended
      cluster.start(one);
      ASSERT_TRUE(member.start_status.ok()) << member.start_status;
      EXPECT_EQ(absl::StrContains(member.node->status().trouble, "votes only"), torn);
    }
    EXPECT_GT(killed, 1);
  }
}

// The log that told of the new voter is gone with the switch, and then the snapshot is lost.
TEST(NodeRecovery, F41_WhoVotesIsRememberedAlsoWhenItIsAStartThatSwitchesToASnapshot) {
  NodeCluster cluster(3, 1, 1);
  for (size_t i = 0; i < 4; ++i) cluster.member(i).options.snapshot_after_bytes = 100000;
  cluster.start_all();
  ASSERT_TRUE(cluster.propose("first", seconds(5)).ok());
  ASSERT_TRUE(cluster.run_until([&] { return is_observed(cluster, ControllerId{4}); }, seconds(9)));
  const size_t leader = *cluster.leader();
  const size_t away = (leader + 1) % 3;
  cluster.kill(away);
  ASSERT_TRUE(cluster.add_voter(3, seconds(20)).ok()) << cluster.standing();
  for (int i = 0; i < 900; ++i) {
    ASSERT_TRUE(cluster.propose(absl::StrCat(i, std::string(90, '.')), seconds(2)).ok());
  }
  cluster.run_for(milliseconds(500));
  const std::vector<std::string> newest = snapshots_of(cluster.member(leader), ".snapshot");
  ASSERT_FALSE(newest.empty());
  // The power went off when it had arrived.
  const auto bytes = storage::read_file(cluster.member(leader).disk, newest.back());
  ASSERT_TRUE(bytes.ok());
  Member& member = cluster.member(away);
  ASSERT_TRUE(storage::replace_file(member.disk, newest.back(), *bytes).ok());
  cluster.start(away);
  ASSERT_TRUE(member.start_status.ok()) << member.start_status;
  ASSERT_EQ(member.machine->restores, 1);
  ASSERT_EQ(voters_of(member), 4U);
  cluster.kill(away);
  member.disk.flip_bit(newest.back(), 20, 1);  // its header
  cluster.start(away);
  ASSERT_TRUE(member.start_status.ok()) << member.start_status;
  EXPECT_EQ(voters_of(member), 4U) << "those of the founding document are others";
}

// The entry below an empty log is known from the snapshot that it stands behind, which need not be
// the newest: a vote would be judged by it.
TEST(NodeRecovery, F41_WhereTheNewestSnapshotIsDamagedTheLogStandsBehindTheOneBefore) {
  Simulation simulation(1);
  SimExecutor& loop = simulation.start_node("n");
  storage::MemoryDisk disk;
  ASSERT_TRUE(disk.make_directories("/data").ok());
  Options options;
  options.self = ControllerId{1};
  options.directory = "/data/raft";
  options.directory_id = Uuid::make(*seeded_random(1));
  const EntryId older{LogIndex{10}, Term{3}};
  const EntryId newer{LogIndex{20}, Term{4}};
  {
    History machine;
    auto storage = recover_storage(options, disk, loop, machine);
    ASSERT_TRUE(storage.ok()) << storage.status();
    for (const EntryId& last : {older, newer}) {
      absl::StatusOr<SnapshotOffer> saved = absl::UnknownError("no answer");
      storage->snapshots->save(last, machine.snapshot(), [&](const auto& how) { saved = how; });
      simulation.run_for(seconds(1));
      ASSERT_TRUE(saved.ok()) << saved.status();
    }
    ASSERT_TRUE(storage->log->restart_behind(older).ok());
  }
  disk.flip_bit(absl::StrCat(kSnapshots, "/00000000000000000020-0000000004.snapshot"), 38, 1);
  History machine;  // what was applied is lost, too
  const auto storage = recover_storage(options, disk, loop, machine);
  ASSERT_TRUE(storage.ok()) << storage.status();
  EXPECT_EQ(storage->recovered.applied, older.index);
  EXPECT_EQ(storage->recovered.log.base, older);
}

TEST(NodeRecovery, F33_ASnapshotThatWasBeingSavedWhenSpaceRanOutIsNotWaitedForForEver) {
  NodeCluster cluster(1);
  Member& member = cluster.member(0);
  member.options.snapshot_after_bytes = 100000;
  member.options.election_timeout_min = seconds(10);  // a slow disk is not the point
  member.options.election_timeout_max = seconds(12);
  cluster.start_all();
  const std::string payload(9000, 'x');
  ASSERT_TRUE(cluster.propose(payload, seconds(5)).ok());
  member.disk.set_sync_latency(milliseconds(1200));
  while (snapshots_of(member, ".tmp").empty()) {
    ASSERT_TRUE(cluster.propose(payload, seconds(20)).ok()) << cluster.standing();
  }
  member.disk.set_capacity(1);
  member.node->propose(payload, [](const absl::StatusOr<LogIndex>&) {});
  cluster.run_for(milliseconds(100));
  ASSERT_TRUE(absl::StrContains(member.node->status().trouble, "space")) << cluster.standing();
  ASSERT_FALSE(snapshots_of(member, ".tmp").empty()) << "it has been saved already";
  member.disk.set_capacity(uint64_t{1} << 40);
  cluster.run_for(seconds(5));
  member.disk.set_sync_latency(milliseconds(1));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.propose(payload, seconds(20)).ok());
  EXPECT_TRUE(
      cluster.run_until([&] { return member.node->status().snapshot.value() > 0; }, seconds(5)))
      << cluster.standing();
  EXPECT_TRUE(snapshots_of(member, ".tmp").empty()) << "what it was takes no space any more";
}

TEST(NodeRecovery, F33_WithoutRoomForASnapshotAControllerLeadsOnWithALongerLog) {
  NodeCluster cluster(1);
  Member& member = cluster.member(0);
  member.options.snapshot_after_bytes = 100'000;
  cluster.start_all();
  const std::string payload(9000, 'x');
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(cluster.propose(payload, seconds(5)).ok());
  const storage::Space space = *member.disk.space("/data");
  member.disk.set_capacity(space.total_bytes - space.free_bytes + 80'000);
  const Term term = member.node->term();
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(cluster.propose(payload, seconds(5)).ok()) << cluster.standing();
    cluster.run_for(milliseconds(100));
  }
  EXPECT_EQ(member.node->term(), term);
  EXPECT_EQ(member.node->status().snapshot, LogIndex{0});
  EXPECT_TRUE(snapshots_of(member, ".tmp").empty());
  member.disk.set_capacity(uint64_t{1} << 40);
  cluster.run_for(seconds(11));
  ASSERT_TRUE(cluster.propose(payload, seconds(5)).ok());
  EXPECT_TRUE(
      cluster.run_until([&] { return member.node->status().snapshot.value() > 0; }, seconds(5)))
      << cluster.standing();
}

// The machine's store is on a full disk of its own: log and vote file are not.
TEST(NodeRecovery, F33_AStoreWithoutSpaceEndsNoLeadershipAndKeepsTheLogWhole) {
  NodeCluster cluster(3);
  for (size_t i = 0; i < 3; ++i) cluster.member(i).options.snapshot_after_bytes = 100000;
  cluster.start_all();
  ASSERT_TRUE(cluster.propose("first", seconds(5)).ok());
  const size_t leader = *cluster.leader();
  Member& member = cluster.member(leader);
  const Term term = member.node->term();
  const auto work = [&] {
    for (int i = 0; i < 1500; ++i) {
      ASSERT_TRUE(cluster.propose(std::string(150, '.'), seconds(5)).ok()) << cluster.standing();
    }
  };
  member.machine->flush_status = absl::ResourceExhaustedError("No space left on device");
  ASSERT_NO_FATAL_FAILURE(work());
  EXPECT_EQ(cluster.leader(), std::optional(leader)) << cluster.standing();
  EXPECT_EQ(member.node->term(), term);
  EXPECT_GT(member.node->status().snapshot.value(), 0);
  EXPECT_EQ(member.node->status().first, LogIndex{1}) << "the store does not hold what is in it";
  member.machine->flush_status = absl::OkStatus();
  ASSERT_NO_FATAL_FAILURE(work());
  EXPECT_GT(member.node->status().first, LogIndex{1});
}

}  // namespace
}  // namespace barnabas::raft::testing
