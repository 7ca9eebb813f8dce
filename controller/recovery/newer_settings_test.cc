#include "controller/recovery/newer_settings.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/decide/topics/configs.h"
#include "controller/recovery/testing/recovered.h"
#include "metadata/default_layers.h"

namespace barnabas::controller {
namespace {

using metadata::ConfigMap;

// The backup has limits of age and size for "old".
struct RecoveredWithLimits : Recovered {
  RecoveredWithLimits() {
    proto::Decision decision;
    for (const auto& [key, value] : backed_up) {
      add_config(decision, proto::RESOURCE_TOPIC, "old", key).set_value(value);
    }
    cluster.commit(decision);
    image = prepare_recovery(backup(), kDisasterTime).image;
    for (const int32_t broker : {1, 2, 3}) report(broker);
  }
  // `age` is relative to the backup.
  void list_retention(int32_t broker, int64_t age, const Uuid& id, const std::string& value) {
    const int64_t index = cluster.image().index().value() + age;
    proto::Config& own = *list(broker, index, id, 2).add_configs();
    own.set_key("retention.ms");
    own.set_value(value);
    proto::TopicCatalog& listed = catalog(broker, index);
    listed.set_records_deletion_settings(true);
    proto::Config& shared = *listed.add_defaults();
    shared.set_key("log.retention.ms");
    shared.set_value(value);
  }
  ConfigMap of_topic(const std::string& name) const {
    return metadata::configs_of(image.all_configs(), metadata::ResourceType::kTopic, name);
  }
  ConfigMap of_cluster() const {
    return metadata::configs_of(image.all_configs(), metadata::ResourceType::kBroker, "");
  }

  const ConfigMap backed_up = {
      {"retention.bytes", "5"}, {"retention.ms", "1000"}, {"segment.ms", "7"}};
};

TEST(NewerSettings, S91_TheNewestCatalogSetsTheRetentionAndThePlanSaysSo) {
  for (const size_t step : {1, 2, 100}) {
    RecoveredWithLimits state;
    const Uuid new_id = Uuid::make(state.cluster.random());
    state.report(3, "new", new_id, 0, 0, 9);
    state.list_retention(1, 1, state.old_id, "2000");
    state.list_retention(2, 2, state.old_id, "3000");
    state.list_retention(2, 2, new_id, "3000");
    proto::ResumeClusterRequest request;
    request.set_validate_only(true);
    const auto plan = decide_resume(state.image, state.inventories, request, {}).answer;
    EXPECT_EQ(
        std::vector<std::string>(plan.settings().begin(), plan.settings().end()),
        (std::vector<std::string>{"cluster: log.retention.ms=3000", "topic old: retention.ms=3000",
                                  "topic old: retention.bytes is unset"}));
    state.resume(step);
    EXPECT_EQ(state.of_topic("old"), (ConfigMap{{"retention.ms", "3000"}, {"segment.ms", "7"}}));
    EXPECT_EQ(state.of_topic("new"), (ConfigMap{{"retention.ms", "3000"}}));
    EXPECT_EQ(state.of_cluster()["log.retention.ms"], "3000");
  }
}

TEST(NewerSettings, AnOlderOrInvalidCatalogChangesNothing) {
  RecoveredWithLimits older;
  older.list_retention(1, 0, older.old_id, "2000");
  RecoveredWithLimits invalid;
  invalid.list_retention(1, 1, invalid.old_id, "soon");
  for (RecoveredWithLimits* state : {&older, &invalid}) {
    state->resume();
    EXPECT_EQ(state->of_topic("old"), state->backed_up);
    EXPECT_FALSE(state->of_cluster().contains("log.retention.ms"));
  }
}

TEST(NewerSettings, AnOperatorsCorrectionWinsInThisRecoveryOnly) {
  RecoveredWithLimits state;
  state.list_retention(1, 1, state.old_id, "2000");
  proto::AlterConfigsRequest request;
  proto::ConfigResource& resource = *request.add_resources();
  resource.set_type(proto::RESOURCE_TOPIC);
  resource.set_name("old");
  proto::ConfigChange& change = *resource.add_changes();
  change.set_operation(proto::ConfigChange::SET);
  change.set_key("retention.ms");
  change.set_value("-1");
  auto decided = decide_alter_configs(state.image, request, {});
  note_corrections(state.image, request, decided);
  state.commit(decided.decision);
  state.resume();
  EXPECT_EQ(state.of_topic("old"), (ConfigMap{{"retention.ms", "-1"}, {"segment.ms", "7"}}));

  const metadata::Image next =
      prepare_recovery({"cluster", kDisasterTime, Term{3}, state.image}, kDisasterTime).image;
  EXPECT_EQ(newer_settings(next, proto::RESOURCE_TOPIC, "old", {}).size(), 1U);
}

}  // namespace
}  // namespace barnabas::controller
