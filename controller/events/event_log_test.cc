#include "controller/events/event_log.h"

#include <absl/strings/str_cat.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "common/sim/simulation.h"
#include "controller/decide/fencing.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/create_topics.h"
#include "controller/events/record_events.h"
#include "metadata/records.h"

namespace barnabas::controller {
namespace {

using Lines = std::vector<std::string>;

class EventLogTest : public testing::Test {
 protected:
  EventLogTest() {
    for (const int32_t broker : {1, 2}) cluster_.start(broker);
    image_ = cluster_.image();
    for (EventLog* log : {&log_, &small_log_}) log->restart(image_.index(), Term{1});
  }

  void commit(const proto::Decision& decision) {
    const LogIndex index = image_.index().next();
    const metadata::Delta delta = image_.apply(index, decision);
    for (EventLog* log : {&log_, &small_log_}) {
      log->add(index, Term{1}, metadata::serialize(decision), delta);
    }
  }
  void create(const std::string& name, int partitions) {
    proto::CreateTopicsRequest request;
    proto::NewTopic& topic = *request.add_topics();
    topic.set_name(name);
    topic.set_partitions(-1);
    topic.set_replication_factor(-1);
    for (int i = 0; i < partitions; ++i) {
      proto::ReplicaAssignment& replicas = *topic.add_assignments();
      replicas.set_partition(i);
      replicas.add_brokers(1);
      replicas.add_brokers(2);
    }
    commit(decide_create_topics(image_, request, cluster_.random(), {}).decision);
  }
  void fence_first_broker() { commit(decide_fence(image_, {BrokerId{1}, cluster_.epoch(1)}, {})); }

  // Reads to the end, and leaves the token for what follows in `request`.
  Lines read(proto::ListEventsRequest& request) {
    Lines lines;
    for (bool more = true; more;) {
      proto::ListEventsAnswer page;
      EXPECT_FALSE(log_.list(image_, request, page).failed());
      EXPECT_TRUE(request.page_size() == 0 || page.events_size() <= request.page_size());
      for (const proto::Event& event : page.events()) {
        lines.push_back(absl::StrCat(event.type(), " ", event.topic(), " ", event.partition()));
      }
      request.set_page_token(page.next_page_token());
      more = page.more();
    }
    return lines;
  }

  Simulation simulation_{1};
  SimExecutor& loop_ = simulation_.start_node("controller");
  Cluster cluster_;
  metadata::Image image_;
  EventLog log_{loop_};
  EventLog small_log_{loop_, 1};
};

TEST_F(EventLogTest, DescribesAFailoverAndNamesADeletedTopic) {
  create("a", 1);
  fence_first_broker();
  proto::Decision removal;
  removal.add_records()->mutable_remove_topic()->set_id(image_.topic_by_name("a")->id.bytes());
  commit(removal);
  log_.add(image_.index().next(), Term{2}, "", {});
  proto::ListEventsRequest request;
  EXPECT_EQ(read(request), (Lines{"topic_created a 0", "partition_created a 0", "broker_fenced  0",
                                  "isr_changed a 0", "leader_changed a 0", "topic_deleted a 0",
                                  "controller_elected  0"}));
  EXPECT_EQ(read(request), Lines());
}

TEST_F(EventLogTest, EveryPageSizeGivesTheSameEvents) {
  create("a", 5);
  create("b", 3);
  fence_first_broker();
  for (const char* topic : {"", "b"}) {
    proto::ListEventsRequest whole;
    whole.set_topic(topic);
    const Lines expected = read(whole);
    EXPECT_EQ(expected.size(), *topic == '\0' ? 27u : 10u);
    for (int size = 1; size < 30; ++size) {
      proto::ListEventsRequest paged;
      paged.set_topic(topic);
      paged.set_page_size(size);
      EXPECT_EQ(read(paged), expected) << size;
    }
  }
}

proto::Decision decision_of_text(const std::string& text) {
  proto::Decision decision;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &decision)) << text;
  return decision;
}

// "type|detail|change" of each event.
Lines event_texts(const std::string& records) {
  const proto::Decision decision = decision_of_text(records);
  Lines lines;
  for (const proto::Record& record : decision.records()) {
    for (const proto::Event& event : events_of(record, decision, [](const Uuid&) { return "t"; })) {
      EXPECT_TRUE(event_types().contains(event.type())) << event.type();
      lines.push_back(absl::StrCat(event.type(), "|", event.detail(), "|", event.change()));
    }
  }
  return lines;
}

TEST(RecordEvents, SayWhatChangedWithoutSecrets) {
  EXPECT_EQ(
      event_texts(R"(
      records { acl { resource_type: 2 resource_name: "a" pattern_type: 4 principal: "User:b"
                      host: "*" operation: 3 permission_type: 3 removed: true } }
      records { scram_credential { user: "b" mechanism: 2 salt: "secret" stored_key: "secret" } }
      records { config { type: RESOURCE_CLIENT_QUOTA name: "client-id/user=b"
                         key: "request_percentage" value: "0.10000000000000001" } }
      records { config { type: RESOURCE_TOPIC name: "t" key: "retention.ms" value: "5" } }
      records { config { type: RESOURCE_GROUP name: "g" key: "share.ordering" } }
      records { config { type: RESOURCE_BROKER name: "1" key: "listener.name.a.ssl.key.password"
                         value: "secret" } }
      records { config { type: RESOURCE_BROKER key: "unknown" value: "secret" } }
      records { partition_change { target { ids: [2, 3] } } })"),
      (Lines{"acl_changed|removed Allow User:b Read on Topic prefix a|",
             "scram_credential_changed|set the SCRAM-SHA-512 password of user b|",
             "quota_changed||set request_percentage=0.1 for the default client-id and user b",
             "config_changed|set retention.ms|set retention.ms=5",
             "config_changed|unset share.ordering for a group|unset share.ordering for group g",
             ("config_changed|set listener.name.a.ssl.key.password for broker 1|"
              "set listener.name.a.ssl.key.password=[hidden] for broker 1"),
             "config_changed|set unknown for all brokers|set unknown=[hidden] for all brokers",
             "move_changed|target 2,3|"}));
}

TEST(RecordEvents, AMirrorOrATokenIsCreatedInOneEvent) {
  EXPECT_EQ(
      event_texts(R"(
      records { config { type: RESOURCE_MIRROR name: "new" key: "bootstrap" value: "old:9092" } }
      records { config { type: RESOURCE_MIRROR name: "new" key: "id" value: "x" } }
      records { config { type: RESOURCE_MIRROR name: "kept" key: "state" value: "paused" } }
      records { config { type: RESOURCE_MIRROR name: "gone" key: "id" } }
      records { config { type: RESOURCE_MIRROR name: "gone" key: "state" } }
      records { config { type: RESOURCE_DELEGATION_TOKEN name: "a" key: "expiry.ms" value: "9" } }
      records { config { type: RESOURCE_DELEGATION_TOKEN name: "a" key: "key.check" value: "ff" } }
      records { config { type: RESOURCE_DELEGATION_TOKEN name: "a" key: "owner" value: "User:b" } }
      records { config { type: RESOURCE_DELEGATION_TOKEN name: "b" key: "expiry.ms" value: "9" } }
      records { config { type: RESOURCE_DELEGATION_TOKEN name: "c" key: "expiry.ms" } })"),
      (Lines{"mirror_created|new from old:9092|", "mirror_changed|set state=paused for kept|",
             "mirror_deleted|gone|", "token_changed||created token a for User:b",
             "token_changed||set expiry.ms=9 for token b", "token_changed||removed token c"}));
}

TEST_F(EventLogTest, PagesAreLimitedInBytes) {
  proto::Decision decision;
  for (int i = 0; i < 1000; ++i) {
    add_config(decision, proto::RESOURCE_GROUP, absl::StrCat(i, std::string(2000, 'g')),
               "share.ordering")
        .set_value("key");
  }
  commit(decision);
  proto::ListEventsAnswer page;
  EXPECT_FALSE(log_.list({}, {}, page).failed());
  EXPECT_EQ(page.events(0).change().size(), kMaxEventTextBytes);
  EXPECT_LT(page.ByteSizeLong(), 1'100'000u);
  EXPECT_TRUE(page.more());
}

TEST_F(EventLogTest, ReportsAGapAndRejectsBadRequests) {
  proto::ListEventsRequest request;
  read(request);
  create("a", 1);
  create("b", 1);
  proto::ListEventsAnswer page;
  EXPECT_FALSE(small_log_.list(image_, request, page).failed());
  EXPECT_TRUE(page.gap());
  EXPECT_EQ(page.events(0).topic(), "b");
  for (const char* token : {"x", "1", "-1.0", "1.-1", "999.0"}) {
    request.set_page_token(token);
    EXPECT_TRUE(log_.list(image_, request, page).failed()) << token;
  }
  request.clear_page_token();
  request.add_types("leader_change");
  EXPECT_TRUE(log_.list(image_, request, page).failed());
}

TEST_F(EventLogTest, AWaiterWakesOnceForACommitOrAtItsDeadline) {
  proto::ListEventsRequest request;
  read(request);
  request.set_wait_ms(1000);
  int woken = 0;
  log_.when_ready(request, [&] { ++woken; });
  simulation_.run_for(std::chrono::milliseconds(900));
  EXPECT_EQ(woken, 0);
  simulation_.run_for(std::chrono::milliseconds(200));
  EXPECT_EQ(woken, 1);
  log_.when_ready(request, [&] { ++woken; });
  create("a", 1);
  create("b", 1);
  simulation_.run_for(std::chrono::milliseconds(10));
  EXPECT_EQ(woken, 2);
  simulation_.run_for(std::chrono::seconds(2));
  EXPECT_EQ(woken, 2);
}

}  // namespace
}  // namespace barnabas::controller
