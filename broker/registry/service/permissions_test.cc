#include "broker/registry/service/permissions.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::registry {
namespace {

// "OPERATION on NAME", or "none".
std::string needed_for(const char* method, const char* target, const char* body = "") {
  const absl::StatusOr<Operation> operation = parse_operation(method, target, body, {});
  if (!operation.ok()) return operation.status().ToString();
  const std::optional<Permission> needed = permission_of(*operation);
  if (!needed.has_value()) return "none";
  const bool is_cluster = needed->resource == acl::Resource::kCluster;
  return std::string(name_of(needed->operation)) + " on " +
         (is_cluster ? "the cluster" : std::string(needed->name));
}

TEST(RegistryPermissions, ASubjectFollowsItsTopic) {
  constexpr char kSchema[] = R"({"schema":"\"int\""})";
  EXPECT_EQ(needed_for("GET", "/subjects/orders-value/versions/1"), "Describe on orders");
  EXPECT_EQ(needed_for("POST", "/subjects/orders-key", kSchema), "Describe on orders");
  EXPECT_EQ(needed_for("POST", "/subjects/a-key-value/versions", kSchema), "Write on a-key");
  EXPECT_EQ(needed_for("DELETE", "/subjects/com.acme.Order"), "Delete on com.acme.Order");
  EXPECT_EQ(needed_for("GET", "/contexts/.test/subjects/orders-value/versions"),
            "Describe on :.test:orders");
  EXPECT_EQ(needed_for("PUT", "/config/orders-value", R"({"compatibility":"NONE"})"),
            "AlterConfigs on orders");
  EXPECT_EQ(needed_for("PUT", "/mode/orders-value", R"({"mode":"READONLY"})"),
            "AlterConfigs on orders");
}

TEST(RegistryPermissions, WhatAffectsOtherSubjectsNeedsTheCluster) {
  EXPECT_EQ(needed_for("PUT", "/mode/orders-value", R"({"mode":"IMPORT"})"),
            "AlterConfigs on the cluster");
  EXPECT_EQ(needed_for("DELETE", "/config"), "AlterConfigs on the cluster");
  EXPECT_EQ(needed_for("DELETE", "/config/:.test:"), "AlterConfigs on the cluster");
  EXPECT_EQ(needed_for("DELETE", "/subjects/:.test:"), "Alter on the cluster");
  EXPECT_EQ(needed_for("DELETE", "/contexts/.test"), "Alter on the cluster");
}

TEST(RegistryPermissions, ListingsAndIdsAreFilteredInstead) {
  for (const char* target : {"/subjects", "/schemas", "/schemas/ids/1", "/config"}) {
    EXPECT_EQ(needed_for("GET", target), "none") << target;
  }
}

}  // namespace
}  // namespace barnabas::registry
