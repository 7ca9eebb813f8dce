// AWS_CA_BUNDLE, against a loopback server with a private CA.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>

#include "broker/tier/open/opened_store.h"
#include "common/http/server.h"
#include "common/tls/testing.h"

namespace barnabas::tier {
namespace {

class CaBundle : public testing::Test {
 protected:
  CaBundle() {
    const auto handle = [this](const http::Request&, http::Respond respond) {
      ++requests_;
      respond({503, "text/plain", "", {}});
    };
    server_ = http::Server::start({"127.0.0.1", 0},
                                  {.tls = authority_.node("broker-1", ClientAuth::kNone)}, handle)
                  .value();
    settings_.url = "s3://bucket";
    settings_.endpoint = "https://" + to_string(server_->endpoint());
    // With these keys, the store asks no other source for credentials.
    settings_.access_key = "access";
    settings_.secret_key = "secret";
    ::unsetenv("AWS_CA_BUNDLE");
    ::setenv("AWS_CONFIG_FILE", profile_.c_str(), 1);
    ::setenv("AWS_SHARED_CREDENTIALS_FILE", authority_.path("absent").c_str(), 1);
  }
  ~CaBundle() override {
    for (const char* name : {"AWS_CA_BUNDLE", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"}) {
      ::unsetenv(name);
    }
  }

  // Opens the store, and tells whether a request gets past the TLS handshake.
  bool trusts_server() {
    opened_ = OpenedStore::open(settings_, system_clock(), *random_).value();
    const int before = requests_;
    opened_->objects().get("key.log", 0, 1).IgnoreError();
    return requests_ > before;
  }

  const tls::TestAuthority authority_;
  const std::string profile_ = authority_.plan.directory + "/config";
  const std::unique_ptr<Random> random_ = seeded_random(1);
  std::atomic<int> requests_ = 0;
  std::unique_ptr<http::Server> server_;
  broker::TierSettings settings_;
  std::unique_ptr<OpenedStore> opened_;
};

TEST_F(CaBundle, TheVariableOrTheProfileAddsItsCas) {
  EXPECT_FALSE(trusts_server());
  std::ofstream(profile_) << "[default]\nca_bundle = " << authority_.path("ca") << "\n";
  EXPECT_TRUE(trusts_server());
  std::ofstream(profile_) << "[default]\n";
  ::setenv("AWS_CA_BUNDLE", authority_.path("ca").c_str(), 1);
  EXPECT_TRUE(trusts_server());
  EXPECT_THAT(opened_->warnings(), testing::IsEmpty());
}

TEST_F(CaBundle, ATrustStoreReplacesIt) {
  const tls::TestAuthority other;
  ::setenv("AWS_CA_BUNDLE", authority_.path("ca").c_str(), 1);
  settings_.truststore = other.path("ca");
  EXPECT_FALSE(trusts_server());
}

TEST_F(CaBundle, AnUnreadableOneIsReportedAndStopsNoStore) {
  ::setenv("AWS_CA_BUNDLE", authority_.path("absent").c_str(), 1);
  EXPECT_FALSE(trusts_server());
  EXPECT_THAT(opened_->warnings(),
              testing::ElementsAre(testing::StartsWith("AWS_CA_BUNDLE is not used")));
  settings_.truststore = authority_.path("ca");
  EXPECT_TRUE(trusts_server());
}

}  // namespace
}  // namespace barnabas::tier
