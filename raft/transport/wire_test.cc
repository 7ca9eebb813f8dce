#include "raft/transport/wire.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "raft/core/describe.h"

namespace barnabas::raft {
namespace {

FrameHead a_head() {
  const auto random = seeded_random(1);
  return {"cluster",
          {ControllerId{1}, Uuid::make(*random)},
          {ControllerId{2}, Uuid::make(*random)},
          Term{7},
          3,
          99};
}

std::vector<Body> all_bodies() {
  const EntryId id{LogIndex{5}, Term{2}};
  return {
      PreVoteRequest{Term{8}, id},
      PreVoteReply{Term{8}, true, true},
      VoteRequest{id},
      VoteRequest{id, true},
      TimeoutNow{},
      VoteReply{true, false},
      AppendRequest{id,
                    LogIndex{4},
                    {{LogIndex{6}, Term{2}, Buffer::copy("x")}, {LogIndex{7}, Term{3}, Buffer()}}},
      AppendReply{false, LogIndex{1}, LogIndex{2}, id},
      Heartbeat{LogIndex{9}, 12},
      HeartbeatReply{12, LogIndex{8}},
      VoteReply{true, true, {id, Configuration().with({ControllerId{4}, Uuid()}, {"four", 9094})}},
      SnapshotOffer{id, 1000, 0xdeadbeef}};
}

Configuration a_configuration() {
  const auto random = seeded_random(8);
  return Configuration()
      .with({ControllerId{1}, Uuid::make(*random)}, {"one", 9093})
      .with({ControllerId{4}, Uuid()}, {"four", 9094});
}

TEST(Wire, EveryMessageComesBackAsItWas) {
  for (const Body& body : all_bodies()) {
    const auto frame = decode(encode(a_head(), body));
    ASSERT_TRUE(frame.ok()) << frame.status();
    EXPECT_EQ(frame->head.cluster_id, "cluster");
    EXPECT_EQ(frame->head.from, a_head().from);
    EXPECT_EQ(frame->head.boot, 3U);
    EXPECT_EQ(frame->head.request_id, 99U);
    const Message sent{a_head().from, a_head().to, Term{7}, 3, body};
    const Message got{frame->head.from, frame->head.to, frame->head.term, frame->head.boot,
                      std::get<Body>(frame->body)};
    EXPECT_EQ(describe(got), describe(sent));
  }
}

TEST(Wire, ANodeThatLostItsStateIsOfferedAnothers) {
  const auto wanted = decode(encode(a_head(), TransferBody(StateWanted{LogIndex{77}})));
  ASSERT_TRUE(wanted.ok()) << wanted.status();
  EXPECT_EQ(std::get<StateWanted>(std::get<TransferBody>(wanted->body)).at_least, LogIndex{77});
  EXPECT_FALSE(decode(encode(a_head(), TransferBody(StateWanted{LogIndex{-1}}))).ok());
  const SnapshotOffer offer{{LogIndex{80}, Term{3}}, 1000, 7, {LogIndex{6}, a_configuration()}};
  const auto found = decode(encode(a_head(), TransferBody(StateFound{offer})));
  ASSERT_TRUE(found.ok()) << found.status();
  const SnapshotOffer& got = std::get<StateFound>(std::get<TransferBody>(found->body)).snapshot;
  EXPECT_EQ(got.last, offer.last);
  EXPECT_EQ(got.checksum, offer.checksum);
  EXPECT_EQ(got.configuration, offer.configuration);
}

TEST(Wire, WhoVotesTravelsInEntriesOffersAndIntroductions) {
  const EntryId id{LogIndex{5}, Term{2}};
  const ConfigurationAt configuration{LogIndex{6}, a_configuration()};
  const Buffer payload = Buffer::own(encode_configuration(a_configuration()));
  const auto append = decode(encode(
      a_head(), Body(AppendRequest{id, LogIndex{4}, {{LogIndex{6}, Term{2}, payload, true}}})));
  ASSERT_TRUE(append.ok()) << append.status();
  const Entry& entry = std::get<AppendRequest>(std::get<Body>(append->body)).entries.at(0);
  EXPECT_EQ(entry.kind(), EntryKind::kConfiguration);
  EXPECT_EQ(*decode_configuration(entry.payload.view()), a_configuration());
  const auto offer =
      decode(encode(a_head(), Body(SnapshotOffer{id, 1000, 0xdeadbeef, configuration})));
  ASSERT_TRUE(offer.ok()) << offer.status();
  EXPECT_EQ(std::get<SnapshotOffer>(std::get<Body>(offer->body)).configuration, configuration);
  const Introduction sent{FormationState::kFormed, {"c", {}}, {"here", 9093}, configuration};
  const auto said = decode(encode(a_head(), FormationBody(sent)));
  ASSERT_TRUE(said.ok()) << said.status();
  const auto& got = std::get<Introduction>(std::get<FormationBody>(said->body));
  EXPECT_EQ(got.endpoint, sent.endpoint);
  EXPECT_EQ(got.configuration, configuration);
}

TEST(Wire, S6_WhichStartALeaderKnowsOfTravelsWithWhatItHasCommitted) {
  const auto append = decode(encode(a_head(), Body(AppendRequest{{}, LogIndex{4}, {}, 17})));
  ASSERT_TRUE(append.ok()) << append.status();
  EXPECT_EQ(std::get<AppendRequest>(std::get<Body>(append->body)).receiver_boot, 17U);
  const auto beat = decode(encode(a_head(), Body(Heartbeat{LogIndex{4}, 2, 18})));
  ASSERT_TRUE(beat.ok()) << beat.status();
  EXPECT_EQ(std::get<Heartbeat>(std::get<Body>(beat->body)).receiver_boot, 18U);
}

TEST(Wire, F24_WhatALeaderRemembersOfTheVotersTravelsWithItsHeartbeat) {
  const Recollection remembered{
      {5, 55}, {Term{4}, LogIndex{100}, Term{4}}, {Term{3}, LogIndex{70}, Term{2}}};
  const auto beat =
      decode(encode(a_head(), Body(Heartbeat{LogIndex{4}, 2}), {{a_head().to, remembered}}));
  ASSERT_TRUE(beat.ok()) << beat.status();
  EXPECT_EQ(std::get<Heartbeat>(std::get<Body>(beat->body)).round, 2U);
  ASSERT_EQ(beat->acquaintances.size(), 1U);
  EXPECT_EQ(beat->acquaintances[0].voter, a_head().to);
  EXPECT_EQ(beat->acquaintances[0].remembered, remembered);
}

TEST(Wire, S6_WhomAVoterRemembersTravelsWithItsConditionalVote) {
  const RememberedVoters remembered{{LogIndex{6}, Term{2}}, a_configuration()};
  const auto pre = decode(encode(a_head(), Body(PreVoteReply{Term{8}, true, true, remembered})));
  ASSERT_TRUE(pre.ok()) << pre.status();
  EXPECT_EQ(std::get<PreVoteReply>(std::get<Body>(pre->body)).remembered, remembered);
  const auto vote = decode(encode(a_head(), Body(VoteReply{false, true, remembered})));
  ASSERT_TRUE(vote.ok()) << vote.status();
  EXPECT_EQ(std::get<VoteReply>(std::get<Body>(vote->body)).remembered, remembered);
  const auto nothing = decode(encode(a_head(), Body(VoteReply{true, true})));
  ASSERT_TRUE(nothing.ok()) << nothing.status();
  EXPECT_EQ(std::get<VoteReply>(std::get<Body>(nothing->body)).remembered, RememberedVoters());
}

TEST(Wire, AnEntryThatShouldSayWhoVotesAndDoesNotIsRefused) {
  const EntryId id{LogIndex{5}, Term{2}};
  const auto append = decode(encode(
      a_head(),
      Body(AppendRequest{id, LogIndex{4}, {{LogIndex{6}, Term{2}, Buffer::copy("x"), true}}})));
  EXPECT_FALSE(append.ok());
}

TEST(Wire, TruncatedAndDamagedFramesAreRefusedOrReadButNeverCrash) {
  const auto random = seeded_random(2);
  for (const Body& body : all_bodies()) {
    const std::string whole = encode(a_head(), body);
    for (size_t size = 0; size < whole.size(); ++size) {
      (void)decode(std::string_view(whole).substr(0, size));
    }
    for (int round = 0; round < 500; ++round) {
      std::string damaged = whole;
      damaged[random->below(damaged.size())] = static_cast<char>(random->below(256));
      const auto frame = decode(damaged);
      if (!frame.ok()) continue;
      EXPECT_GE(frame->head.term, Term{0});
    }
  }
}

TEST(Wire, EntriesThatDoNotFollowEachOtherAreRefused) {
  const EntryId previous{LogIndex{5}, Term{2}};
  for (const Entry& wrong :
       {Entry{LogIndex{7}, Term{2}, Buffer()}, Entry{LogIndex{6}, Term{1}, Buffer()}}) {
    const auto frame = decode(encode(a_head(), Body(AppendRequest{previous, {}, {wrong}})));
    EXPECT_TRUE(absl::IsInvalidArgument(frame.status()));
  }
}

TEST(Wire, NegativeNumbersAreRefused) {
  EXPECT_FALSE(decode(encode(a_head(), Body(Heartbeat{LogIndex{-1}, 1}))).ok());
  FrameHead head = a_head();
  head.term = Term{-1};
  EXPECT_FALSE(decode(encode(head, Body(VoteReply{}))).ok());
}

TEST(Wire, ANoteKeepsItsBytes) {
  const std::string bytes("a\0\xff", 3);
  const absl::StatusOr<Frame> frame = decode(encode(FrameHead{}, Note{bytes}));
  ASSERT_TRUE(frame.ok()) << frame.status();
  EXPECT_EQ(std::get<Note>(frame->body).bytes, bytes);
}

}  // namespace
}  // namespace barnabas::raft
