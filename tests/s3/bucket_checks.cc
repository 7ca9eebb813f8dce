// The S3 store against a real server on loopback. servers_test.py sets S3_ENDPOINT, S3_ACCESS_KEY
// and S3_SECRET_KEY.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "common/random.h"
#include "common/transport.h"
#include "storage/remote/owned_store.h"
#include "storage/remote/s3/s3_store.h"
#include "storage/remote/s3/signature.h"
#include "storage/remote/testing/contract.h"
#include "storage/remote/testing/stand_ins.h"

namespace barnabas::storage::s3 {
namespace {

using testing::HasSubstr;

std::string required_variable(const char* name) {
  const char* const value = std::getenv(name);
  CHECK(value != nullptr) << name << " is not set";
  return value;
}

class Bucket : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(is_loopback_address(web::parse_url(settings_.endpoint).value().host()));
    const int status = raw_put("/checks", "");
    ASSERT_TRUE(status == 200 || status == 409) << status;  // created, or there already
  }

  int raw_put(const std::string& target, const std::string& body) {
    web::Request request{.method = "PUT", .url = web::parse_url(settings_.endpoint).value()};
    request.url.target = web::percent_encode(target, "/");
    request.set_body(body);
    sign(request, sha256_hex(body), credentials_, settings_.region, system_clock().wall());
    return client_->send(request).value().status;
  }

  std::unique_ptr<ObjectStore> open(const Clock& clock = system_clock()) {
    return make_s3_store(
               settings_, [keys = credentials_] { return keys; }, clock, *client_)
        .value();
  }

  const std::string prefix_ =
      absl::StrCat("v1.0/test=", testing::UnitTest::GetInstance()->current_test_info()->name());
  Settings settings_{.url = "s3://checks/" + prefix_, .endpoint = required_variable("S3_ENDPOINT")};
  Credentials credentials_{required_variable("S3_ACCESS_KEY"), required_variable("S3_SECRET_KEY")};
  const std::unique_ptr<web::Client> client_ = web::make_curl_client({}).value();
};

TEST_F(Bucket, RandomCallsMatchAMap) { check_random_calls(*open(), 1); }

TEST_F(Bucket, ListsAndRemovesManyObjects) { check_many_objects(*open()); }

TEST_F(Bucket, StreamsBodies) { check_streamed_bodies(*open()); }

TEST_F(Bucket, ObjectsOfOtherProgramsAndPrefixesAreSkipped) {
  for (const char* key : {"/a b+c&<.log", "/%41.log", "/\xc3\xbc.log", "-2/a.log", "/a.log"}) {
    ASSERT_EQ(raw_put("/checks/" + prefix_ + key, "x"), 200) << key;
  }
  EXPECT_TRUE(list_all(*open()) == (std::vector<ObjectEntry>{{"a.log", 1}}));
}

TEST_F(Bucket, BytesThatChangeOnTheWayAreNotStored) {
  char next = 'a';
  const auto store = open();
  const absl::Status status = store->put("a.log", {100, [&](uint64_t, absl::Span<char> into) {
                                                     std::ranges::fill(into, next++);
                                                     return absl::OkStatus();
                                                   }});
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_TRUE(absl::IsNotFound(store->get("a.log", 0, 1).status()));
}

TEST_F(Bucket, WrongKeysAreNamed) {
  const Credentials right = credentials_;
  for (const Credentials& wrong :
       {Credentials{"unknown", right.secret_key}, Credentials{right.access_key, "wrong"}}) {
    credentials_ = wrong;
    const auto store = open();
    for (const absl::Status& status :
         {store->put("a.log", ObjectBody::of(std::string(2 << 20, 'x'))),
          store->get("a.log", 0, 1).status(), store->list("").status(), store->remove({"a.log"})}) {
      EXPECT_TRUE(absl::IsUnauthenticated(status)) << status;
    }
  }
}

TEST_F(Bucket, AWrongClockIsNamed) {
  EXPECT_THAT(open(ManualClock())->list("").status().ToString(), HasSubstr("machine's clock"));
}

TEST_F(Bucket, AMissingBucketIsNeitherEmptyNorAMissingObject) {
  settings_.url = "s3://absent";
  for (const absl::Status& status :
       {open()->get("a.log", 0, 1).status(), open()->list("").status()}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  }
}

TEST_F(Bucket, AClaimFindsAnEndpointThatRepeatsTheBucket) {
  const Uuid owner = Uuid::make(*seeded_random(1));
  EXPECT_EQ(OwnedStore(*open(), owner).claim(), absl::OkStatus());
  EXPECT_EQ(OwnedStore(*open(), owner).check(), absl::OkStatus());
  settings_.endpoint += "/checks";
  EXPECT_FALSE(OwnedStore(*open(), owner).claim().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(OwnedStore(*open(), owner).check()));
}

TEST_F(Bucket, EncryptedObjectsAreReadInRanges) {
  settings_.encryption = "AES256";
  check_random_calls(*open(), 2);
}

}  // namespace
}  // namespace barnabas::storage::s3
