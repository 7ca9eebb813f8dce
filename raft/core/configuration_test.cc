// Who votes, as a value: what changes keep in common, what goes into logs, and what a log
// remembers.

#include "raft/core/configuration.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "raft/core/configuration_history.h"
#include "raft/core/quorum.h"
#include "raft/core/votes.h"

namespace barnabas::raft {
namespace {

VoterId voter_of(int32_t id) { return {ControllerId{id}, Uuid()}; }
Configuration voters(std::initializer_list<int32_t> ids) {
  Configuration out;
  for (const int32_t id : ids) out.voters[voter_of(id)] = Endpoint();
  return out;
}

// Those of 1 to 6 whose bits are set.
Configuration voters_of(unsigned set) {
  Configuration out;
  for (int32_t id = 1; id <= 6; ++id) {
    if (((set >> (id - 1)) & 1U) != 0) out = out.with(voter_of(id), Endpoint());
  }
  return out;
}

// Would an entry that is on the disks of `set` count as committed?
bool commits(const Configuration& configuration, const Configuration& set) {
  return reached_by_majority(configuration, [&set](const VoterId& one) {
           return LogIndex{set.contains(one) ? 1 : 0};
         }) == LogIndex{1};
}

bool elects(const Configuration& configuration, const Configuration& set) {
  Votes votes;
  for (const auto& [one, endpoint] : set.voters) votes.record(one, true, false);
  return votes.won(configuration, configuration);
}

// Every set of voters, every change of one, every majority: whoever is elected by one configuration
// was voted for by somebody who has what the other one has committed.
TEST(Configuration, I15_MajoritiesOfConfigurationsOneVoterApartAlwaysIntersect) {
  constexpr unsigned kAll = 1U << 6;
  for (unsigned before = 1; before < kAll; ++before) {
    const Configuration one = voters_of(before);
    for (int32_t id = 1; id <= 6; ++id) {
      const Configuration other = one.contains(voter_of(id)) ? one.without(voter_of(id))
                                                             : one.with(voter_of(id), Endpoint());
      ASSERT_EQ(count_differing_voters(one, other), 1U);
      for (unsigned set = 0; set < kAll; ++set) {
        const Configuration rest = voters_of(~set & (kAll - 1));
        ASSERT_FALSE(commits(one, voters_of(set)) && elects(other, rest))
            << "voters " << before << ", changed by " << id << ", committed on " << set;
      }
    }
  }
}

TEST(Configuration, TwoVotersApartThereAreMajoritiesWithNobodyInCommon) {
  const Configuration before = voters({1, 2, 3});
  const Configuration after = before.with(voter_of(4), Endpoint()).with(voter_of(5), Endpoint());
  EXPECT_EQ(count_differing_voters(before, after), 2U);
  EXPECT_TRUE(commits(before, voters({1, 2})));
  EXPECT_TRUE(elects(after, voters({3, 4, 5})));
}

TEST(Configuration, MajorityAgreesWithCounting) {
  for (unsigned set = 1; set < 256; ++set) {
    Configuration configuration;
    for (int32_t id = 0; id < 8; ++id) {
      if ((set >> id) & 1U) configuration.voters[voter_of(id)] = Endpoint();
    }
    const auto half = static_cast<size_t>(__builtin_popcount(set));
    EXPECT_TRUE(2 * configuration.majority() > half && 2 * (configuration.majority() - 1) <= half);
  }
}

TEST(Configuration, ComesBackFromItsBytesAndDamageIsRefused) {
  const auto random = seeded_random(4);
  Configuration configuration;
  for (int32_t id = 1; id <= 5; ++id) {
    configuration.voters[{ControllerId{id}, Uuid::make(*random)}] = {
        "host-" + std::to_string(id), static_cast<uint16_t>(9000 + id)};
  }
  const std::string bytes = encode_configuration(configuration);
  const auto back = decode_configuration(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(*back, configuration);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_configuration(std::string_view(bytes).substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(decode_configuration(bytes + "x").ok());
  EXPECT_FALSE(decode_configuration(encode_configuration(Configuration())).ok());
}

TEST(ConfigurationHistory, TheNewestHoldsAndCuttingItsEntryGivesBackTheOneBefore) {
  ConfigurationHistory history({LogIndex{0}, voters({1, 2, 3})});
  history.append(LogIndex{5}, voters({1, 2, 3, 4}));
  history.append(LogIndex{9}, voters({2, 3, 4}));
  EXPECT_EQ(history.latest().index, LogIndex{9});
  EXPECT_EQ(history.before_latest().index, LogIndex{5});
  history.truncate_above(LogIndex{9});
  EXPECT_EQ(history.latest().index, LogIndex{9});
  history.truncate_above(LogIndex{8});
  EXPECT_EQ(history.latest().configuration, voters({1, 2, 3, 4}));
  history.truncate_above(LogIndex{0});
  EXPECT_EQ(history.latest().configuration, voters({1, 2, 3}));
  EXPECT_EQ(history.before_latest(), history.latest());
}

TEST(ConfigurationHistory, KnowsWhichOneHeldAtAnEntryAlsoWhenTheLogWasCut) {
  ConfigurationHistory history({LogIndex{0}, voters({1})});
  history.append(LogIndex{5}, voters({1, 2}));
  history.append(LogIndex{9}, voters({1, 2, 3}));
  history.compact(LogIndex{4});
  EXPECT_EQ(history.at(LogIndex{4}).index, LogIndex{0});
  EXPECT_EQ(history.at(LogIndex{5}).index, LogIndex{5});
  history.compact(LogIndex{7});
  EXPECT_EQ(history.at(LogIndex{8}).configuration, voters({1, 2}));
  EXPECT_EQ(history.at(LogIndex{100}).configuration, voters({1, 2, 3}));
  history.restart_behind({LogIndex{50}, voters({7})});
  EXPECT_EQ(history.latest().configuration, voters({7}));
}

// What was committed before a change may lie whole only on the one that is going.
TEST(Votes, S6_WhileAChangeIsPendingEverybodyMeansThoseBeforeItToo) {
  Votes votes;
  votes.record(voter_of(1), true, true);
  votes.record(voter_of(2), true, true);
  EXPECT_TRUE(votes.won(voters({1, 2}), voters({1, 2})));
  EXPECT_FALSE(votes.won(voters({1, 2}), voters({1, 2, 3})));
  votes.record(voter_of(3), true, false);
  EXPECT_TRUE(votes.won(voters({1, 2}), voters({1, 2, 3})));
  EXPECT_FALSE(Votes().won(Configuration(), Configuration()));
}

}  // namespace
}  // namespace barnabas::raft
