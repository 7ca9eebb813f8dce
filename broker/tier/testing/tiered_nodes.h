// TransactionalNodes with an object store. The test plays the tier service and the controller.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/partition/testing/transactional_nodes.h"
#include "broker/tier/audit.h"
#include "broker/tier/jobs.h"
#include "broker/tier/read/loader.h"
#include "broker/tier/replica/tiered_log.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {

class MapStore final : public storage::ObjectStore {
 public:
  std::string url() const override { return "map:///"; }
  absl::Status check_claimable() const override { return claimable; }
  absl::Status claimable;

  std::map<std::string, std::string> objects;
  absl::Status failure;  // of every call
  absl::Status absence = absl::NotFoundError("no such object");

 private:
  absl::Status put_object(const std::string& key, const storage::ObjectBody& body) override {
    if (!failure.ok()) return failure;
    std::string& bytes = objects[key] = std::string(body.size, '\0');
    return body.read(0, absl::MakeSpan(bytes));
  }
  absl::StatusOr<std::string> get_range(const std::string& key, uint64_t at, size_t size) override {
    if (!failure.ok()) return failure;
    const auto found = objects.find(key);
    if (found == objects.end()) return absence;
    return found->second.substr(std::min<size_t>(at, found->second.size()), size);
  }
  absl::StatusOr<storage::ObjectPage> list_page(const std::string& folder,
                                                const std::string& /*token*/) override {
    if (!failure.ok()) return failure;
    storage::ObjectPage page;
    for (const auto& [key, bytes] : objects) {
      if (key.starts_with(folder)) page.objects.push_back({key, bytes.size()});
    }
    return page;
  }
  absl::Status remove_objects(const std::vector<std::string>& keys) override {
    if (!failure.ok()) return failure;
    for (const std::string& key : keys) objects.erase(key);
    return absl::OkStatus();
  }
};

class TieredNodes : public partition::TransactionalNodes, public partition::LogStarts {
 protected:
  using Node = partition::Node;

  // Node `a` leads alone, and `b` is an empty replica outside the ISR.
  TieredNodes() {
    for (Node* node : {&a, &b}) {
      node->feature = &feature;
      node->close_objects();
      node->reopen();
    }
    limits.object_bytes = 600;
    limits.block_bytes = 200;
    topic.tiered = true;
    topic.segment_bytes = 500;
    topic.retention_ms = -1;
    topic.local_retention_bytes = 0;
    configure(topic);
    claim();
    image.tier = metadata::Tier(TierState{});
    image.in_sync = {partition::kSelf};
    lead(partition::kSelf);
  }

  void wanted(const TopicPartition& /*id*/) override {}
  // Continues as another cluster would, in a folder of its own.
  void claim(bool same_topic = false) {
    const Uuid owner = Uuid::make(*random);
    EXPECT_TRUE(store.claim(owner).ok());
    if (!same_topic) topic_id = Uuid::make(*random);
    folder = metadata::tier_folder(owner.text(), {topic_id, PartitionIndex{0}}, 0);
  }
  void produce_records(int count) {
    for (int i = 0; i < count; ++i) {
      EXPECT_EQ(
          a.produce({.value = std::to_string(a.partition->view().log_end.value() % 10)}, 1)->error,
          kafka::ErrorCode::kNone);
      run();
    }
  }

  NextManifest next_manifest() {
    NextManifest next{folder, image.tier->version + 1, image.leader_epoch, {}, random->next()};
    next.head.set_topic_id(topic_id.bytes());
    next.head.set_start(image.tier->start.value());
    return next;
  }
  absl::StatusOr<Written> write_objects(Node& leader) {
    leader.partition->check_retention();
    return upload(store, limits, TierSource(leader.partition), *manifest, next_manifest(),
                  TierSource(leader.partition).work().upload_end);
  }
  void commit_manifest(const Written& written) {
    manifest = written.manifest;
    TierState state = state_of(*manifest, written.manifest_bytes);
    state.version = image.tier->version + 1;
    image.tier = metadata::Tier(state);
    commit();
    run();
    confirm_uploads(a);
    confirm_uploads(b);
  }
  // Lets a replica delete the local records that the store has.
  void confirm_uploads(Node& node) {
    const TierSource source(node.partition);
    for (TierWork work = source.work(); work.unconfirmed_from < work.unconfirmed_end;
         work = source.work()) {
      const absl::StatusOr<Confirmation> confirmed =
          confirm(store, {folder, *image.tier, manifest}, work.unconfirmed_from,
                  work.unconfirmed_end, /*reads_records=*/true);
      if (!confirmed.ok() || confirmed->end == work.unconfirmed_from) return;
      source.confirm(image.leader_epoch, confirmed->end);
      run();
    }
  }
  // Uploads all that is due, commits it, and lets local retention delete it.
  void tier_all(Node& leader) {
    do {
      const absl::StatusOr<Written> written = write_objects(leader);
      ASSERT_TRUE(written.ok()) << written.status();
      commit_manifest(*written);
    } while (TierSource(leader.partition).work().upload_end > image.tier->end);
  }
  void commit_start(Offset start) {
    TierState state = *image.tier;
    state.start = start;
    state.end = std::max(state.end, start);
    image.tier = metadata::Tier(state);
    commit();
    run();
  }

  // As consume(), and waits for the store.
  Consumed consume_all(Node& node, int64_t from = 0) {
    Consumed all;
    for (int i = 0; i < 200 && all.error == kafka::ErrorCode::kNone; ++i) {
      Consumed some = consume(node, Offset{from}, 150);
      all.error = some.error;
      all.records.merge(some.records);
      run();
    }
    return all;
  }
  partition::ListOffsetsResult list(partition::ListOffsetsKind kind, int64_t timestamp_ms = -1) {
    partition::ListOffsetsResult answer;
    for (int i = 0; i < 20; ++i, run()) {
      answer = a.partition->list_offsets({.kind = kind, .timestamp_ms = timestamp_ms});
      if (!answer.awaits_store) break;
    }
    return answer;
  }
  std::string key_of_object(int index) const { return key_of(*manifest, manifest->objects(index)); }

  const std::unique_ptr<Random> random = seeded_random(3);
  MapStore bucket;
  Store store{bucket, a.loop.clock()};
  Loader loader{{&store, a.loop,
                 [this](Task read, Task then) {
                   a.loop.post(std::move(read));
                   a.loop.post(std::move(then));
                 },
                 [this](const TopicPartition&) { TierSource(a.partition).wake_consumers(); },
                 size_t{1} << 20}};
  TierFeature feature{loader, *this};
  broker::TierSettings limits;
  metadata::TopicSettings topic;
  Uuid topic_id;
  std::string folder;
  ManifestPtr manifest = std::make_shared<const Manifest>();  // the committed one
};

}  // namespace barnabas::tier
