#include <gtest/gtest.h>

#include <set>
#include <string>

#include "controller/recovery/testing/recovered.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/tiered_store.h"

namespace barnabas::controller {
namespace {

using TierOutcomes = std::set<std::string>;

// Brokers 1 and 2 have logs of "old" that start at 5.
struct RecoveredWithStore : Recovered {
  RecoveredWithStore() {
    image = prepare_recovery(backup(), kDisasterTime).image;
    for (const int32_t broker : {1, 2, 3}) {
      report(broker);
      (*inventories[BrokerId{broker}].mutable_features())[metadata::kTieredStorageFeature].set_max(
          1);
    }
    for (const int32_t broker : {1, 2}) {
      for (const int32_t index : {0, 1}) report(broker, "old", old_id, index, 0, 9).set_start(5);
    }
  }
  void list_folder(const Uuid& id, int32_t partitions, const std::string& folder, int64_t index) {
    for (const int32_t broker : {1, 2, 3})
      list(broker, index, id, partitions).set_tier_folder(folder);
  }
  int64_t later() const { return cluster.image().index().value() + 1; }
  std::string folder_of(const Uuid& id) const { return metadata::tier_folder(owner.text(), id, 7); }

  const Uuid owner = Uuid::make(cluster.random());
};

TEST(TierSwitches, S80_ATopicThatWasTieredAfterTheBackupImportsItsObjects) {
  for (const size_t step : {1, 2, 3, 4, 100}) {
    RecoveredWithStore state;
    const Uuid new_id = Uuid::make(state.cluster.random());
    for (const int32_t index : {0, 1, 2}) state.report(3, "new", new_id, index, 0, 9);
    state.report(1, "old", state.old_id, 2, 0, 9);
    for (const Uuid& id : {state.old_id, new_id}) {
      state.list_folder(id, 3, state.folder_of(id), state.later());
    }
    EXPECT_EQ(state.resume(step),
              (TierOutcomes{"old tiered 2", "old grown 1", "new adopted 3", "new tiered 3"}));
    for (const char* name : {"old", "new"}) {
      const metadata::TopicSettings settings = metadata::topic_settings(state.image, name);
      EXPECT_TRUE(settings.tiered);
      EXPECT_EQ(settings.retention_ms, -1);
      for (const size_t index : {0, 1, 2}) {
        const metadata::Tier& tier = state.partition(name, index).tier;
        ASSERT_TRUE(tier) << name << index << " in steps of " << step;
        EXPECT_EQ(tier->generation, 7);
        EXPECT_EQ(tier->import_from, state.folder_of(state.image.topic_by_name(name)->id) +
                                         std::to_string(index) + "/");
      }
    }
  }
}

TEST(TierSwitches, S80_ARevivedTopicImportsItsObjects) {
  RecoveredWithStore state;
  const Uuid id = Uuid::make(state.cluster.random());
  state.list_folder(state.old_id, 2, "", state.later());
  state.report(3, "trashed", id, 0, 0, 9).set_start(5);
  proto::TopicCatalog& catalog = state.catalog(3, state.later());
  catalog.add_deleted(id.bytes());
  proto::TopicCatalog::Topic& trashed = *catalog.add_trashed();
  trashed.set_id(id.bytes());
  trashed.set_partitions(1);
  trashed.set_tier_folder(state.folder_of(id));
  state.revive = "trashed";
  EXPECT_EQ(state.resume(),
            (TierOutcomes{"trashed revived 1", "trashed adopted 1", "trashed tiered 1"}));
  EXPECT_TRUE(metadata::topic_settings(state.image, "trashed").tiered);
  EXPECT_EQ(state.partition("trashed", 0).tier->import_from, state.folder_of(id) + "0/");
}

TEST(TierSwitches, S80_OnlyANewerCatalogDisablesTiering) {
  for (const bool is_newer : {false, true}) {
    RecoveredWithStore state;
    proto::Decision tiering;
    add_config(tiering, proto::RESOURCE_TOPIC, "old", "remote.storage.enable").set_value("true");
    for (const int32_t index : {0, 1}) {
      proto::PartitionChange& change = *tiering.add_records()->mutable_partition_change();
      change.set_topic_id(state.old_id.bytes());
      change.set_index(index);
      change.set_partition_epoch(state.partition("old", index).partition_epoch.next().value());
      change.mutable_tier()->set_generation(7);
    }
    state.commit(tiering);
    state.list_folder(state.old_id, 2, "", is_newer ? state.later() : 1);
    EXPECT_EQ(state.resume(1), is_newer ? TierOutcomes{"old untiered 2"} : TierOutcomes());
    EXPECT_EQ(metadata::topic_settings(state.image, "old").tiered, !is_newer);
    for (const size_t index : {0, 1}) {
      EXPECT_EQ(static_cast<bool>(state.partition("old", index).tier), !is_newer);
    }
  }
}

TEST(TierSwitches, S80_ThePlanNamesATopicWhoseTierIsUnknown) {
  EXPECT_EQ(RecoveredWithStore().resume(), TierOutcomes{"old unchecked 2"});

  RecoveredWithStore untiered;
  untiered.list_folder(untiered.old_id, 2, "", untiered.later());
  EXPECT_EQ(untiered.resume(), TierOutcomes());
}

}  // namespace
}  // namespace barnabas::controller
