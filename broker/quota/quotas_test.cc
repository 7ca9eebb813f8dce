#include "broker/quota/quotas.h"

#include <gtest/gtest.h>

#include "broker/quota/client_throttle.h"
#include "common/random.h"
#include "proto/metadata.pb.h"

namespace barnabas::quota {
namespace {

using metadata::kProduceQuota;
using metadata::QuotaEntity;
using metadata::QuotaLimits;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Instant kStart = Instant{} + std::chrono::hours(1);
constexpr std::nullopt_t kDefault = std::nullopt;

QuotaLimits limit(QuotaKind kind, double value) {
  QuotaLimits limits;
  limits[kind] = value;
  return limits;
}

TEST(Quotas, TheMostSpecificEntityWinsInKafkasOrder) {
  const std::vector<QuotaEntity> order = {
      {{"user", "u"}, {"client-id", "c"}},
      {{"user", "u"}, {"client-id", kDefault}},
      {{"user", "u"}},
      {{"user", kDefault}, {"client-id", "c"}},
      {{"user", kDefault}, {"client-id", kDefault}},
      {{"user", kDefault}},
      {{"client-id", "c"}},
      {{"client-id", kDefault}},
  };
  Quotas quotas(seconds(10));
  std::map<QuotaEntity, QuotaLimits> limits;
  for (size_t i = order.size(); i > 0; --i) {
    limits[order[i - 1]] = limit(kProduceQuota, static_cast<double>(i));
    quotas.replace(limits);
    EXPECT_EQ(quotas.meter(kProduceQuota, {"u", "c", ""}, kStart)->rate(), i);
  }
  EXPECT_EQ(quotas.meter(metadata::kFetchQuota, {"u", "c", ""}, kStart), nullptr);
}

TEST(Quotas, ADefaultUserQuotaIsSharedByOneUsersClientsOnly) {
  Quotas quotas(seconds(10));
  quotas.replace({{{{"user", kDefault}}, limit(kProduceQuota, 1)}});
  const auto meter = quotas.meter(kProduceQuota, {"alice", "one", ""}, kStart);
  EXPECT_EQ(quotas.meter(kProduceQuota, {"alice", "two", ""}, kStart), meter);
  EXPECT_NE(quotas.meter(kProduceQuota, {"bob", "one", ""}, kStart), meter);
}

TEST(Quotas, AChangeReadsOnlyItsOwnEntity) {
  metadata::Image image;
  const auto set = [&](const std::string& user, const char* rate) {
    proto::Decision decision;
    proto::Config& config = *decision.add_records()->mutable_config();
    config.set_type(proto::RESOURCE_CLIENT_QUOTA);
    config.set_name("user=" + user);
    config.set_key("producer_byte_rate");
    if (rate != nullptr) config.set_value(rate);
    return image.apply(image.index().next(), decision);
  };
  Quotas quotas(seconds(1));
  const auto meter = [&](const char* user) {
    return quotas.meter(kProduceQuota, {user, "c", "127.0.0.1"}, kStart);
  };
  set("unseen", "7");
  quotas.image_changed(image, set("ann", "5"));
  ASSERT_NE(meter("ann"), nullptr);
  EXPECT_EQ(meter("ann")->rate(), 5);
  EXPECT_EQ(meter("unseen"), nullptr);
  const uint64_t version = quotas.version();
  quotas.image_changed(image, set("ann", nullptr));
  EXPECT_EQ(meter("ann"), nullptr);
  EXPECT_GT(quotas.version(), version);
}

TEST(Quotas, InventedClientIdsCostBoundedMemoryAndAreForgotten) {
  Quotas quotas(seconds(10));
  quotas.replace({{{{"client-id", kDefault}}, limit(kProduceQuota, 1)}});
  for (size_t i = 0; i < Quotas::kMaxMeters + 100; ++i) {
    quotas.meter(kProduceQuota, {"u", std::to_string(i), ""}, kStart)->charge(1, kStart);
  }
  EXPECT_EQ(quotas.meter_count(), Quotas::kMaxMeters + 1);
  quotas.meter(kProduceQuota, {"u", "c", ""}, kStart + kMaxThrottle);
  EXPECT_EQ(quotas.meter_count(), 1u);
}

TEST(ClientThrottle, AClientThatObeysGetsItsRatePlusOneBurst) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const auto random = seeded_random(seed);
    const uint64_t rate = 1000 + random->below(1'000'000);
    Quotas quotas(seconds(10));
    quotas.replace({{{{"user", "u"}}, limit(kProduceQuota, static_cast<double>(rate))}});
    ClientThrottle throttle(quotas);
    throttle.identify("User:u", "c", kStart);
    Instant now = kStart;
    uint64_t sent = 0;
    while (now < kStart + seconds(100)) {
      const uint64_t bytes = 1 + random->below(rate);
      throttle.charge(kProduceQuota, static_cast<double>(bytes), now);
      sent += bytes;
      now += milliseconds(throttle.throttle_ms(now));
    }
    EXPECT_NEAR(static_cast<double>(sent) / static_cast<double>(rate), 110.5, 0.6) << seed;
  }
}

TEST(ClientThrottle, AChangedQuotaAppliesToAnOpenConnectionButNotToABrokers) {
  Quotas quotas(seconds(1));
  ClientThrottle client(quotas), broker(quotas);
  broker.exempt();
  client.identify("User:u", "c", kStart);
  client.charge(kProduceQuota, 1e9, kStart);
  EXPECT_EQ(client.throttle_ms(kStart), 0);
  quotas.replace({{{{"client-id", "c"}}, limit(kProduceQuota, 1e-300)}});
  for (ClientThrottle* throttle : {&client, &broker}) {
    throttle->identify("User:u", "c", kStart);
    throttle->charge(kProduceQuota, 1e9, kStart);
  }
  EXPECT_EQ(client.muted_until(), kStart + kMaxThrottle);
  EXPECT_EQ(broker.throttle_ms(kStart), 0);
}

TEST(ClientThrottle, MutationsAreRefusedOnlyWhileInDebt) {
  Quotas quotas(seconds(1));
  quotas.replace({{{{"user", "u"}}, limit(metadata::kMutationQuota, 10)}});
  ClientThrottle throttle(quotas);
  throttle.identify("User:u", "c", kStart);
  EXPECT_TRUE(throttle.charge_unless_exceeded(metadata::kMutationQuota, 30, kStart));
  EXPECT_FALSE(throttle.charge_unless_exceeded(metadata::kMutationQuota, 1, kStart));
  EXPECT_EQ(throttle.throttle_ms(kStart), 2000);
  EXPECT_TRUE(throttle.charge_unless_exceeded(metadata::kMutationQuota, 1, kStart + seconds(2)));
}

TEST(ClientThrottle, ConnectionsAreDelayedForASecondAndThenRefused) {
  Quotas quotas(seconds(1));
  quotas.replace({{{{"ip", kDefault}}, limit(metadata::kConnectionQuota, 2)}});
  std::vector<int> waits;
  for (int i = 0; i < 7; ++i) {
    ClientThrottle throttle(quotas);
    waits.push_back(throttle.admit("127.0.0.1", kStart) ? throttle.throttle_ms(kStart) : -1);
  }
  EXPECT_EQ(waits, (std::vector{0, 0, 500, 1000, -1, -1, -1}));
  EXPECT_TRUE(ClientThrottle(quotas).admit("127.0.0.2", kStart));
  EXPECT_TRUE(ClientThrottle(quotas).admit("127.0.0.1", kStart + milliseconds(500)));
}

}  // namespace
}  // namespace barnabas::quota
