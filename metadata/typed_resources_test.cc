// Mirrors, delegation tokens and the tiered store are parsed when their config records are applied.

#include <gtest/gtest.h>

#include <string>

#include "metadata/delegation_tokens.h"
#include "metadata/mirrors.h"
#include "metadata/tiered_store.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {
namespace {

class TypedResources : public ::testing::Test {
 protected:
  void apply(proto::ResourceType type, const std::string& name, const ConfigMap& values,
             bool removes = false) {
    proto::Decision decision;
    for (const auto& [key, value] : values) {
      proto::Config& record = *decision.add_records()->mutable_config();
      record.set_type(type);
      record.set_name(name);
      record.set_key(key);
      if (!removes) record.set_value(value);
    }
    image.apply(image.index().next(), decision);
    const Image loaded = Image::from_proto(image.to_proto());
    EXPECT_EQ(loaded.mirrors(), image.mirrors());
    EXPECT_EQ(loaded.mirror_acls("m"), image.mirror_acls("m"));
    EXPECT_EQ(loaded.tokens(), image.tokens());
    EXPECT_EQ(loaded.tiered_store(), image.tiered_store());
  }

  Image image;
  const MirrorLink link{.name = "m",
                        .id = Uuid::from_bytes(std::string(16, 'x')).value(),
                        .bootstrap = "a:1,b:2",
                        .endpoints = {{"a", 1}, {"b", 2}},
                        .acls = true,
                        .throttle = 7};
};

TEST_F(TypedResources, AMirrorFollowsItsRecords) {
  apply(proto::RESOURCE_MIRROR, "m", values_of(link));
  EXPECT_EQ(find_mirror(image, "m"), link);
  apply(proto::RESOURCE_MIRROR, "m", {{"throttle", "9"}});
  EXPECT_EQ(image.mirrors().at("m").throttle, 9);
  apply(proto::RESOURCE_MIRROR, "m", values_of(link), /*removes=*/true);
  EXPECT_TRUE(image.mirrors().empty());
}

TEST_F(TypedResources, AMirrorWithAnUnreadableValueIsPaused) {
  for (const char* key : {"id", "bootstrap", "acls", "throttle", "promotion", "state"}) {
    for (const bool is_missing : {false, true}) {
      apply(proto::RESOURCE_MIRROR, "m", values_of(link));
      apply(proto::RESOURCE_MIRROR, "m", {{key, "@"}}, is_missing);
      EXPECT_EQ(image.mirrors().at("m").state, MirrorLink::State::kPaused) << key;
    }
  }
  apply(proto::RESOURCE_MIRROR, "m", {{"state", "promoted"}, {"throttle", "@"}});
  EXPECT_EQ(image.mirrors().at("m").state, MirrorLink::State::kPromoted);
}

TEST_F(TypedResources, AMirrorOwnsOnlyTheAclsThatCanBeRead) {
  const acl::Acl owned{acl::Resource::kTopic, "t", acl::Pattern::kLiteral, "User:a", "*",
                       acl::Operation::kRead};
  apply(proto::RESOURCE_MIRROR_ACLS, "m", {{owned_acl_key(owned), ""}, {"@", ""}});
  EXPECT_EQ(image.mirror_acls("m"), std::set{owned});
  apply(proto::RESOURCE_MIRROR_ACLS, "m", {{owned_acl_key(owned), ""}}, /*removes=*/true);
  EXPECT_TRUE(image.mirror_acls("m").empty());
}

TEST_F(TypedResources, ATokenWithAnUnreadableExpiryHasExpired) {
  const DelegationToken token{"User:a", "User:b", {"User:c", "User:d"}, 1, 20, 30, "\x01\xff"};
  apply(proto::RESOURCE_DELEGATION_TOKEN, "t", token_values(token));
  EXPECT_EQ(find_token(image, "t"), token);
  apply(proto::RESOURCE_DELEGATION_TOKEN, "t", {{"expiry.ms", "99999999999999999999"}});
  EXPECT_TRUE(image.tokens().at("t").is_expired(0));
  apply(proto::RESOURCE_DELEGATION_TOKEN, "t", token_values(token), /*removes=*/true);
  EXPECT_TRUE(image.tokens().empty());
}

TEST_F(TypedResources, TheStoreHasAnOwnerAndFoldersToEmpty) {
  apply(proto::RESOURCE_TIERED_STORE, kTierOwnerResource, {{"other", "x"}});
  EXPECT_EQ(tier_owner(image), "");
  apply(proto::RESOURCE_TIERED_STORE, kTierOwnerResource, {{kTierOwnerKey, "o"}});
  apply(proto::RESOURCE_TIERED_STORE, kDeletedTiersResource, {{"a/", "5"}, {"b/", "@"}});
  EXPECT_EQ(
      image.tiered_store(),
      (TieredStore{"o",
                   {{"a/", std::chrono::milliseconds(5)}, {"b/", std::chrono::milliseconds(0)}}}));
}

}  // namespace
}  // namespace barnabas::metadata
