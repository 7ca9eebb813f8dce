#include "metadata/rules/advertised.h"

#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::metadata {
namespace {

BrokerImage broker_with(const std::vector<std::string>& listeners) {
  BrokerImage out;
  out.id = BrokerId{2};
  for (const std::string& name : listeners) out.listeners.push_back({name, "10.0.0.6", 9092, ""});
  return out;
}

std::string stored(const std::string& text, const std::vector<std::string>& listeners) {
  const auto out = checked_advertised(text, broker_with(listeners));
  return out.ok() ? *out : std::string(out.status().message());
}

TEST(Advertised, IsStoredWithTheNameOfEachListener) {
  EXPECT_EQ(stored("broker.lan:9093", {"PLAINTEXT"}), "PLAINTEXT://broker.lan:9093");
  // A listener that is bound to everything is registered with each of the machine's addresses.
  EXPECT_EQ(stored("broker.lan:9093", {"PLAINTEXT", "PLAINTEXT"}), "PLAINTEXT://broker.lan:9093");
  EXPECT_EQ(stored(" B://10.0.0.1:1 , A://[fd00::1]:65535 ", {"A", "B"}),
            "B://10.0.0.1:1,A://[fd00::1]:65535");
  EXPECT_EQ(stored("A://a.lan:1", {"A", "B"}), "A://a.lan:1");  // B stays as it was
}

TEST(Advertised, WhatNoClientCouldUseIsRefusedInASentence) {
  const std::vector<std::pair<const char*, const char*>> wrong = {
      {"", "it names no address; delete the setting instead."},
      {" , ", "it names no address; delete the setting instead."},
      {"broker.lan", "it is of the form NAME://HOST:PORT"},
      {"A://broker.lan", "it is of the form NAME://HOST:PORT"},
      {"A://broker.lan:0", "the port must be a number from 1 to 65535."},
      {"A://broker.lan:65536", "it is of the form NAME://HOST:PORT"},
      {"A://broker.lan:http", "it is of the form NAME://HOST:PORT"},
      {"A://:9092", "no client can connect to that"},
      {"A://0.0.0.0:9092", "no client can connect to that"},
      {"A://[::]:9092", "no client can connect to that"},
      {"A://two words:9092", "cannot be the name or the address of a host"},
      {"A://http://x:9092", "it is of the form NAME://HOST:PORT"},
      {"A://fd00::1:9092", "it is of the form NAME://HOST:PORT"},
      {"B://broker.lan:9092", "the broker has no listener of that name, only A."},
      {"a://broker.lan:9092", "the broker has no listener of that name, only A."},
      {"A://x:1,A://y:2", "the listener A is named twice."},
      {"A://x:1,y:2", "the listener A is named twice."},
      {"auto", "auto is allowed only in the broker's file."},
  };
  for (const auto& [text, why] : wrong) {
    const auto out = checked_advertised(text, broker_with({"A"}));
    ASSERT_FALSE(out.ok()) << text << " -> " << *out;
    EXPECT_EQ(out.status().code(), absl::StatusCode::kInvalidArgument);
    EXPECT_NE(out.status().message().find(why), absl::string_view::npos) << out.status();
    EXPECT_NE(out.status().message().find("for 'advertised.listeners'"), absl::string_view::npos);
  }
  const auto host = checked_advertised("A://" + std::string(300, 'x') + ":1", broker_with({"A"}));
  EXPECT_FALSE(host.ok());
}

TEST(Advertised, ABareAddressIsRefusedWhereThereAreSeveralListeners) {
  EXPECT_NE(stored("broker.lan:9093", {"A", "B"})
                .find("the broker has the listeners A, B; name one, as in A://broker.lan:9093."),
            std::string::npos);
}

TEST(Advertised, IsFoundByBrokerAndListener) {
  proto::Decision decision;
  proto::Config* config = decision.add_records()->mutable_config();
  config->set_type(proto::RESOURCE_BROKER);
  config->set_name("2");
  config->set_key("advertised.listeners");
  config->set_value("A://a.lan:1,B://[fd00::1]:2");
  Image image;
  image.apply(LogIndex{1}, decision);
  const auto told = advertised_address(image, BrokerId{2}, "B");
  ASSERT_TRUE(told.has_value());
  EXPECT_EQ(*told, (ListenerAddress{"B", "fd00::1", 2, ""}));
  EXPECT_EQ(advertised_address(image, BrokerId{2}, "A")->host, "a.lan");
  EXPECT_FALSE(advertised_address(image, BrokerId{2}, "C").has_value());
  EXPECT_FALSE(advertised_address(image, BrokerId{1}, "A").has_value());
  EXPECT_EQ(advertised_setting(image, BrokerId{1}), nullptr);
}

}  // namespace
}  // namespace barnabas::metadata
