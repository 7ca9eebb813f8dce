#include "controller/health/health_policy.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/decide/fencing.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Brokers that report the latencies which a test sets, in heartbeats of different phases.
class HealthWorld {
 public:
  using Latency = proto::HealthReport::Latency;

  static Latency constant(uint32_t ms) {
    Latency out;
    out.set_least(ms * 1000);
    out.set_mean(ms * 1000);
    out.set_median(ms * 1000);
    out.set_repeated(ms * 1000);
    out.set_peak(ms * 1000);
    return out;
  }
  static Latency silent() {
    Latency out = constant(3000);
    out.set_stuck(true);
    return out;
  }
  static Latency with_spikes(uint32_t repeated_ms, uint32_t peak_ms) {
    Latency out = constant(1);
    out.set_mean(peak_ms * 1000 / 8);
    out.set_repeated(repeated_ms * 1000);
    out.set_peak(peak_ms * 1000);
    return out;
  }
  static Latency steady(uint32_t ms) {
    Latency out = constant(ms);
    out.set_steady(ms * 1000);
    return out;
  }
  // Between stalls. With `recurring_ms` zero, there were fewer than four.
  static Latency with_stalls(uint32_t recurring_ms, uint32_t peak_ms) {
    Latency out = constant(1);
    out.set_peak(peak_ms * 1000);
    out.set_recurring(recurring_ms * 1000);
    out.set_longest(std::max(recurring_ms, peak_ms) * 1000);
    return out;
  }

  explicit HealthWorld(int32_t count, uint64_t seed = 1) : cluster(seed), count_(count) {
    cluster.finalize();
    for (int32_t id = 1; id <= count; ++id) {
      cluster.start(id);
      phases_[id] = cluster.random().below(kTicksPerHeartbeat);
    }
  }

  void set_link(int32_t a, int32_t b, const Latency& latency) {
    probes[{a, b}] = probes[{b, a}] = latency;
  }
  void heal() {
    disks.clear();
    probes.clear();
    full.clear();
  }
  void pause(int32_t id) {
    ++pauses_[id];
    awake_since_[id] = now_;
  }
  // The session expires, and a new process takes the broker's place.
  void hang_and_restart(int32_t id) {
    mute.insert(id);
    pass(seconds(2));
    policy_.session_expired(broker(id));
    cluster.fence(id);
    pass(seconds(1));
    cluster.start(id);
    awake_since_[id] = now_;
    mute.erase(id);
  }
  // The report that ends a fence is the last one before the session expires again.
  void hang_once_unfenced(int32_t id) {
    mute.insert(id);
    policy_.report(broker(id), report_of(broker(id)), now_);
    cluster.unfence(id);
    pass(seconds(2));
    policy_.session_expired(broker(id));
    cluster.fence(id);
    pass(seconds(2));
  }
  void fail_over() { policy_.clear(); }
  void pass(Duration time) {
    for (const Instant end = now_ + time; now_ < end; now_ += kTick) {
      ++ticks_;
      for (const auto& [id, broker] : cluster.image().brokers()) {
        if (mute.contains(id.value()) || ticks_ % kTicksPerHeartbeat != phases_[id.value()])
          continue;
        policy_.report(broker, report_of(broker), now_);
      }
      for (const proto::BrokerChange& change : policy_.step(cluster.image(), enabled, now_)) {
        cluster.commit(decide_sickness(cluster.image(), change, cluster.limits));
        ++changes;
        EXPECT_LT(2 * demoted(), count_) << state();
      }
    }
  }

  const metadata::BrokerImage& broker(int32_t id) const {
    return *cluster.image().broker(BrokerId{id});
  }
  int32_t demoted() const {
    return static_cast<int32_t>(std::ranges::count_if(
        cluster.image().brokers(), [](const auto& one) { return one.second.has_demotion(); }));
  }
  // As in "1 slow_disk, 3 (cut_off)". Parentheses: it is only reported.
  std::string state() const {
    std::string out;
    for (const auto& [id, one] : cluster.image().brokers()) {
      for (const auto& [directory, sickness] : one.sickness) {
        absl::StrAppend(&out, out.empty() ? "" : ", ", id.value(),
                        directory.is_none() ? " " : "/dir ", sickness.demoted ? "" : "(",
                        metadata::name_of(sickness.cause), sickness.demoted ? "" : ")");
      }
    }
    return out;
  }

  Cluster cluster;
  bool enabled = true;
  std::map<int32_t, Latency> disks;  // of each broker's first directory
  std::map<std::pair<int32_t, int32_t>, Latency> probes;
  std::set<int32_t> full;
  std::set<int32_t> mute;
  int changes = 0;

 private:
  static constexpr Duration kTick = milliseconds(100);
  static constexpr uint64_t kTicksPerHeartbeat = 4;

  proto::HealthReport report_of(const metadata::BrokerImage& from) {
    const int32_t self = from.id.value();
    proto::HealthReport report;
    report.set_pauses(pauses_[self]);
    report.set_awake_ms((now_ - awake_since_[self]) / milliseconds(1));
    for (const Uuid& id : from.directories) {
      const bool is_first = id == from.directories.front();
      proto::HealthReport::Directory& directory = *report.add_directories();
      directory.set_id(id.bytes());
      directory.set_path("/data\n");
      directory.set_full(is_first && full.contains(self));
      *directory.mutable_sync() = is_first && disks.contains(self) ? disks[self] : constant(2);
    }
    for (const auto& [id, other] : cluster.image().brokers()) {
      if (id == from.id) continue;
      proto::HealthReport::Peer& peer = *report.add_peers();
      peer.set_broker(id.value());
      peer.set_epoch(other.epoch.value());
      const auto set = probes.find({self, id.value()});
      *peer.mutable_round_trip() = set == probes.end() ? constant(1) : set->second;
    }
    return report;
  }

  const int32_t count_;
  HealthPolicy policy_{HealthOptions()};
  Instant now_ = Instant() + seconds(1000);
  uint64_t ticks_ = 0;
  std::map<int32_t, uint64_t> phases_;
  std::map<int32_t, uint32_t> pauses_;
  std::map<int32_t, Instant> awake_since_;
};

class HealthPolicyTest : public ::testing::Test {
 protected:
  using W = HealthWorld;
  ~HealthPolicyTest() override { EXPECT_EQ(world_.cluster.broken(), ""); }
  std::string after(Duration time) {
    world_.pass(time);
    return world_.state();
  }
  HealthWorld world_{3};
};

TEST_F(HealthPolicyTest, S104_ASlowDiskReturnsOnlyAfterAProofThatGrowsWithEachRelapse) {
  for (const int proof : {10, 20, 40, 80, 120, 120}) {
    world_.disks[2] = W::constant(2000);
    ASSERT_EQ(after(milliseconds(1300)), "2 slow_disk");
    world_.heal();
    world_.pass(seconds(5));
    world_.fail_over();
    ASSERT_EQ(after(seconds(proof - 1)), "2 slow_disk") << proof;
    ASSERT_EQ(after(seconds(2)), "") << proof;
  }
  world_.pass(HealthPolicy::kForgetAfter - seconds(5));
  EXPECT_EQ(world_.broker(2).demotions, 6);
  world_.pass(seconds(10));
  EXPECT_EQ(world_.broker(2).demotions, 0);
}

TEST_F(HealthPolicyTest, TheEvidenceNamesTheDiskAndItsPeers) {
  world_.disks[2] = W::constant(2000);
  world_.pass(seconds(2));
  EXPECT_EQ(world_.broker(2).sickness.at(Uuid()).evidence,
            "syncs in /data\\n have waited 2000 ms on average, while those of the other brokers "
            "take 2 ms");
}

TEST_F(HealthPolicyTest, NeitherSilenceNorAHalfRecoveryIsAProof) {
  world_.disks[2] = W::constant(2000);
  world_.pass(seconds(2));
  world_.disks[2] = W::constant(70);
  EXPECT_EQ(after(seconds(30)), "2 slow_disk");
  world_.heal();
  world_.mute = {2};
  EXPECT_EQ(after(seconds(30)), "2 slow_disk");
  EXPECT_EQ(world_.changes, 1);
}

TEST_F(HealthPolicyTest, S103_NothingHappensWhenAllAreSlowAlikeOrBelowTheFloor) {
  world_.disks = {{1, W::constant(2000)}, {2, W::constant(600)}, {3, W::constant(20)}};
  EXPECT_EQ(after(seconds(5)), "");
  world_.disks = {{1, W::constant(90)}, {2, W::with_spikes(700, 900)}};
  EXPECT_EQ(after(seconds(5)), "");
  for (const auto& [a, b] : {std::pair(1, 2), {1, 3}, {2, 3}}) world_.set_link(a, b, W::silent());
  EXPECT_EQ(after(seconds(5)), "");
  world_.heal();
  world_.full = {1, 2};
  EXPECT_EQ(after(seconds(5)), "");
}

TEST_F(HealthPolicyTest, AFullDiskIsDemotedWhileTheOthersHaveRoom) {
  world_.full = {1};
  EXPECT_EQ(after(seconds(2)), "1 full_disk");
  world_.full = {1, 2, 3};
  EXPECT_EQ(after(seconds(12)), "");
}

TEST_F(HealthPolicyTest, OneOfSeveralDirectoriesIsDemotedAloneUntilItFails) {
  proto::Register command = world_.cluster.command(2, {});
  command.add_directories(Uuid::make(world_.cluster.random()).bytes());
  proto::Decision decision;
  proto::RegisterBroker& record = *decision.add_records()->mutable_register_broker();
  record.set_id(2);
  record.set_incarnation(command.incarnation());
  *record.mutable_directories() = command.directories();
  record.set_several_directories(true);
  world_.cluster.commit(decision);
  world_.cluster.unfence(2);
  world_.disks[2] = W::silent();
  EXPECT_EQ(after(seconds(2)), "2/dir slow_disk");
  EXPECT_TRUE(world_.broker(2).is_demoted(world_.broker(2).directories[0]));
  EXPECT_FALSE(world_.broker(2).is_demoted(world_.broker(2).directories[1]));
  proto::Heartbeat heartbeat;
  proto::LogDirectories::Directory& failed = *heartbeat.mutable_directories()->add_directories();
  failed.set_id(command.directories(0));
  failed.set_failed(true);
  world_.cluster.commit(decide_directory_states(world_.cluster.image(),
                                                {BrokerId{2}, world_.cluster.epoch(2)}, heartbeat,
                                                world_.cluster.limits));
  world_.heal();
  EXPECT_EQ(after(milliseconds(200)), "");
}

TEST_F(HealthPolicyTest, LossNeedsBothDirectionsAndQuietPeers) {
  world_.probes[{1, 2}] = W::with_spikes(210, 600);
  EXPECT_EQ(after(seconds(3)), "") << "broker 2 is only busy";
  world_.set_link(1, 2, W::with_spikes(210, 600));
  world_.set_link(1, 3, W::with_spikes(1, 150));
  world_.set_link(2, 3, W::with_spikes(1, 150));
  EXPECT_EQ(after(seconds(3)), "") << "the machine is overloaded";
  world_.heal();
  world_.set_link(1, 2, W::with_spikes(210, 600));
  EXPECT_EQ(after(seconds(2)), "2 slow_link");
}

TEST_F(HealthPolicyTest, S103_APeerThatIsDeadFencedStoppingOrJustBackIsNoEvidence) {
  const auto unreachable = [&](bool is) {
    world_.probes[{2, 1}] = world_.probes[{3, 1}] = is ? W::silent() : W::constant(1);
  };
  world_.mute = {1};
  world_.pass(seconds(2));
  unreachable(true);
  EXPECT_EQ(after(seconds(5)), "");
  world_.mute.clear();
  world_.pause(1);
  EXPECT_EQ(after(seconds(2)), "");
  world_.cluster.fence(1);
  EXPECT_EQ(after(seconds(5)), "");
  world_.cluster.unfence(1);
  EXPECT_EQ(after(seconds(2)), "");
  world_.cluster.shut_down(1);
  EXPECT_EQ(after(seconds(5)), "");
  EXPECT_EQ(world_.changes, 0);
}

TEST_F(HealthPolicyTest, PausesAndLostSessionsAreFlappingButRestartsAreNot) {
  for (int i = 0; i < 5; ++i) {
    world_.cluster.register_broker(1, {.clean = i % 2 == 0});
    world_.pass(seconds(1));
    world_.cluster.unfence(1);
    ASSERT_EQ(after(seconds(2)), "");
  }
  for (const std::string expected : {"", "", "2 flapping"}) {
    world_.pause(2);
    world_.cluster.fence(2);
    world_.pass(milliseconds(800));
    world_.cluster.unfence(2);
    ASSERT_EQ(after(seconds(5)), expected);
  }
  EXPECT_EQ(after(seconds(20)), "2 flapping");
  EXPECT_EQ(after(seconds(6)), "");
}

TEST_F(HealthPolicyTest, HangsCountAcrossRestartsUnlessTheBrokerWasStopping) {
  world_.pass(seconds(1));
  for (int i = 0; i < 4; ++i) {
    world_.cluster.shut_down(1);
    world_.hang_and_restart(1);
    ASSERT_EQ(after(seconds(4)), "");
  }
  for (int hangs = 1; hangs <= 12; ++hangs) {
    world_.hang_and_restart(3);
    ASSERT_EQ(after(seconds(4)), hangs < 3 ? "" : "3 flapping") << hangs;
  }
  EXPECT_EQ(world_.changes, 1);
  EXPECT_EQ(after(seconds(30)), "");
}

TEST_F(HealthPolicyTest, ABrokerThatHangsAsSoonAsItIsUnfencedIsDemoted) {
  world_.pass(seconds(1));
  world_.cluster.fence(2);
  for (const std::string expected : {"", "", "2 flapping", "2 flapping"}) {
    world_.hang_once_unfenced(2);
    ASSERT_EQ(world_.state(), expected);
  }
  world_.mute.clear();
  world_.cluster.unfence(2);
  EXPECT_EQ(after(seconds(35)), "");
}

TEST_F(HealthPolicyTest, ABrokerThatDiesAfterOneBadReportIsNotDemoted) {
  world_.disks[2] = W::constant(2000);
  world_.hang_once_unfenced(2);
  EXPECT_EQ(world_.changes, 0);
}

TEST_F(HealthPolicyTest, ADiskThatKeepsStallingIsDemotedUntilTheStallsEnd) {
  world_.disks[3] = W::with_stalls(0, 1500);
  EXPECT_EQ(after(seconds(5)), "");
  world_.disks[3] = W::with_stalls(1500, 1500);
  EXPECT_EQ(after(seconds(2)), "3 flapping");
  world_.disks[3] = W::with_stalls(0, 1500);
  EXPECT_EQ(after(seconds(30)), "3 flapping") << "rarer stalls";
  world_.disks[3] = W::with_stalls(1500, 1);
  EXPECT_EQ(after(seconds(12)), "");
}

TEST_F(HealthPolicyTest, ALinkThatKeepsStallingDemotesOneEndUntilTheStallsEnd) {
  world_.set_link(1, 3, W::with_stalls(1700, 1700));
  EXPECT_EQ(after(seconds(2)), "3 flapping");
  world_.set_link(1, 3, W::with_stalls(0, 1700));
  EXPECT_EQ(after(seconds(30)), "3 flapping");
  world_.heal();
  EXPECT_EQ(after(seconds(12)), "");
  EXPECT_EQ(world_.changes, 2);
}

TEST_F(HealthPolicyTest, ShortPausesAreHeldAgainstTheBrokerThatRespondsLate) {
  world_.probes[{2, 1}] = W::with_stalls(700, 800);
  world_.probes[{3, 1}] = W::with_stalls(0, 800);
  EXPECT_EQ(after(seconds(5)), "1 flapping");
}

TEST_F(HealthPolicyTest, S103_StallsAreNoFindingIfOnePeerSawAPartOfOne) {
  world_.disks = {{1, W::with_stalls(1500, 3000)}, {2, W::with_stalls(0, 400)}};
  world_.probes[{2, 1}] = world_.probes[{3, 1}] = W::with_stalls(700, 900);
  world_.probes[{2, 3}] = W::with_stalls(0, 200);
  EXPECT_EQ(after(seconds(5)), "");
}

TEST_F(HealthPolicyTest, ASecondSlowDiskIsReportedAndDoesNotRestoreTheFirst) {
  world_.disks[3] = W::constant(2000);
  EXPECT_EQ(after(seconds(2)), "3 slow_disk");
  world_.disks[2] = W::constant(1200);
  EXPECT_EQ(after(seconds(60)), "2 (slow_disk), 3 slow_disk");
  EXPECT_EQ(world_.changes, 2);
  world_.disks[1] = W::constant(1500);
  EXPECT_EQ(after(seconds(22)), "") << "all are slow alike";
}

TEST_F(HealthPolicyTest, ASecondFullDiskIsReportedAndDoesNotRestoreTheFirst) {
  world_.full = {3};
  EXPECT_EQ(after(seconds(2)), "3 full_disk");
  world_.full = {2, 3};
  EXPECT_EQ(after(seconds(60)), "2 (full_disk), 3 full_disk");
  EXPECT_EQ(world_.changes, 2);
}

TEST_F(HealthPolicyTest, BelowTheFloorOnlyADiskThatIsSteadilyAndFarSlowerIsDemoted) {
  world_.disks = {{1, W::steady(15)}, {3, W::steady(80)}};
  world_.set_link(1, 2, W::steady(80));
  EXPECT_EQ(after(seconds(5)), "");
  world_.disks.erase(1);
  EXPECT_EQ(after(seconds(30)), "3 slow_disk");
  EXPECT_EQ(world_.changes, 1);
}

TEST_F(HealthPolicyTest, PausesOfAllBrokersAreNotFlapping) {
  for (int i = 0; i < 6; ++i) {
    for (const int id : {1, 2, 3}) world_.pause(id);
    ASSERT_EQ(after(seconds(4)), "");
  }
}

TEST_F(HealthPolicyTest, S102_AClearlyWorseBrokerTakesThePlaceOfTheDemotedOne) {
  world_.disks[1] = W::constant(500);
  EXPECT_EQ(after(seconds(2)), "1 slow_disk");
  world_.set_link(2, 3, W::constant(300));
  EXPECT_EQ(after(seconds(2)), "1 slow_disk, 3 (slow_link)");
  world_.set_link(2, 3, W::silent());
  EXPECT_EQ(after(seconds(2)), "1 (slow_disk), 3 cut_off");
  const int changes = world_.changes;
  EXPECT_EQ(after(seconds(60)), "1 (slow_disk), 3 cut_off");
  EXPECT_EQ(world_.changes, changes);
}

TEST_F(HealthPolicyTest, TheBlameMovesOnceTheOtherEndLosesASecondLink) {
  world_.set_link(1, 2, W::silent());
  EXPECT_EQ(after(seconds(2)), "2 cut_off");
  world_.set_link(1, 3, W::silent());
  EXPECT_EQ(after(seconds(2)), "1 cut_off");
}

TEST_F(HealthPolicyTest, OneOfTwoRunningBrokersIsOnlyReported) {
  world_.cluster.fence(3);
  world_.disks[1] = W::constant(500);
  EXPECT_EQ(after(seconds(2)), "1 (slow_disk)");
  world_.cluster.unfence(3);
  EXPECT_EQ(after(seconds(1)), "1 slow_disk");
  world_.cluster.fence(3);
  EXPECT_EQ(after(seconds(1)), "1 slow_disk");
  proto::UnregisterBrokerRequest request;
  request.set_broker(3);
  world_.cluster.commit(decide_unregister_broker(world_.cluster.image(), request).decision);
  EXPECT_EQ(after(seconds(2)), "");
}

TEST_F(HealthPolicyTest, TheSettingTurnsDemotionsIntoReportsAndBack) {
  world_.enabled = false;
  world_.set_link(1, 2, W::silent());
  EXPECT_EQ(after(seconds(5)), "2 (cut_off)");
  world_.enabled = true;
  EXPECT_EQ(after(seconds(1)), "2 cut_off");
  world_.enabled = false;
  EXPECT_EQ(after(milliseconds(100)), "2 (cut_off)");
  world_.heal();
  EXPECT_EQ(after(seconds(12)), "");
}

TEST(HealthPolicyProperty, EverySingleCutDemotesOneFixedEndForAsLongAsItLasts) {
  uint64_t seed = 0;
  for (const int32_t count : {3, 5}) {
    for (int32_t from = 1; from <= count; ++from) {
      for (int32_t to = 1; to <= count; ++to) {
        for (const bool both : {false, true}) {
          if (from == to) continue;
          HealthWorld world(count, ++seed);
          world.pass(seconds(1));
          world.probes[{from, to}] = HealthWorld::silent();
          if (both) world.probes[{to, from}] = HealthWorld::silent();
          world.pass(seconds(15));
          EXPECT_EQ(world.state(), absl::StrCat(both ? std::max(from, to) : to, " cut_off"));
          EXPECT_EQ(world.changes, 1) << from << " to " << to;
        }
      }
    }
  }
}

TEST(HealthPolicyProperty, TwoBrokersThatAreCutOffFromThreeAreBothDemoted) {
  HealthWorld world(5);
  for (const int32_t a : {1, 2}) {
    for (const int32_t b : {3, 4, 5}) world.set_link(a, b, HealthWorld::silent());
  }
  world.pass(seconds(3));
  EXPECT_EQ(world.state(), "1 cut_off, 2 cut_off");
}

// HealthWorld::pass() checks the minority after each change.
TEST(HealthPolicyProperty, S102_AnyFaultsLeadToASteadyMinorityAndAllReturn) {
  int demotions = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const auto count = static_cast<int32_t>(3 + seed % 4);
    HealthWorld world(count, seed);
    Random& random = world.cluster.random();
    const auto any = [&] {
      return static_cast<int32_t>(1 + random.below(static_cast<uint64_t>(count)));
    };
    const auto latency = [&] {
      return random.chance(30) ? HealthWorld::silent()
                               : HealthWorld::constant(20U << random.below(9));
    };
    for (int fault = 0; fault < 6; ++fault) {
      const int32_t broker = any();
      const uint64_t kind = random.below(10);
      if (kind < 4) {
        world.disks[broker] = latency();
      } else if (kind < 8) {
        const int32_t other = any();
        world.set_link(broker, other, latency());
      } else if (kind == 8) {
        world.full.insert(broker);
      } else {
        world.fail_over();
      }
      world.pass(milliseconds(100 * random.below(30)));
    }
    world.pass(seconds(45));
    const int changes = world.changes;
    world.pass(seconds(25));
    EXPECT_EQ(world.changes, changes) << "seed " << seed << ": " << world.state();
    demotions += world.demoted();
    world.heal();
    for (int waited = 0; waited <= 120 && !world.state().empty(); ++waited) world.pass(seconds(1));
    EXPECT_EQ(world.state(), "") << "seed " << seed;
  }
  EXPECT_GT(demotions, 10);
}

}  // namespace
}  // namespace barnabas::controller
