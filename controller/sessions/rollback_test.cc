#include "controller/sessions/rollback.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

// Broker 1 has served in the epoch `index`, which is also the newest decision.
metadata::Image image_after(int64_t index, const Uuid& tenure, bool recovered) {
  proto::Image image;
  image.set_index(index);
  metadata::write_tenure({tenure, LogIndex{index}}, *image.add_records()->mutable_tenure());
  proto::RegisterBroker& broker = *image.add_records()->mutable_register_broker();
  broker.set_id(1);
  broker.set_incarnation(tenure.bytes());
  broker.add_directories(tenure.bytes());
  broker.set_epoch(index);
  broker.set_served_epoch(index);
  if (recovered) {
    proto::Config& state = *image.add_records()->mutable_config();
    state.set_type(proto::RESOURCE_BROKER_FILE);
    state.set_name(metadata::kRecoveryResource);
    state.set_key(metadata::kRecoveryStateKey);
    state.set_value(metadata::kRecoveryDone);
  }
  return metadata::Image::from_proto(image);
}

TEST(Rollback, S63_AnEpochAnIndexOrATenureProvesItUnlessARecoveryFollowed) {
  const auto random = seeded_random(1);
  const Uuid tenure = Uuid::make(*random), lost = Uuid::make(*random);
  const auto history = [](int64_t epoch, int64_t applied, const Uuid& id, int64_t decision) {
    return BrokerHistory{
        BrokerId{1}, "", BrokerEpoch{epoch}, LogIndex{applied}, {id, LogIndex{decision}}};
  };
  const metadata::Image image = image_after(100, tenure, /*recovered=*/false);
  EXPECT_FALSE(is_ahead_of(image, history(100, 100, tenure, 100)));
  EXPECT_FALSE(is_ahead_of(image, history(-1, 0, Uuid(), 0)));
  EXPECT_TRUE(is_ahead_of(image, history(101, 0, Uuid(), 0)));
  EXPECT_TRUE(is_ahead_of(image, history(100, 101, Uuid(), 0)));
  EXPECT_TRUE(is_ahead_of(image, history(90, 0, lost, 95)));

  const int64_t jumped = 100 + metadata::kRecoveryIndexGap;
  const metadata::Image recovered = image_after(jumped, tenure, /*recovered=*/true);
  EXPECT_FALSE(is_ahead_of(recovered, history(140, 0, lost, 150)));
  EXPECT_TRUE(is_ahead_of(recovered, history(jumped, 0, lost, jumped + 5)));
}

}  // namespace
}  // namespace barnabas::controller
