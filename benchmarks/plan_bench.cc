// Measures the balance plan that the controller computes after brokers were added: from the
// metadata image to the serialized response. Prints one JSON object. The memory includes the image.

#include <fmt/format.h>
#include <gflags/gflags.h>
#include <glog/logging.h>
#include <sys/resource.h>

#include <chrono>

#include "controller/decide/topics/placement.h"
#include "controller/moves/cluster_layout.h"
#include "metadata/feature_levels.h"
#include "metadata/records.h"

DEFINE_int32(partitions, 100'000, "with three replicas each");
DEFINE_int32(brokers, 30, "in three racks; the second half of them is new");

namespace barnabas::controller {
namespace {

constexpr int32_t kPartitionsPerTopic = 100;

struct GrownCluster {
  metadata::Image image;
  StorageUsage usage;
};

void add_topic(int32_t number, const std::vector<PlacementBroker>& old_brokers, Random& random,
               metadata::ImageReader& reader, StorageUsage& usage) {
  const Uuid id = Uuid::make(random);
  proto::Record record;
  record.mutable_topic()->set_name(fmt::format("topic-{}", number));
  record.mutable_topic()->set_id(id.bytes());
  reader.add(record);
  const uint64_t largest = uint64_t{1} << (20 + random.below(14));
  int32_t index = 0;
  for (const std::vector<BrokerId>& replicas : place(old_brokers, kPartitionsPerTopic, 3, random)) {
    metadata::PartitionImage partition;
    partition.replicas = partition.in_sync = replicas;
    partition.directories.resize(replicas.size());
    partition.leader = replicas.front();
    metadata::write_partition({id, PartitionIndex{index}}, partition, record.mutable_partition());
    reader.add(record);
    proto::Heartbeat heartbeat;
    proto::TopicSizes& sizes = *heartbeat.mutable_sizes()->add_topics();
    sizes.set_topic_id(id.bytes());
    sizes.add_partitions(index++);
    sizes.add_bytes(static_cast<int64_t>(random.below(largest)));
    for (const BrokerId replica : replicas) usage.report(replica, heartbeat);
  }
}

GrownCluster grown_cluster() {
  GrownCluster out;
  metadata::ImageReader reader(LogIndex{1});
  proto::Record record;
  record.mutable_feature_level()->set_name(metadata::kMetadataVersion);
  record.mutable_feature_level()->set_level(metadata::kNewestMetadataVersion);
  reader.add(record);
  proto::Heartbeat complete;
  complete.mutable_sizes()->set_complete(true);
  std::vector<PlacementBroker> old_brokers;
  for (int32_t id = 0; id < FLAGS_brokers; ++id) {
    const std::string rack = fmt::format("rack-{}", id % 3);
    record.mutable_register_broker()->set_id(id);
    record.mutable_register_broker()->set_rack(rack);
    reader.add(record);
    out.usage.report(BrokerId{id}, complete);
    if (id < FLAGS_brokers / 2) old_brokers.push_back({BrokerId{id}, rack});
  }
  const auto random = seeded_random(1);
  for (int32_t topic = 0; topic < FLAGS_partitions / kPartitionsPerTopic; ++topic) {
    add_topic(topic, old_brokers, *random, reader, out.usage);
  }
  out.image = reader.take();
  return out;
}

int run() {
  CHECK_GE(FLAGS_brokers, 6);
  const GrownCluster cluster = grown_cluster();
  const auto start = std::chrono::steady_clock::now();
  const auto plan = plan_cluster_balance(cluster.image, cluster.usage);
  const size_t bytes = plan.answer.SerializeAsString().size();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  CHECK(!plan.failure.failed()) << plan.failure.message;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  fmt::print(R"({{"seconds":{:.3f},"peak_mib":{},"replicas_to_copy":{},"response_bytes":{}}})"
             "\n",
             took.count(), usage.ru_maxrss / 1024, plan.answer.replicas_to_copy(), bytes);
  return 0;
}

}  // namespace
}  // namespace barnabas::controller

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, /*remove_flags=*/true);
  return barnabas::controller::run();
}
