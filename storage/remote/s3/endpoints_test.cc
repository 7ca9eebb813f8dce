// Only compares URLs: there is no client here.

#include "storage/remote/s3/endpoints.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::storage::s3 {
namespace {

// "S3 STS"
std::string chosen_urls(const std::string& endpoint, const Environment& environment,
                        const std::string& region = "us-east-2") {
  const Endpoints chosen = choose_endpoints(endpoint, region, environment);
  return (chosen.s3.empty() ? s3_url(region, chosen.hosts) : chosen.s3) + " " + chosen.sts;
}

TEST(S3Endpoints, NoVariableMovesAStoreWithoutTheSetting) {
  EXPECT_EQ(
      choose_endpoints("", "us-east-2", {{"AWS_USE_FIPS_ENDPOINT", "false"}}).ignored_variable, "");
  for (const char* name : {"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_USE_FIPS_ENDPOINT",
                           "AWS_USE_DUALSTACK_ENDPOINT"}) {
    const Environment environment = {{name, "true"}};
    EXPECT_EQ(chosen_urls("", environment), chosen_urls("", {}));
    EXPECT_EQ(choose_endpoints("", "us-east-2", environment).ignored_variable, name);
    const Endpoints named = choose_endpoints("https://store.test", "us-east-2", environment);
    EXPECT_EQ(named.s3, "https://store.test");
    EXPECT_EQ(named.ignored_variable, "");
  }
}

TEST(S3Endpoints, TheSettingFollowsTheVariables) {
  Environment environment = {{"AWS_ENDPOINT_URL", "https://all.test"}};
  EXPECT_EQ(chosen_urls("environment", environment), "https://all.test https://all.test");
  environment["AWS_ENDPOINT_URL_S3"] = "https://s3.test";
  EXPECT_EQ(chosen_urls("environment", environment), "https://s3.test https://all.test");
  environment["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  environment["AWS_USE_FIPS_ENDPOINT"] = "True";
  EXPECT_EQ(chosen_urls("environment", environment),
            "https://s3-fips.us-east-2.amazonaws.com https://sts-fips.us-east-2.amazonaws.com");
  environment["AWS_USE_DUALSTACK_ENDPOINT"] = "true";
  EXPECT_EQ(chosen_urls("environment", environment),
            "https://s3-fips.dualstack.us-east-2.amazonaws.com https://sts-fips.us-east-2.api.aws");
}

TEST(S3Endpoints, OnlyAmazonsStoresUseTheStsOfTheirRegion) {
  const auto sts_for = [](const char* endpoint) {
    return choose_endpoints(endpoint, "us-east-2", {}).sts;
  };
  EXPECT_EQ(sts_for("https://bucket.vpce-1a.s3.us-east-2.vpce.amazonaws.com"),
            "https://sts.us-east-2.amazonaws.com");
  EXPECT_EQ(sts_for("https://s3-fips.us-east-2.amazonaws.com"),
            "https://sts-fips.us-east-2.amazonaws.com");
  EXPECT_EQ(sts_for("https://s3.store.test"), "");
  EXPECT_EQ(sts_for("https://s3-minio.us-east-2.elb.amazonaws.com"), "");
  EXPECT_EQ(chosen_urls("", {}, "eusc-de-east-1"),
            "https://s3.eusc-de-east-1.amazonaws.eu https://sts.eusc-de-east-1.amazonaws.eu");
  EXPECT_EQ(s3_url("us-isob-east-1", {}), "https://s3.us-isob-east-1.sc2s.sgov.gov");
}

}  // namespace
}  // namespace barnabas::storage::s3
