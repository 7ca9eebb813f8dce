// A fixture with all replicas of one broker, on an in-memory disk that survives restarts. The test
// plays the controller and drives them with committed images.

#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partitions.h"
#include "broker/partition/replica_manager.h"
#include "broker/partition/testing/broker_ids.h"
#include "common/metrics/conditions.h"
#include "common/sim/sim_transport.h"
#include "common/sim/simulation.h"
#include "kafka/records/builder.h"
#include "metadata/records.h"
#include "proto/metadata.pb.h"
#include "storage/directory/data_directory.h"
#include "storage/testing/disk_thread.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::partition {

inline constexpr char kPath[] = "/data";

struct NoProposer : Proposer {
  void propose(InSyncProposal) override {}
  void out_of_service(const metadata::TopicPartition& id, const std::string&) override {
    lost.push_back(id);
  }
  void back_in_service(const metadata::TopicPartition& id) override { back.push_back(id); }
  std::vector<metadata::TopicPartition> lost;
  std::vector<metadata::TopicPartition> back;
};

class OneBroker : public ::testing::Test {
 protected:
  OneBroker() {
    EXPECT_TRUE(disk.make_directories(kPath).ok());
    EXPECT_TRUE(disk.sync_and_wait({.files = {}, .directories = {"/"}}).ok());
    start();
    proto::Decision decision;
    proto::RegisterBroker* record = decision.add_records()->mutable_register_broker();
    record->set_id(1);
    record->set_incarnation(Uuid::make(*random).bytes());
    record->add_directories(Uuid::make(*random).bytes());
    apply(decision, /*registered=*/true);
  }
  ~OneBroker() override { down(); }

  void start() {
    ASSERT_NO_FATAL_FAILURE(open());
    ASSERT_TRUE(partitions->recover(directory->was_clean()).ok());
  }
  // As start(), without recovery.
  void open() {
    loop = &simulation.start_node("broker");
    transport = std::make_unique<SimTransport>(network, "broker");
    auto opened = LogDirStorage::open({.path = kPath, .self = kSelf}, disk, *loop, *random);
    ASSERT_TRUE(opened.ok()) << opened.status();
    log_directory = *std::move(opened);
    directory = &log_directory->data();
    PartitionsOptions options{.environment = {.self = kSelf,
                                              .clock = loop->clock(),
                                              .flusher = log_directory->flusher(),
                                              .proposer = proposer},
                              .inter_broker_listener = "INTERNAL"};
    options.retention_check = std::chrono::seconds(10);
    options.conditions = conditions;
    options.background = loop;
    options.cleaner_loop = [this](size_t number) -> Executor& {
      further_cleaners.insert(number);
      return *loop;
    };
    options.environment.upkeep = upkeep_settings;
    options.quiet_rechecks = quiet_rechecks;
    if (use_threads) {
      options.files = &files.emplace(*loop, disk);
      options.upkeep = &upkeep.emplace(*loop, disk);
    }
    options.stray_keep = std::chrono::hours(1);
    partitions = std::make_unique<ReplicaManager>(std::move(options), *log_directory, *transport,
                                                  *loop, std::vector<Executor*>{loop}, *random);
  }
  void down() {
    simulation.kill("broker");
    partitions.reset();
    files.reset();
    upkeep.reset();
    directory = nullptr;
    log_directory.reset();
    transport.reset();
  }
  void restart(bool power_cut) {
    down();
    if (power_cut) {
      disk.crash(*random);
    } else {
      disk.kill();
    }
    start();
  }

  void apply(const proto::Decision& decision, bool registered = true) {
    index = index.next();
    const metadata::Delta delta = image.apply(index, decision);
    partitions->apply(image, delta, BrokerEpoch{1}, registered);
    run();
  }
  void apply_whole(bool registered) {
    metadata::Delta delta;
    delta.whole = true;
    partitions->apply(image, delta, BrokerEpoch{1}, registered);
    run();
  }
  metadata::TopicPartition create(const std::string& name, int32_t lineage = 0) {
    const Uuid id = Uuid::make(*random);
    proto::Decision decision;
    proto::Topic* topic = decision.add_records()->mutable_topic();
    topic->set_name(name);
    topic->set_id(id.bytes());
    proto::Partition* record = decision.add_records()->mutable_partition();
    record->set_topic_id(id.bytes());
    record->add_replicas(1);
    record->add_in_sync(1);
    record->add_directories(Uuid::make(*random).bytes());
    record->set_leader(1);
    record->set_leader_epoch(++epoch);
    record->set_lineage(lineage);
    apply(decision);
    return {id, PartitionIndex{0}};
  }
  void configure(const std::string& topic, const std::string& key, const std::string& value) {
    proto::Decision decision;
    proto::Config* record = decision.add_records()->mutable_config();
    record->set_type(proto::RESOURCE_TOPIC);
    record->set_name(topic);
    record->set_key(key);
    record->set_value(value);
    apply(decision);
  }
  void remove(const metadata::TopicPartition& id) {
    proto::Decision decision;
    decision.add_records()->mutable_remove_topic()->set_id(id.topic.bytes());
    apply(decision);
  }
  // Bumps the leader epoch, as the registration after a restart does.
  void bump(const metadata::TopicPartition& id) {
    proto::Decision decision;
    proto::PartitionChange* record = decision.add_records()->mutable_partition_change();
    record->set_topic_id(id.topic.bytes());
    record->set_index(0);
    record->set_partition_epoch(image.partition(id)->partition_epoch.next().value());
    record->set_leader(1);
    record->set_leader_epoch(++epoch);
    apply(decision);
  }
  kafka::ErrorCode produce(const metadata::TopicPartition& id, const std::string& key = "k") {
    kafka::BatchBuilder builder;
    builder.append(loop->clock().wall().time_since_epoch().count(), key, "v");
    auto replica = partitions->find(id);
    if (replica == nullptr) return kafka::ErrorCode::kUnknownTopicOrPartition;
    // On a slow disk the response comes after this function has returned.
    const auto error = std::make_shared<kafka::ErrorCode>(kafka::ErrorCode::kRequestTimedOut);
    auto now =
        replica->produce(Buffer::own(builder.finish()), -1, loop->now() + std::chrono::seconds(5),
                         *loop, [error](const ProduceResult& answer) { *error = answer.error; });
    if (now.has_value()) return now->error;
    run(std::chrono::milliseconds(50));
    return *error;
  }
  void tick_for(Duration time) {
    for (Duration passed{}; passed < time; passed += std::chrono::seconds(1)) {
      run(std::chrono::seconds(1));
      partitions->tick();
      run(Duration(1));
    }
  }
  void run(Duration time = std::chrono::milliseconds(5)) { simulation.run_for(time); }
  std::vector<std::string> names() { return disk.list(kPath).value(); }
  bool has_name(const std::string& part) {
    for (const std::string& name : names()) {
      if (name.find(part) != std::string::npos) return true;
    }
    return false;
  }

  Simulation simulation{5};
  SimNetwork network{simulation};
  std::unique_ptr<Random> random = seeded_random(9);
  storage::MemoryDisk disk;
  NoProposer proposer;
  const std::shared_ptr<Conditions> conditions = std::make_shared<Conditions>();
  SimExecutor* loop = nullptr;
  std::unique_ptr<SimTransport> transport;
  std::unique_ptr<LogDirStorage> log_directory;
  storage::DataDirectory* directory = nullptr;
  size_t quiet_rechecks = replication::kQuietRechecks;  // applies from the next start
  bool use_threads = false;                             // use the next two, from the next start
  const std::shared_ptr<UpkeepSettings> upkeep_settings = std::make_shared<UpkeepSettings>();
  std::set<size_t> further_cleaners;  // that have asked for a thread
  std::optional<storage::DiskThread> files;
  std::optional<storage::DiskThread> upkeep;
  std::unique_ptr<ReplicaManager> partitions;
  metadata::Image image;
  LogIndex index{0};
  int32_t epoch = 0;
};

}  // namespace barnabas::partition
