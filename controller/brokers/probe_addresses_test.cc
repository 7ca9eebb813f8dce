#include "controller/brokers/probe_addresses.h"

#include <gtest/gtest.h>

#include <vector>

namespace barnabas::controller {
namespace {

TEST(ProbeAddresses, S12_OnlyAListenerThatWasReachableCounts) {
  metadata::BrokerImage broker;
  broker.id = BrokerId{1};
  broker.epoch = BrokerEpoch{5};
  broker.peer_host = "10.0.0.1";
  broker.listeners = {{"HOST", "localhost", 1, ""}, {"OUT", "gate", 2, ""}, {"IN", "", 3, ""}};
  const Endpoint outer{"gate", 2}, inner{"10.0.0.1", 3};
  ProbeAddresses addresses;
  EXPECT_EQ(addresses.to_probe(broker, /*attached=*/false), (std::vector{outer, inner}));
  EXPECT_TRUE(addresses.to_probe(broker, /*attached=*/true).empty());
  EXPECT_EQ(addresses.to_test(broker, Instant{}), (std::vector{outer, inner}));
  EXPECT_TRUE(addresses.to_test(broker, Instant{} + std::chrono::seconds(1)).empty());
  addresses.tested({broker.id, broker.epoch}, outer, Probe::kRefused);
  EXPECT_TRUE(addresses.to_probe(broker, /*attached=*/false).empty());
  addresses.tested({broker.id, broker.epoch}, inner, Probe::kAccepted);
  EXPECT_EQ(addresses.to_probe(broker, /*attached=*/false), std::vector{inner});
  broker.epoch = BrokerEpoch{6};
  EXPECT_TRUE(addresses.to_probe(broker, /*attached=*/true).empty()) << "a new incarnation";
}

}  // namespace
}  // namespace barnabas::controller
