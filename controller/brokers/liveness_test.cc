#include "controller/brokers/liveness.h"

#include <gtest/gtest.h>

namespace barnabas::controller {
namespace {

using std::chrono::milliseconds;

constexpr Incarnation kFirstBroker{BrokerId{1}, BrokerEpoch{10}};
constexpr Incarnation kSecondBroker{BrokerId{2}, BrokerEpoch{20}};
constexpr Incarnation kThirdBroker{BrokerId{3}, BrokerEpoch{30}};

Instant at(int ms) { return Instant(milliseconds(ms)); }

class LivenessTest : public ::testing::Test {
 protected:
  LivenessTest() {
    for (Incarnation who : {kFirstBroker, kSecondBroker, kThirdBroker})
      liveness_.attached(who, at(0));
  }
  std::vector<Incarnation> fenced(int ms) { return liveness_.due(at(ms)).fence; }

  Liveness liveness_{Liveness::Options{}};
};

TEST_F(LivenessTest, ASilentBrokerIsFencedAfterTheSessionTimeoutAndOnce) {
  for (int ms = 0; ms <= 4000; ms += 400) {
    liveness_.heard(kFirstBroker, at(ms));
    liveness_.heard(kSecondBroker, at(ms));
    const auto due = liveness_.due(at(ms));
    EXPECT_EQ(due.fence,
              ms == 2000 ? std::vector<Incarnation>{kThirdBroker} : std::vector<Incarnation>{})
        << ms;
  }
}

TEST_F(LivenessTest, AClosedLinkIsProbedAtOnceAndARefusalFences) {
  liveness_.closed(kFirstBroker, at(100));
  const auto due = liveness_.due(at(100));
  EXPECT_EQ(due.probe, std::vector<Incarnation>{kFirstBroker});
  EXPECT_TRUE(due.fence.empty());
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
}

TEST_F(LivenessTest, AProcessThatAcceptsOrIsSilentIsGivenUntilItsDeadline) {
  liveness_.closed(kFirstBroker, at(100));
  liveness_.due(at(100));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kAccepted, at(101)));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kUnknown, at(101)));
  liveness_.heard(kSecondBroker, at(1500));
  liveness_.heard(kThirdBroker, at(1500));
  EXPECT_EQ(fenced(2000), std::vector<Incarnation>{kFirstBroker});
}

// A killed process with much memory is a while about its end: its links may go before its port.
TEST_F(LivenessTest, WhatStillListensIsProbedAgainUntilItIsRefusedOrHeard) {
  liveness_.closed(kFirstBroker, at(100));
  liveness_.due(at(100));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kAccepted, at(101)));
  for (const int due : {102, 104, 108, 116, 132, 164, 214, 264}) {
    EXPECT_TRUE(liveness_.due(at(due - 1)).probe.empty()) << due;
    EXPECT_EQ(liveness_.due(at(due)).probe, std::vector<Incarnation>{kFirstBroker}) << due;
    EXPECT_EQ(
        liveness_.probed(kFirstBroker, due < 264 ? Probe::kAccepted : Probe::kRefused, at(due)),
        due == 264);
  }
  liveness_.closed(kSecondBroker, at(900));
  liveness_.due(at(900));
  EXPECT_FALSE(liveness_.probed(kSecondBroker, Probe::kAccepted, at(901)));
  liveness_.attached(kSecondBroker, at(910));
  EXPECT_TRUE(liveness_.due(at(951)).probe.empty());
}

TEST_F(LivenessTest, S12_SeveralBrokersRefusedTogetherWaitForTheirDeadlines) {
  for (Incarnation who : {kFirstBroker, kSecondBroker, kThirdBroker})
    liveness_.closed(who, at(100));
  EXPECT_EQ(liveness_.due(at(100)).probe.size(), 3u);
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  EXPECT_FALSE(liveness_.probed(kSecondBroker, Probe::kRefused, at(102)));
  EXPECT_FALSE(liveness_.probed(kThirdBroker, Probe::kRefused, at(103)));
  // They converge all the same.
  liveness_.fenced(kFirstBroker);
  EXPECT_EQ(fenced(2000), (std::vector<Incarnation>{kSecondBroker, kThirdBroker}));
}

// Its disk may be gone, or it may hold all that is left: who can tell, while nobody has missed it?
TEST_F(LivenessTest, S10_NoBrokerIsFencedWhileAnotherIsOverdue) {
  liveness_.heard(kSecondBroker, at(1200));
  liveness_.heard(kThirdBroker, at(1900));
  EXPECT_TRUE(fenced(2000).empty());
  EXPECT_EQ(liveness_.next(), at(3200));
  liveness_.heard(kSecondBroker, at(2050));
  EXPECT_EQ(liveness_.next(), at(2000));
  EXPECT_EQ(fenced(2050), std::vector<Incarnation>{kFirstBroker});
}

TEST_F(LivenessTest, S10_ThoseWhoseSilenceOverlapsAreFencedTogether) {
  liveness_.heard(kSecondBroker, at(1200));
  for (int ms : {1900, 2300, 2700}) {
    liveness_.heard(kThirdBroker, at(ms));
    EXPECT_TRUE(fenced(ms + 100).empty());
  }
  liveness_.heard(kThirdBroker, at(3100));
  EXPECT_EQ(fenced(3200), (std::vector<Incarnation>{kFirstBroker, kSecondBroker}));
}

TEST_F(LivenessTest, S10_ARefusedBrokerWaitsForOneThatIsOverdueAndNotForItsOwnTimeout) {
  liveness_.heard(kFirstBroker, at(900));
  liveness_.heard(kThirdBroker, at(900));
  liveness_.closed(kFirstBroker, at(1000));
  liveness_.due(at(1000));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(1001)));
  EXPECT_TRUE(fenced(1001).empty());
  liveness_.heard(kSecondBroker, at(1100));
  EXPECT_EQ(fenced(1100), std::vector<Incarnation>{kFirstBroker});
}

TEST_F(LivenessTest, ADeadBrokerWaitsForOthersNotLongerThanAnotherSessionTimeout) {
  // There is always one that is overdue, and never one whose time is over.
  for (int ms = 1400; ms <= 3900; ms += 100) {
    if (ms % 700 == 0) liveness_.heard(kSecondBroker, at(ms));
    if (ms % 800 == 0) liveness_.heard(kThirdBroker, at(ms));
  }
  liveness_.heard(kSecondBroker, at(3300));
  liveness_.heard(kThirdBroker, at(3300));
  EXPECT_TRUE(fenced(3900).empty());
  EXPECT_EQ(fenced(4000), std::vector<Incarnation>{kFirstBroker});
}

TEST_F(LivenessTest, S10_ARegisteredBrokerThatNeverAttachesIsFenced) {
  const Incarnation next{kFirstBroker.broker, BrokerEpoch{11}};
  liveness_.registered(next, at(100));
  liveness_.heard(kSecondBroker, at(2000));
  liveness_.heard(kThirdBroker, at(2000));
  EXPECT_EQ(fenced(2100), std::vector<Incarnation>{next});
}

TEST_F(LivenessTest, S10_TheDetachedAreFencedWithTheFirstWhoseTimeIsOver) {
  liveness_.heard(kSecondBroker, at(400));
  liveness_.closed(kSecondBroker, at(500));
  liveness_.due(at(500));
  liveness_.heard(kThirdBroker, at(1900));
  // Two would have until 2400.
  EXPECT_EQ(fenced(2000), (std::vector<Incarnation>{kFirstBroker, kSecondBroker}));
}

TEST_F(LivenessTest, S12_TwoDeathsFarApartAreTwoDeaths) {
  liveness_.closed(kFirstBroker, at(100));
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  liveness_.fenced(kFirstBroker);
  liveness_.heard(kThirdBroker, at(600));
  liveness_.closed(kSecondBroker, at(699));
  EXPECT_TRUE(liveness_.probed(kSecondBroker, Probe::kRefused, at(700)));
}

TEST_F(LivenessTest, S12_AnAnnouncedStopIsNoSignOfABrokenPath) {
  liveness_.stopping(kFirstBroker);
  liveness_.stopping(kSecondBroker);
  liveness_.closed(kFirstBroker, at(100));
  liveness_.closed(kSecondBroker, at(100));
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  EXPECT_TRUE(liveness_.probed(kSecondBroker, Probe::kRefused, at(101)));
}

TEST_F(LivenessTest, S12_ALateProbeDoesNotTouchTheNextIncarnation) {
  liveness_.closed(kFirstBroker, at(100));
  liveness_.due(at(100));
  const Incarnation next{kFirstBroker.broker, BrokerEpoch{11}};
  liveness_.attached(next, at(110));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(120)));
  EXPECT_TRUE(liveness_.is_attached(next));
  EXPECT_FALSE(liveness_.is_attached(kFirstBroker));
}

TEST_F(LivenessTest, ABrokerThatHasAttachedAgainIsNotFencedByALateRefusal) {
  liveness_.closed(kFirstBroker, at(100));
  liveness_.due(at(100));
  liveness_.attached(kFirstBroker, at(110));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(120)));
}

TEST_F(LivenessTest, S12_ANewActiveControllerProbesWhoDoesNotAttachPromptly) {
  Liveness fresh{Liveness::Options{}};
  fresh.reset({kFirstBroker, kSecondBroker}, at(0));
  EXPECT_EQ(fresh.next(), at(200));
  fresh.attached(kSecondBroker, at(50));
  const auto due = fresh.due(at(200));
  EXPECT_EQ(due.probe, std::vector<Incarnation>{kFirstBroker});
  EXPECT_TRUE(due.fence.empty());
  fresh.heard(kSecondBroker, at(1800));
  EXPECT_EQ(fresh.due(at(2000)).fence, std::vector<Incarnation>{kFirstBroker});
}

TEST_F(LivenessTest, S30_ANewActiveControllerFencesAbsentBrokersTogether) {
  liveness_.reset({kFirstBroker, kSecondBroker, kThirdBroker}, at(0));
  liveness_.attached(kThirdBroker, at(50));
  liveness_.due(at(200));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(201)));
  EXPECT_FALSE(liveness_.probed(kSecondBroker, Probe::kRefused, at(201)));
  liveness_.heard(kThirdBroker, at(1800));
  EXPECT_EQ(fenced(2000), (std::vector<Incarnation>{kFirstBroker, kSecondBroker}));
}

TEST_F(LivenessTest, AnAbsentBrokerIsFencedSoonAfterTheOthersHaveAttached) {
  liveness_.reset({kFirstBroker, kSecondBroker}, at(0));
  liveness_.due(at(200));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(200)));
  liveness_.attached(kSecondBroker, at(220));
  EXPECT_EQ(liveness_.due(at(250)).probe, std::vector<Incarnation>{kFirstBroker});
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(251)));
}

TEST_F(LivenessTest, AFencedBrokerThatIsHeardAgainCountsAsAliveAgain) {
  EXPECT_EQ(fenced(2000).size(), 3u);
  for (Incarnation who : {kFirstBroker, kSecondBroker, kThirdBroker}) liveness_.fenced(who);
  EXPECT_EQ(liveness_.next(), std::nullopt);
  liveness_.heard(kFirstBroker, at(2100));
  EXPECT_EQ(liveness_.next(), at(4100));
}

// What is late or old changes nothing.
TEST_F(LivenessTest, S12_AnEarlierIncarnationIsNeitherAttachedNorHeardNorFenced) {
  const Incarnation next{kFirstBroker.broker, BrokerEpoch{11}};
  liveness_.attached(next, at(100));
  liveness_.attached(kFirstBroker, at(200));
  EXPECT_TRUE(liveness_.is_attached(next));
  EXPECT_FALSE(liveness_.is_attached(kFirstBroker));
  liveness_.heard(kFirstBroker, at(300));
  liveness_.closed(kFirstBroker, at(300));
  liveness_.fenced(kFirstBroker);
  EXPECT_TRUE(liveness_.is_attached(next));
  EXPECT_EQ(liveness_.last_heard(next), at(100));
  EXPECT_EQ(liveness_.last_heard(kFirstBroker), std::nullopt);
  EXPECT_TRUE(liveness_.due(at(300)).probe.empty());
}

TEST_F(LivenessTest, S10_RegisteringAgainGivesNoMoreTime) {
  const Incarnation next{kFirstBroker.broker, BrokerEpoch{11}};
  liveness_.registered(next, at(100));
  liveness_.registered(next, at(1500));
  liveness_.heard(kSecondBroker, at(2000));
  liveness_.heard(kThirdBroker, at(2000));
  EXPECT_EQ(fenced(2100), std::vector<Incarnation>{next});
}

TEST_F(LivenessTest, S12_ARefusedBrokerThatIsBackIsNoSignOfABrokenPath) {
  liveness_.closed(kFirstBroker, at(100));
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  liveness_.attached(kFirstBroker, at(110));
  liveness_.closed(kSecondBroker, at(120));
  EXPECT_TRUE(liveness_.probed(kSecondBroker, Probe::kRefused, at(121)));
}

// Others became active, and what this process had seen before does not count for them.
TEST_F(LivenessTest, ANewActiveControllerKnowsNothingOfEarlierRefusals) {
  liveness_.closed(kFirstBroker, at(100));
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  liveness_.reset({kSecondBroker, kThirdBroker}, at(110));
  liveness_.closed(kSecondBroker, at(120));
  EXPECT_TRUE(liveness_.probed(kSecondBroker, Probe::kRefused, at(121)));
}

TEST_F(LivenessTest, AFencedAndClosedBrokerIsNeitherProbedNorFencedAgain) {
  liveness_.closed(kFirstBroker, at(100));
  EXPECT_TRUE(liveness_.probed(kFirstBroker, Probe::kRefused, at(101)));
  liveness_.fenced(kFirstBroker);
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(102)));
  liveness_.heard(kFirstBroker, at(200));  // a message that was under way
  EXPECT_EQ(liveness_.last_heard(kFirstBroker), std::nullopt);
  liveness_.heard(kSecondBroker, at(2000));
  liveness_.heard(kThirdBroker, at(2000));
  EXPECT_TRUE(fenced(2200).empty());
}

TEST_F(LivenessTest, AFencedButAttachedBrokerIsNotFencedAgainForATimeoutOrAClose) {
  liveness_.fenced(kFirstBroker);  // it asked for it
  liveness_.heard(kSecondBroker, at(2000));
  liveness_.heard(kThirdBroker, at(2000));
  EXPECT_TRUE(fenced(2100).empty());
  liveness_.closed(kFirstBroker, at(2200));
  liveness_.due(at(2200));
  EXPECT_FALSE(liveness_.probed(kFirstBroker, Probe::kRefused, at(2201)));
}

TEST_F(LivenessTest, TimeInWhichThisProcessStoodStillDoesNotCount) {
  liveness_.stalled(milliseconds(5000));
  EXPECT_TRUE(fenced(5000).empty());
  EXPECT_EQ(fenced(7000).size(), 3u);
}

}  // namespace
}  // namespace barnabas::controller
