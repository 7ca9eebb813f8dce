// A topic is deleted by mistake. The seeds undelete topics among faults (passing_topics.h).

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/sim/probes.h"
#include "tests/simulation/clients/consumer.h"
#include "tests/simulation/scenarios/tier_scenario.h"
#include "tests/simulation/transactions/transactional_client.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class UndeleteScenario : public TierScenario {
 protected:
  static SwarmOptions untiered(uint64_t seed) {
    SwarmOptions options = tiered(seed);
    options.cluster.tier.enabled = false;
    return options;
  }

  // Creates the topic "own" and writes the values to it.
  Uuid create_own(const std::vector<std::string>& values,
                  const std::map<std::string, std::string>& configs = {}) {
    return create("own", values, configs);
  }
  Uuid create(const std::string& topic_name, const std::vector<std::string>& values,
              const std::map<std::string, std::string>& configs = {}) {
    proto::AdminRequest request;
    proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
    topic.set_name(topic_name);
    topic.set_partitions(1);
    topic.set_replication_factor(3);
    for (const auto& [key, value] : configs) {
      proto::ConfigEntry& entry = *topic.add_configs();
      entry.set_key(key);
      entry.set_value(value);
    }
    EXPECT_EQ(change(request).create_topics().topics().at(0).error().message(), "");
    const Uuid id = image()->topic_by_name(topic_name)->id;
    const std::string name = "writer " + id.text();
    auto& [client, producer] = writers_.emplace_back();
    client = new_client(name);
    producer = std::make_unique<Producer>(
        *client, Producer::Options(), run_->findings(), [](const ProducedBatch&, Offset) {},
        std::bind_front(&Workload::is_behind, &run_->workload()));
    producer->send(topic_name, 0, values);
    EXPECT_TRUE(
        reaches([&writer = *producer] { return writer.unacknowledged() == 0; }, seconds(20)));
    return id;
  }
  std::unique_ptr<Client> new_client(const std::string& name) {
    return std::make_unique<Client>(cluster().network(), cluster().simulation().start_node(name),
                                    cluster().fork(name), cluster().bootstrap());
  }
  // Also lets the brokers apply the change.
  proto::AdminAnswer change(proto::AdminRequest request) {
    request.set_principal(absl::StrCat(++changes_));  // so that ask() draws a new client id
    proto::AdminAnswer answer = ask(std::move(request));
    pass(seconds(2));
    return answer;
  }
  void delete_own() {
    proto::AdminRequest request;
    request.mutable_delete_topics()->add_topics()->set_name("own");
    EXPECT_GT(change(request).delete_topics().topics().at(0).kept_until_ms(), 0);
  }
  std::string undelete_as(const std::string& name) {
    proto::AdminRequest request;
    request.mutable_undelete_topic()->set_name("own");
    request.mutable_undelete_topic()->set_new_name(name);
    return change(request).error().message();
  }
  // Waits until all three replicas are in sync, with this high watermark.
  bool holds(const std::string& topic, int64_t end) {
    const auto has_all = [&](const std::string& broker) {
      return view_at(broker, topic).high_watermark == Offset{end};
    };
    return reaches(
        [&] {
          return partition(topic) != nullptr && partition(topic)->in_sync.size() == 3 &&
                 std::ranges::all_of(cluster().broker_names(), has_all);
        },
        seconds(30));
  }
  size_t directories_of(const Uuid& id, const std::string& broker) {
    const auto names = cluster().disk(broker).list(Cluster::directory_path(0)).value();
    return static_cast<size_t>(std::ranges::count_if(
        names, [&](const std::string& name) { return name.find(id.text()) != name.npos; }));
  }
  size_t objects_of(const Uuid& id) {
    return static_cast<size_t>(std::ranges::count_if(store().objects(), [&](const auto& object) {
      return object.first.find(id.text()) != std::string::npos;
    }));
  }

 private:
  struct Writer {
    std::unique_ptr<Client> client;
    std::unique_ptr<Producer> producer;
  };
  std::vector<Writer> writers_;
  int changes_ = 0;
};

// Each transaction writes its own name to the topics "own" and "other".
class UndeleteTransactionScenario : public UndeleteScenario {
 protected:
  using Values = std::vector<std::string>;

  void begin(const std::string& name, bool version_2) {
    auto& writer = transactions_[name];
    writer = std::make_unique<TransactionalClient>(
        new_client(name), TransactionalClient::Options{name, version_2, seconds(300), nullptr});
    call([&](auto done) { writer->init(done); });
    write(name, name);
  }
  void write(const std::string& transaction, const std::string& value) {
    TransactionalClient& writer = *transactions_.at(transaction);
    for (const char* topic : {"own", "other"}) {
      const TransactionalWrite record{topic, 0, value};
      call([&](auto done) { writer.add_partitions({record}, done); });
      call([&](auto done) { writer.produce(record, done); });
    }
  }
  void end(const std::string& transaction, bool commit) {
    call([&](auto done) { transactions_.at(transaction)->end(commit, done); });
  }
  Values read_committed(const std::string& topic) {
    pass(seconds(3));  // for the markers
    Reading& reading = *readings_.emplace_back(std::make_unique<Reading>());
    reading.client = new_client(absl::StrCat("reader ", readings_.size()));
    reading.client->follow(topic);
    reading.consumer = std::make_unique<Consumer>(
        *reading.client, topic, image()->topic_by_name(topic)->id, 0, run_->findings(), reading,
        ConsumerOptions{.read_committed = true});
    const Offset log_end = view_at(leader_of(topic), topic).log_end;
    EXPECT_TRUE(reaches([&] { return reading.consumer->position() >= log_end; }, seconds(20)))
        << topic << " has an open transaction";
    return reading.values;
  }

 private:
  struct Reading final : Reader {
    void record(const Uuid&, int32_t, const ConsumedRecord& one) override {
      values.emplace_back(one.value);
    }
    void high_watermark(const Uuid&, int32_t, int32_t, Offset) override {}
    void skipped(const Uuid&, int32_t, Offset, Offset) override {}

    Values values;
    std::unique_ptr<Client> client;
    std::unique_ptr<Consumer> consumer;
  };

  void call(const std::function<void(TransactionalClient::Done)>& request) {
    const auto result = std::make_shared<std::optional<kafka::ErrorCode>>();
    request([result](kafka::ErrorCode error) { *result = error; });
    ASSERT_TRUE(reaches([&] { return result->has_value(); }, seconds(30))) << run_->report();
    ASSERT_EQ(**result, kafka::ErrorCode::kNone);
  }

  std::map<std::string, std::unique_ptr<TransactionalClient>> transactions_;
  std::vector<std::unique_ptr<Reading>> readings_;
};

TEST_F(UndeleteTransactionScenario, S72_OutcomesSurviveAPowerCutANamesakeAndANewName) {
  set_up(untiered(4));
  create_own({"a"});
  create("other", {"a"});
  begin("commits", /*version_2=*/false);
  begin("aborts", /*version_2=*/false);
  begin("commits-2", /*version_2=*/true);
  begin("aborts-2", /*version_2=*/true);
  begin("stays-open", /*version_2=*/false);
  delete_own();
  end("commits", true);
  end("aborts-2", false);
  create_own({"of the namesake"});
  end("commits-2", true);
  end("aborts", false);
  for (const std::string& broker : cluster().broker_names()) cluster().cut_power(broker);
  for (const std::string& broker : cluster().broker_names()) cluster().start(broker);
  pass(seconds(5));
  ASSERT_EQ(undelete_as("old"), "");
  end("stays-open", true);
  const Values committed = {"a", "commits", "commits-2", "stays-open"};
  EXPECT_EQ(read_committed("old"), committed);
  EXPECT_EQ(read_committed("other"), committed);
  EXPECT_EQ(read_committed("own"), Values{"of the namesake"});
  finish();
}

TEST_F(UndeleteTransactionScenario, AProducerGoesOnWritingToTheUndeletedTopic) {
  set_up(untiered(5));
  create_own({"a"});
  create("other", {"a"});
  begin("aborts", /*version_2=*/false);
  begin("goes-on", /*version_2=*/false);
  delete_own();
  end("aborts", false);
  ASSERT_EQ(undelete_as("own"), "");
  write("aborts", "next");
  end("aborts", true);
  write("goes-on", "rest");
  end("goes-on", true);
  const Values committed = {"a", "goes-on", "next", "rest"};
  EXPECT_EQ(read_committed("own"), committed);
  EXPECT_EQ(read_committed("other"), committed);
  finish();
}

// b3 misses the deletion, the namesake and the undelete, and learns of all three from one image.
TEST_F(UndeleteScenario, S70_TheRecordsComeBackBesideANamesakeAfterAPowerCut) {
  set_up(untiered(1));
  const Uuid id = create_own({"a", "b", "c"});
  cluster().stop("b3");
  ASSERT_TRUE(reaches([&] { return !cluster().running("b3"); }, seconds(30))) << run_->report();
  delete_own();
  create_own({"of the namesake"});
  for (const char* broker : {"b1", "b2"}) cluster().cut_power(broker);
  for (const char* broker : {"b1", "b2"}) cluster().start(broker);
  pass(seconds(5));
  ASSERT_EQ(undelete_as("old"), "");
  cluster().start("b3");
  ASSERT_TRUE(holds("old", 3)) << run_->report();
  ASSERT_TRUE(holds("own", 1)) << run_->report();
  EXPECT_EQ(partition("old")->lineage, Lineage{0});
  for (const std::string& broker : cluster().broker_names()) {
    EXPECT_EQ(directories_of(id, broker), 0U) << broker;
  }
  finish();
}

TEST_F(UndeleteScenario, S70_ALeaderThatLostItsTrashCheckpointCopiesTheRecordsAgain) {
  set_up(untiered(6));
  create_own({"a", "b", "c"});
  const std::string leader = leader_of("own");
  delete_own();
  cluster().stop(leader);
  ASSERT_TRUE(reaches([&] { return !cluster().running(leader); }, seconds(30))) << run_->report();
  const std::string directory = Cluster::directory_path(0);
  const std::vector<std::string> names = cluster().disk(leader).list(directory).value();
  for (const std::string& name : names) {
    if (!name.starts_with("deleted-checkpoint")) continue;
    ASSERT_TRUE(cluster().disk(leader).unlink(absl::StrCat(directory, "/", name)).ok());
  }
  cluster().start(leader);
  pass(seconds(5));
  ASSERT_EQ(undelete_as("own"), "");
  ASSERT_TRUE(holds("own", 3)) << run_->report();
  EXPECT_EQ(partition("own")->lineage, Lineage{0});
  finish();
}

TEST_F(UndeleteScenario, S70_BothTiersStayUntilTheGracePeriodEnds) {
  set_up(tiered(2));
  const Uuid id = create_own({"a", "b", "c"},
                             cluster().options().tier.added_to(
                                 {{"local.retention.ms", "1"}, {"file.delete.delay.ms", "20000"}}));
  ASSERT_TRUE(reaches([&] { return tier_of("own").end == Offset{3}; }, seconds(30)))
      << run_->report();
  delete_own();
  pass(seconds(10));
  ASSERT_EQ(undelete_as("own"), "");
  ASSERT_TRUE(holds("own", 3)) << run_->report();
  EXPECT_EQ(view_at(leader_of("own"), "own").log_start, Offset{0});
  delete_own();
  pass(seconds(15));
  EXPECT_GT(objects_of(id), 0U);
  EXPECT_EQ(directories_of(id, "b1"), 1U);
  ASSERT_TRUE(reaches([&] { return image()->trash().empty(); }, seconds(5))) << run_->report();
  pass(seconds(30));
  EXPECT_EQ(objects_of(id), 0U);
  EXPECT_EQ(directories_of(id, "b1"), 0U);
}

TEST_F(UndeleteScenario, S73_AStoreThatStaysFullGetsTheSpaceOfTheTrash) {
  SwarmOptions options = tiered(14);
  options.workload.topics = 1;
  options.cluster.broker.tier.full_limit = seconds(20);
  set_up(options);
  const Uuid id = create_own(
      {"a", "b", "c"}, cluster().options().tier.added_to(
                           {{"local.retention.ms", "1"}, {"file.delete.delay.ms", "900000"}}));
  ASSERT_TRUE(reaches([&] { return tier_of("own").end == Offset{3}; }, seconds(30)))
      << run_->report();
  delete_own();
  store().faults().capacity = 0;
  pass(seconds(5));
  store().heal();
  pass(seconds(30));
  ASSERT_NE(image()->trashed(id), nullptr) << "a short refusal purges nothing";

  store().faults().capacity = 0;
  ASSERT_TRUE(reaches([&] { return image()->trashed(id) == nullptr; }, seconds(35)))
      << run_->report();
  run_->workload().finish();
  pass(seconds(70));
  EXPECT_EQ(objects_of(id), 0U);
}

TEST_F(UndeleteScenario, S73_ALowDiskDropsItsCopyBeforeItRefusesAWrite) {
  SwarmOptions options = untiered(3);
  options.workload.producers = 0;
  options.cluster.broker.free_bytes_min = 0;
  set_up(options);
  const Uuid id = create_own({"a", "b", "c"});
  const std::string low = leader_of("own");
  delete_own();
  storage::MemoryDisk& disk = cluster().disk(low);
  const uint64_t used = disk.space("/")->total_bytes - disk.space("/")->free_bytes;
  disk.set_capacity(used + used / 20);
  pass(seconds(8));
  EXPECT_EQ(directories_of(id, low), 0U);
  EXPECT_GT(reached_branches()["broker: a low disk drops a deleted topic"], 0U);
  EXPECT_TRUE(cluster().conditions(low).list().contains(Condition::kTrashDropped));
  disk.set_capacity(UINT64_MAX);
  ASSERT_EQ(undelete_as("own"), "");
  ASSERT_TRUE(holds("own", 3)) << run_->report();
  EXPECT_EQ(partition("own")->lineage, Lineage{0});
  EXPECT_FALSE(cluster().conditions(low).list().contains(Condition::kTrashDropped));
}

}  // namespace
}  // namespace barnabas::simulation
