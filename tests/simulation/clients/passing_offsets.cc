#include "tests/simulation/clients/passing_offsets.h"

#include <utility>

#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"

namespace barnabas::simulation {
namespace {

constexpr char kPassingGroup[] = "passing";
constexpr Duration kOffsetsRetry = std::chrono::milliseconds(20);
constexpr Duration kOffsetsLimit = std::chrono::milliseconds(1500);

}  // namespace

void PassingOffsets::with_coordinator(std::function<void(BrokerId)> use) {
  kafka::FindCoordinatorRequest request;
  request.key = kPassingGroup;
  client_.ask<kafka::FindCoordinatorResponse>(
      kNoBroker, request, kOffsetsLimit,
      [this, use = std::move(use)](absl::StatusOr<const kafka::FindCoordinatorResponse*> found) {
        if (!found.ok() || (*found)->error_code != 0) {
          client_.ask_another();
          client_.loop().after(kOffsetsRetry, [this, use] { with_coordinator(use); });
          return;
        }
        const BrokerId broker{(*found)->node_id};
        client_.knows(broker, {std::string((*found)->host), static_cast<uint16_t>((*found)->port)});
        use(broker);
      },
      /*version=*/3);
}

void PassingOffsets::fetch(const std::string& topic, int32_t partition,
                           std::function<void(Offset)> done) {
  with_coordinator([this, topic, partition, done = std::move(done)](BrokerId broker) {
    kafka::OffsetFetchRequest request;
    request.group_id = kPassingGroup;
    auto& wanted = request.topics.emplace().emplace_back();
    wanted.name = topic;
    wanted.partition_indexes = {partition};
    client_.ask<kafka::OffsetFetchResponse>(
        broker, request, kOffsetsLimit,
        [=, this](absl::StatusOr<const kafka::OffsetFetchResponse*> response) {
          if (response.ok() && (*response)->error_code == 0) {
            const auto& found = (*response)->topics.at(0).partitions.at(0);
            if (found.error_code == 0) return done(Offset(found.committed_offset));
          }
          client_.loop().after(kOffsetsRetry, [=, this] { fetch(topic, partition, done); });
        },
        /*version=*/7);
  });
}

void PassingOffsets::commit(const std::string& topic, int32_t partition, Offset offset,
                            std::function<void(bool)> done) {
  with_coordinator([=, this](BrokerId broker) {
    kafka::OffsetCommitRequest request;
    request.group_id = kPassingGroup;
    request.generation_id_or_member_epoch = -1;
    request.topics.emplace_back().name = topic;
    auto& committed = request.topics[0].partitions.emplace_back();
    committed.partition_index = partition;
    committed.committed_offset = offset.value();
    client_.ask<kafka::OffsetCommitResponse>(
        broker, request, kOffsetsLimit,
        [done](absl::StatusOr<const kafka::OffsetCommitResponse*> response) {
          done(response.ok());
        },
        /*version=*/8);
  });
}

}  // namespace barnabas::simulation
