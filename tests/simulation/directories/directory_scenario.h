// The fixture of these scenarios: brokers with two log directories, under load. The steps act on
// partition 0 of `topic_`, at the broker that leads it first.

#pragma once

#include <optional>
#include <string>

#include "metadata/settings/move_settings.h"
#include "tests/simulation/scenarios/scenario.h"

#define ASSERT_REACHES(condition) \
  ASSERT_TRUE(reaches([&] { return condition; }, kLimit)) << run_->report()

namespace barnabas::simulation {

class DirectoryScenario : public ScenarioTest {
 protected:
  static constexpr Duration kLimit = std::chrono::seconds(20);

  static SwarmOptions with_replicas(int replicas) {
    SwarmOptions options;
    options.seed = 47;
    options.cluster.controllers = 1;
    options.cluster.brokers = replicas;
    options.cluster.directories = 2;
    options.cluster.broker.flush_lag_max = std::chrono::seconds(2);
    options.cluster.broker.journal_bytes = 256 << 10;
    options.workload.min_in_sync = std::min(replicas, 2);
    options.workload.segment_bytes = 2000;
    options.workload.churn = false;
    return options;
  }
  void begin(const SwarmOptions& options) {
    producer_.reset();
    client_.reset();
    ASSERT_NO_FATAL_FAILURE(set_up(options));
    ASSERT_REACHES(acknowledged() > 120);
    watch(Workload::topic_name(0));
  }
  void watch(const std::string& topic) {
    topic_ = topic;
    broker_ = leader_of(topic_);
    ASSERT_REACHES(replica() != nullptr);
    home_ = directory().value_or(0);
    other_ = 1 - home_;
  }

  metadata::TopicPartition id(int index = 0) {
    return {image()->topic_by_name(topic_)->id, PartitionIndex{index}};
  }
  std::shared_ptr<partition::Partition> replica(int index = 0) {
    return cluster().broker(broker_)->partitions().find(id(index));
  }
  std::optional<size_t> directory(int index = 0) {
    return cluster().directory_of(broker_, id(index));
  }
  bool is_in_sync_in(size_t index) {
    return directory() == index && replica() != nullptr && !leader_of(topic_).empty() &&
           partition(topic_)->is_in_sync(Cluster::broker_id(broker_));
  }
  bool has_condition(Condition condition) {
    return cluster().conditions(broker_).list().contains(condition);
  }
  std::vector<std::string> other_brokers() {
    std::vector<std::string> out = cluster().broker_names();
    std::erase(out, broker_);
    return out;
  }

  void stop() {
    cluster().stop(broker_);
    ASSERT_REACHES(!cluster().running(broker_));
  }
  void start() {
    cluster().start(broker_);
    ASSERT_REACHES(cluster().running(broker_) && cluster().broker(broker_)->is_serving());
  }
  void mend_and_restart(size_t index) {
    ASSERT_NO_FATAL_FAILURE(stop());
    cluster().mend_disk(broker_, index);
    start();
  }
  void move_to(size_t to, int index = 0) {
    run_->workload().directories().move(broker_, topic_, index, to);
  }
  proto::AdminAnswer ask(const proto::AdminRequest& request) {
    const auto answer = std::make_shared<std::optional<proto::AdminAnswer>>();
    cluster().simulation().node("c1")->post([this, request, answer] {
      cluster().controller("c1")->controller().call(
          request, [answer](const proto::AdminAnswer& given) { *answer = given; });
    });
    EXPECT_TRUE(reaches([&] { return answer->has_value(); }, kLimit)) << run_->report();
    return answer->value_or(proto::AdminAnswer());
  }
  void set(const char* key, const std::optional<std::string>& value) {
    const proto::AdminAnswer answer =
        ask(setting_request(metadata::ResourceType::kBroker, broker_.substr(1), key, value));
    ASSERT_EQ(answer.alter_configs().resources().at(0).error().message(), "");
    ASSERT_REACHES(cluster().broker(broker_)->session().image().index() >= image()->index());
  }

  // Creates and watches a topic that only send() writes to.
  void create_own_topic() {
    proto::AdminRequest request;
    proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
    topic.set_name("own");
    topic.set_partitions(1);
    topic.set_replication_factor(cluster().options().brokers);
    ASSERT_EQ(ask(request).create_topics().topics().at(0).error().message(), "");
    ASSERT_NO_FATAL_FAILURE(watch("own"));
    const std::string name = "writer " + id().topic.text();
    producer_.reset();
    client_ = std::make_unique<Client>(cluster().network(), cluster().simulation().start_node(name),
                                       cluster().fork(name), cluster().bootstrap());
    producer_ = std::make_unique<Producer>(
        *client_, Producer::Options(), run_->findings(), [](const ProducedBatch&, Offset) {},
        std::bind_front(&Workload::is_behind, &run_->workload()));
  }
  void send(const std::string& value) { producer_->send(topic_, 0, {value}); }
  void write(const std::string& value) {
    send(value);
    ASSERT_REACHES(producer_->unacknowledged() == 0);
  }

  std::string topic_;
  std::string broker_;
  size_t home_ = 0;  // the replica's first directory
  size_t other_ = 0;

 private:
  std::unique_ptr<Client> client_;
  std::unique_ptr<Producer> producer_;
};

}  // namespace barnabas::simulation
