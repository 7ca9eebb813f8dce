#include <gtest/gtest.h>

#include <cmath>

#include "controller/testing/controller_fixture.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::controller {
namespace {

using metadata::QuotaEntity;

class QuotaChangeTest : public ControllerTest {
 protected:
  // Returns the error code.
  int alter(const QuotaEntity& entity, const std::string& key, std::optional<double> value,
            bool validate_only = false) {
    proto::AdminRequest request;
    request.mutable_alter_quotas()->set_validate_only(validate_only);
    proto::EntityQuotas& change = *request.mutable_alter_quotas()->add_entities();
    for (const auto& [type, name] : entity) {
      proto::QuotaEntityPart& part = *change.add_entity();
      part.set_type(type);
      if (name.has_value()) part.set_name(*name);
    }
    change.add_values()->set_key(key);
    if (value.has_value()) change.mutable_values(0)->set_value(*value);
    return ask(request).alter_quotas().entities(0).error().code();
  }
};

TEST_F(QuotaChangeTest, NamesAndValuesAreStoredExactlyAndCanBeRemoved) {
  lead_with_brokers();
  const QuotaEntity entity{{"user", "CN=a/b%2F=c"}, {"client-id", std::nullopt}};
  EXPECT_EQ(alter(entity, "request_percentage", 0.1, /*validate_only=*/true), 0);
  EXPECT_TRUE(metadata::client_quotas(image()).empty());
  EXPECT_EQ(alter(entity, "request_percentage", 0.1), 0);
  EXPECT_EQ(alter({{"ip", "0:0:0:0:0:0:0:1"}}, "connection_creation_rate", 5), 0);
  auto quotas = metadata::client_quotas(image());
  EXPECT_EQ(quotas.size(), 2u);
  EXPECT_EQ(quotas[entity][metadata::kRequestQuota], 0.1);
  EXPECT_EQ((quotas[{{"ip", "::1"}}][metadata::kConnectionQuota]), 5);
  EXPECT_EQ(alter(entity, "request_percentage", std::nullopt), 0);
  EXPECT_EQ(metadata::client_quotas(image()).size(), 1u);
}

TEST_F(QuotaChangeTest, InvalidChangesStoreNothing) {
  lead_with_brokers();
  const QuotaEntity alice{{"user", "alice"}};
  for (const double value : {0.0, -1.0, 1.5, std::nan(""), HUGE_VAL}) {
    EXPECT_EQ(alter(alice, "producer_byte_rate", value), 42) << value;
  }
  EXPECT_EQ(alter(alice, "bytes", 1), 42);
  EXPECT_EQ(alter(alice, "connection_creation_rate", 1), 42);
  EXPECT_EQ(alter({{"ip", "127.0.0.1"}}, "producer_byte_rate", 1), 42);
  EXPECT_EQ(alter({{"ip", "localhost"}}, "connection_creation_rate", 1), 42);
  EXPECT_EQ(alter({{"ip", "127.0.0.1"}, {"user", "a"}}, "connection_creation_rate", 1), 42);
  for (const QuotaEntity& entity :
       {QuotaEntity{}, QuotaEntity{{"group", "g"}}, QuotaEntity{{"user", ""}},
        QuotaEntity{{"user", std::string(1025, 'a')}}}) {
    EXPECT_EQ(alter(entity, "producer_byte_rate", 1), 42);
  }
  EXPECT_TRUE(metadata::client_quotas(image()).empty());
}

}  // namespace
}  // namespace barnabas::controller
