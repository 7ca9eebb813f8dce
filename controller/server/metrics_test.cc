#include "controller/server/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

using testing::HasSubstr;
using testing::Not;

class ControllerMetricsTest : public testing::Test {
 protected:
  ControllerMetricsTest() {
    for (int broker : {1, 2}) cluster_.start(broker);
  }

  std::string text(const ControllerFacts& facts, Instant now = Instant(std::chrono::seconds(1))) {
    Exposition out;
    metrics_.collect(facts, now, out);
    return out.text();
  }

  // What stands behind a name.
  static std::string value(const std::string& shown, const std::string& name) {
    const size_t at = shown.find("\n" + name + " ");
    if (at == std::string::npos) return "";
    const size_t begin = at + name.size() + 2;
    return shown.substr(begin, shown.find('\n', begin) - begin);
  }

  Cluster cluster_;
  ControllerMetrics metrics_{ControllerId{1}, "/"};
};

TEST_F(ControllerMetricsTest, TheClusterIsCountedFromItsImage) {
  cluster_.create("board", {{1, 2}, {2, 1}});
  cluster_.create("alone", {{2}});
  cluster_.fence(2);
  const ClusterFacts facts = collect_cluster_facts(cluster_.image());
  EXPECT_EQ(facts.topics, 2);
  EXPECT_EQ(facts.partitions, 3);
  EXPECT_EQ(facts.leaderless, 1);     // alone-0
  EXPECT_EQ(facts.not_preferred, 1);  // board-1 is led by 1
  EXPECT_EQ(facts.under_replicated, 3);
  EXPECT_EQ(facts.brokers_alive, 1);
  EXPECT_EQ(facts.brokers_fenced, 1);
  EXPECT_EQ(facts.metadata_index, cluster_.image().index().value());
}

TEST_F(ControllerMetricsTest, UncleanElectionsAreCountedFromTheFirstLookOn) {
  cluster_.create("fast", {{1, 2}},
                  {{"unclean.leader.election.enable", "true"}, {"acks.durability", "replicated"}});
  const auto unclean = [&] {
    cluster_.fence(2);
    cluster_.fence(1);
    cluster_.start(2, {.wiped = true});
    cluster_.start(1);
  };
  unclean();
  const auto before = static_cast<int64_t>(cluster_.partition("fast").lineage.value());
  ASSERT_GT(before, 0);
  UncleanElections elections;
  elections.update(metadata::Image());  // of a controller with an empty disk
  elections.update(cluster_.image());
  EXPECT_EQ(elections.count(), 0);  // history
  elections.update(cluster_.image());
  EXPECT_EQ(elections.count(), 0);
  unclean();
  elections.update(cluster_.image());
  EXPECT_EQ(elections.count(),
            static_cast<int64_t>(cluster_.partition("fast").lineage.value()) - before);
  EXPECT_GT(elections.count(), 0);
  const int64_t counted = elections.count();
  elections.update(cluster_.image());
  EXPECT_EQ(elections.count(), counted);
}

TEST_F(ControllerMetricsTest, EveryFactIsShownUnderItsOwnName) {
  ControllerFacts facts;
  facts.active = true;
  facts.sessions = 11;
  facts.hand_overs = 60;
  facts.cut_off_brokers = 61;
  facts.unclean_elections = 12;
  facts.cluster = {13, 14, 15, 16, 17, 18, 19, 20};
  facts.cluster.waiting_elections = 29;
  facts.quorum.cluster_id = "castle";
  facts.quorum.role = "leader";
  facts.quorum.term = Term{21};
  facts.quorum.vote = ControllerId{2};
  facts.quorum.leader = ControllerId{1};
  facts.quorum.commit = LogIndex{22};
  facts.quorum.last = LogIndex{23};
  facts.quorum.trouble = "it has cut its log";
  facts.quorum.counters.sent_messages = 24;
  facts.quorum.counters.sent_bytes = 25;
  facts.quorum.counters.received_messages = 26;
  facts.quorum.counters.received_bytes = 27;
  facts.quorum.counters.terms_led = 28;
  const std::string shown = text(facts);
  for (const char* line : {
           "barnabas_info{role=\"controller\",node=\"1\",cluster=\"castle\"} 1",
           "kafka_controller_kafkacontroller_activecontrollercount 1",
           "barnabas_controller_sessions 11",
           "barnabas_controller_handovers_total 60",
           "barnabas_controller_cut_off_brokers 61",
           "kafka_controller_controllerstats_uncleanleaderelections_total 12",
           "kafka_controller_kafkacontroller_globaltopiccount 13",
           "kafka_controller_kafkacontroller_globalpartitioncount 14",
           "kafka_controller_kafkacontroller_offlinepartitionscount 15",
           "kafka_controller_kafkacontroller_preferredreplicaimbalancecount 16",
           "barnabas_cluster_under_replicated_partitions 17",
           "kafka_controller_kafkacontroller_activebrokercount 18",
           "kafka_controller_kafkacontroller_fencedbrokercount 19",
           "barnabas_metadata_index 20",
           "barnabas_cluster_waiting_elections 29",
           "kafka_server_raftmetrics_current_epoch 21",
           "kafka_server_raftmetrics_current_vote 2",
           "kafka_server_raftmetrics_current_leader 1",
           "kafka_server_raftmetrics_high_watermark 22",
           "kafka_server_raftmetrics_log_end_offset 23",
           "barnabas_quorum_trouble 1",
           "kafka_server_raftchannelmetrics_request_total 24",
           "kafka_server_raftchannelmetrics_outgoing_byte_total 25",
           "kafka_server_raftchannelmetrics_response_total 26",
           "kafka_server_raftchannelmetrics_incoming_byte_total 27",
           "barnabas_quorum_terms_led_total 28",
       }) {
    EXPECT_THAT(shown, HasSubstr("\n" + std::string(line) + "\n"));
  }
  EXPECT_THAT(text(ControllerFacts()), HasSubstr("\nbarnabas_quorum_trouble 0\n"));
  ControllerFacts spare;
  spare.quorum.trouble = "this node has no vote";
  spare.quorum.spare = true;
  EXPECT_THAT(text(spare), HasSubstr("\nbarnabas_quorum_trouble 0\n")) << "nobody counts on it";
  const std::filesystem::space_info space = std::filesystem::space("/");
  EXPECT_THAT(shown, HasSubstr("\nbarnabas_disk_total_bytes "));
  EXPECT_LT(space.available, space.capacity);  // else the next line says nothing
  EXPECT_NE(value(shown, "barnabas_disk_free_bytes"), value(shown, "barnabas_disk_total_bytes"));
}

TEST_F(ControllerMetricsTest, WhereNobodyLeadsItSaysSo) {
  ControllerFacts facts;
  facts.quorum.role = "candidate";
  const std::string shown = text(facts);
  EXPECT_THAT(shown, HasSubstr("kafka_controller_kafkacontroller_activecontrollercount 0\n"));
  EXPECT_THAT(shown, HasSubstr("kafka_server_raftmetrics_current_state{current_state="
                               "\"candidate\"} 1\n"));
  EXPECT_THAT(shown, HasSubstr("kafka_server_raftmetrics_current_leader -1\n"));
  EXPECT_THAT(shown, HasSubstr("barnabas_disk_free_bytes "));
}

TEST_F(ControllerMetricsTest, TheLeaderTellsWhichVotersItHasLostAndOthersDoNot) {
  ControllerFacts facts;
  facts.active = true;
  facts.quorum.role = "leader";
  facts.quorum.last = LogIndex{100};
  using std::chrono::seconds;
  // Of itself it has never heard; and who does not vote is not missed.
  facts.quorum.members = {{ControllerId{1}, {}, LogIndex{100}, seconds(40)},
                          {ControllerId{2}, {}, LogIndex{98}, std::chrono::milliseconds(100)},
                          {ControllerId{3}, {}, LogIndex{40}, seconds(30)}};
  raft::ProgressView learner{ControllerId{4}, {}, LogIndex{1}, seconds(50)};
  learner.kind = raft::MemberKind::kLearner;
  facts.quorum.members.push_back(learner);
  const std::string shown = text(facts);
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voter_contact_age_seconds{voter=\"1\"} 0\n"));
  EXPECT_THAT(shown, Not(HasSubstr("{voter=\"4\"}")));
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voters 3\n"));
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voters_lost 1\n"));
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voter_lag_entries{voter=\"3\"} 60\n"));
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voter_contact_age_seconds{voter=\"3\"} 30\n"));
  facts.active = false;
  EXPECT_THAT(text(facts), HasSubstr("barnabas_quorum_voters_lost 0\n"));
  EXPECT_THAT(text(facts), Not(HasSubstr("barnabas_quorum_voter_lag_entries")));
}

TEST_F(ControllerMetricsTest, OfTwoVotersWithOneIdTheOneThatLivesIsShown) {
  ControllerFacts facts;
  facts.active = true;
  facts.quorum.last = LogIndex{100};
  using std::chrono::seconds;
  facts.quorum.members = {{ControllerId{1}, {}, LogIndex{100}, Duration(0)},
                          {ControllerId{3}, {}, LogIndex{40}, seconds(30)},
                          {ControllerId{3}, {}, LogIndex{99}, std::chrono::milliseconds(100)}};
  const std::string shown = text(facts);
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voter_lag_entries{voter=\"3\"} 1\n"));
  EXPECT_THAT(shown, Not(HasSubstr("barnabas_quorum_voter_lag_entries{voter=\"3\"} 60\n")));
  EXPECT_THAT(shown, HasSubstr("barnabas_quorum_voters_lost 1\n"));
}

TEST_F(ControllerMetricsTest, RatesAreTakenBetweenLooksThatAreASecondApart) {
  const auto at = [](int seconds) { return Instant(std::chrono::seconds(seconds)); };
  ControllerFacts facts;
  facts.quorum.last = LogIndex{1'000};
  constexpr char kRate[] = "kafka_server_raftmetrics_append_records_rate ";
  EXPECT_THAT(text(facts, at(1)), HasSubstr(std::string(kRate) + "0\n"));
  facts.quorum.last = LogIndex{1'050};
  EXPECT_THAT(text(facts, at(11)), HasSubstr(std::string(kRate) + "5\n"));
  // Two looks at once: the second shows what the first has found.
  facts.quorum.last = LogIndex{1'060};
  EXPECT_THAT(text(facts, at(11) + std::chrono::milliseconds(10)),
              HasSubstr(std::string(kRate) + "5\n"));
  EXPECT_THAT(text(facts, at(12)), HasSubstr(std::string(kRate) + "10\n"));
}

TEST_F(ControllerMetricsTest, CommitLatencyIsAnAverageInMilliseconds) {
  Histogram commit;
  commit.add(1'000);
  commit.add(3'000);
  ControllerFacts facts;
  facts.quorum.counters.commit = commit.snapshot();
  EXPECT_THAT(text(facts), HasSubstr("kafka_server_raftmetrics_commit_latency_avg 2\n"));
  EXPECT_THAT(text(facts), HasSubstr("barnabas_quorum_commit_seconds_count 2\n"));
}

}  // namespace
}  // namespace barnabas::controller
