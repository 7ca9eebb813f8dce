#include "broker/server/runtime_settings.h"

#include <gtest/gtest.h>

#include "proto/metadata.pb.h"

namespace barnabas::broker {
namespace {

TEST(RuntimeSettings, RequestHandlersSeeAValueThatWasSetAtRuntime) {
  BrokerConfig file;
  file.fetch_max_bytes = 2500;
  Conditions conditions;
  const api::CurrentSettings for_handlers;
  RuntimeSettings runtime(file, for_handlers, NetworkSeams(), conditions, 1);
  EXPECT_EQ(for_handlers->fetch_max_bytes, 2500U);

  proto::Decision decision;
  proto::Config& config = *decision.add_records()->mutable_config();
  config.set_type(proto::RESOURCE_BROKER);
  config.set_key("max.connections.per.ip");
  config.set_value("7");
  metadata::Image image;
  const metadata::Delta delta = image.apply(LogIndex{1}, decision);
  runtime.image_changed(image, delta);
  EXPECT_EQ(for_handlers->max_connections_per_ip, 7U);
  EXPECT_EQ(for_handlers->fetch_max_bytes, 2500U);
}

}  // namespace
}  // namespace barnabas::broker
