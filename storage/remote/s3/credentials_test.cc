// Each test names its source and a loopback endpoint, and the client opens no socket.

#include "storage/remote/s3/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "storage/remote/s3/credential_sources.h"
#include "storage/remote/s3/profile.h"
#include "storage/remote/testing/stand_ins.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage::s3 {
namespace {

using std::chrono::minutes;
using testing::HasSubstr;
using testing::Not;

constexpr char kAgentDocument[] =
    R"({"Code": "Success", "AccessKeyId": "id", "SecretAccessKey": "secret", "Token": "token",
        "Expiration": "2013-05-24T01:00:00.5Z"})";

class CredentialSources : public testing::Test {
 protected:
  void write(const std::string& path, const std::string& text) {
    ASSERT_TRUE(disk_.make_directories(parent_directory(path)).ok());
    ASSERT_TRUE(write_file(disk_, path, text).ok());
  }
  // The credentials in one line, or the error.
  std::string load(Source source) {
    const auto loaded =
        load_credentials(source, environment_, "http://127.0.0.1:2", disk_, client_);
    if (!loaded.ok()) {
      EXPECT_TRUE(absl::IsUnauthenticated(loaded.status())) << loaded.status();
      return std::string(loaded.status().message());
    }
    const auto left = loaded->expires.value_or(ManualClock::kStart) - ManualClock::kStart;
    return absl::StrCat(loaded->access_key, " ", loaded->secret_key, " ", loaded->session_token,
                        " ", left / minutes(1));
  }

  Environment environment_ = {{"HOME", "/home"}};
  MemoryDisk disk_;
  ScriptedClient client_;
};

TEST_F(CredentialSources, TheFirstConfiguredSourceIsChosen) {
  environment_["AWS_EC2_METADATA_DISABLED"] = "TRUE";
  environment_["AWS_ACCESS_KEY_ID"] = "";
  write("/home/.aws/config", "[default]\nregion = eu-west-1\n");
  EXPECT_TRUE(absl::IsUnauthenticated(choose_source(environment_, disk_).status()));
  environment_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/";
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kContainer);
  write("/home/.aws/config", "[default]\nsso_session = work\n");
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kProfile);
  environment_["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/run/token";
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kWebIdentity);
  environment_["AWS_SECRET_ACCESS_KEY"] = "secret";
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kEnvironment);
}

TEST_F(CredentialSources, ALoneRoleAProfileWithoutKeysAndAnAbsentFileAreSkipped) {
  environment_.insert({{"AWS_ROLE_ARN", "role"},
                       {"AWS_PROFILE", "logs"},
                       {"AWS_SHARED_CREDENTIALS_FILE", "/absent"},
                       {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/"}});
  write("/home/.aws/config", "[profile logs]\nregion = eu-west-1\n");
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kContainer);
}

TEST_F(CredentialSources, AProfileMayNameAWebIdentityAndAnEndpoint) {
  write("/home/.aws/config",
        "[default]\nrole_arn = logs\nweb_identity_token_file = /run/token\n"
        "role_session_name = unused\nendpoint_url = http://127.0.0.1:3\n");
  write("/run/token", "jwt");
  environment_["AWS_ROLE_SESSION_NAME"] = "wins";
  ASSERT_EQ(choose_source(environment_, disk_).value(), Source::kWebIdentity);
  client_.respond(403);
  EXPECT_THAT(load(Source::kWebIdentity), HasSubstr("HTTP status 403"));
  EXPECT_EQ(client_.requests.at(0).url.authority, "127.0.0.1:2");
  EXPECT_THAT(client_.bodies.at(0), HasSubstr("RoleArn=logs&RoleSessionName=wins&"));
  EXPECT_EQ(with_profile(environment_, disk_).at("AWS_ENDPOINT_URL"), "http://127.0.0.1:3");
}

TEST_F(CredentialSources, VariablesMustBeComplete) {
  environment_["AWS_ACCESS_KEY_ID"] = "id\n";
  EXPECT_THAT(load(Source::kEnvironment), HasSubstr("AWS_SECRET_ACCESS_KEY is missing"));
  environment_["AWS_SECRET_ACCESS_KEY"] = "secret";
  EXPECT_EQ(load(Source::kEnvironment), "id secret  0");
}

TEST_F(CredentialSources, AProfileIsReadAsEditorsSaveIt) {
  const std::string text =
      "[other]\r\naws_access_key_id=no\r\n[ logs ] # caf\xe9\r\n  AWS_ACCESS_KEY_ID = id ; old\r\n"
      "s3 =\r\n  aws_access_key_id = nested\r\naws_secret_access_key=a#b=\xc2\xa0\r\n";
  environment_["AWS_PROFILE"] = "logs";
  write("/home/.aws/config",
        "[logs]\nrole_arn=no\n[profile logs]\naws_session_token=t\naws_access_key_id=no");
  write("/home/.aws/credentials", "\xef\xbb\xbf" + text);
  EXPECT_EQ(load(Source::kProfile), "id a#b= t 0");
  write("/home/.aws/credentials", "[logs]\naws_secret_access_key=\xe9\n");
  EXPECT_THAT(load(Source::kProfile), testing::HasSubstr("credentials, line 2: not UTF-8"));
}

TEST_F(CredentialSources, AProfileThatCannotBeUsedIsAnError) {
  environment_["AWS_SHARED_CREDENTIALS_FILE"] = "~/keys";
  environment_["AWS_EC2_METADATA_DISABLED"] = "true";
  environment_["AWS_PROFILE"] = "default";
  EXPECT_EQ(choose_source(environment_, disk_).value(), Source::kProfile);
  EXPECT_THAT(load(Source::kProfile), HasSubstr("missing or empty"));
  write("/home/keys", "[default]\naws_access_key_id=id\naws_secret_access_key=s\nrole_arn=role");
  EXPECT_THAT(load(Source::kProfile), HasSubstr("role_arn is not supported"));
  write("/home/keys", std::string(kMaxCredentialFileBytes + 1, '\n'));
  EXPECT_THAT(load(Source::kProfile), HasSubstr("is above"));
}

TEST_F(CredentialSources, AWebIdentityRereadsItsTokenAndHidesIt) {
  environment_ = {{"AWS_ROLE_ARN", "arn:aws:iam::1:role/logs"},
                  {"AWS_WEB_IDENTITY_TOKEN_FILE", "/run/token"},
                  {"AWS_ENDPOINT_URL_STS", "http://127.0.0.1:1"}};
  write("/run/token", "first.jwt\n");
  client_.respond(200, R"(<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
      <Credentials><AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>token</SessionToken><Expiration>2013-05-24T00:30:00Z</Expiration></Credentials>
      </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>)");
  EXPECT_EQ(load(Source::kWebIdentity), "id secret token 30");
  EXPECT_EQ(client_.bodies[0],
            "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Flogs"
            "&RoleSessionName=barnabas&Version=2011-06-15&WebIdentityToken=first.jwt");
  write("/run/token", "second.jwt");
  client_.respond(400,
                  "<ErrorResponse><Error><Code>InvalidIdentityToken</Code>"
                  "<Message>bad second.jwt</Message></Error></ErrorResponse>");
  EXPECT_THAT(load(Source::kWebIdentity), HasSubstr("InvalidIdentityToken: bad [hidden]"));
  const auto for_another_provider = [&] {
    return load_credentials(Source::kWebIdentity, environment_, "", disk_, client_).status();
  };
  client_.responses.emplace_back(absl::UnavailableError("refused"));
  EXPECT_TRUE(absl::IsUnavailable(for_another_provider()));
  environment_["AWS_ENDPOINT_URL_STS"] = "http://sts.test";
  EXPECT_THAT(load(Source::kWebIdentity), HasSubstr("must use https"));
  environment_.erase("AWS_ENDPOINT_URL_STS");
  EXPECT_THAT(for_another_provider().ToString(), HasSubstr("needs AWS_ENDPOINT_URL_STS"));
  EXPECT_EQ(client_.requests.size(), 3U);
}

TEST_F(CredentialSources, TheContainerEndpointGetsItsTokenWithoutAProxy) {
  environment_ = {{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/v1/credentials"},
                  {"AWS_CONTAINER_AUTHORIZATION_TOKEN", "unused"},
                  {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/run/token"}};
  write("/run/token", "pod\n");
  client_.respond(200, kAgentDocument);
  EXPECT_EQ(load(Source::kContainer), "id secret token 60");
  EXPECT_EQ(client_.requests[0].headers["authorization"], "pod");
  EXPECT_TRUE(client_.requests[0].direct);

  for (
      const char* document :
      {"hunter2", R"({"SecretAccessKey": "hunter2"})", R"({"Code": "Denied", "Token": "hunter2"})",
       R"({"AccessKeyId": "id", "SecretAccessKey": "hunter2", "Expiration": "infinite-future"})"}) {
    client_.respond(200, document);
    EXPECT_THAT(load(Source::kContainer),
                testing::AllOf(HasSubstr("cannot get"), Not(HasSubstr("hunter2"))));
  }
  environment_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://agent.test/";
  EXPECT_THAT(load(Source::kContainer), HasSubstr("must use https"));
  EXPECT_EQ(client_.requests.size(), 5U);
}

TEST_F(CredentialSources, TheInstanceServiceIsAskedWithASessionToken) {
  environment_["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:1/";
  for (const char* body : {"session", "logs\n", kAgentDocument}) client_.respond(200, body);
  EXPECT_EQ(load(Source::kInstance), "id secret token 60");
  EXPECT_EQ(client_.requests[0].method, "PUT");
  EXPECT_EQ(client_.requests[2].url.text(),
            "http://127.0.0.1:1/latest/meta-data/iam/security-credentials/logs");
  EXPECT_EQ(client_.requests[2].headers["x-aws-ec2-metadata-token"], "session");
  client_.respond(403);
  EXPECT_THAT(load(Source::kInstance), HasSubstr("HTTP status 403"));
  EXPECT_EQ(client_.requests.size(), 4U);
}

class CredentialRenewal : public testing::Test {
 protected:
  std::string secret_after(Duration time) {
    clock_.passed += time;
    const absl::StatusOr<Credentials> got = cache_.get();
    return got.ok() ? got->secret_key : "none";
  }

  ManualClock clock_;
  int loads_ = 0;
  bool is_down_ = false;
  minutes life_{12};
  std::function<void()> meanwhile_ = [] {};
  CredentialCache cache_{clock_, [this]() -> absl::StatusOr<Credentials> {
                           ++loads_;
                           meanwhile_();
                           if (is_down_) return absl::UnauthenticatedError("down");
                           return Credentials{"id", absl::StrCat(loads_), "",
                                              clock_.wall() + life_};
                         }};
};

TEST_F(CredentialRenewal, ComesBeforeTheExpiry) {
  EXPECT_EQ(secret_after(minutes(0)), "1");
  EXPECT_EQ(secret_after(minutes(6)), "1");
  EXPECT_EQ(secret_after(minutes(1)), "2");
  clock_.wall_jump = minutes(60);
  EXPECT_EQ(secret_after(kMinRenewInterval), "3");
}

TEST_F(CredentialRenewal, AFailureCountsOnlyAfterTheExpiryAndIsNotRepeatedAtOnce) {
  EXPECT_EQ(secret_after(minutes(0)), "1");
  is_down_ = true;
  EXPECT_EQ(secret_after(minutes(11)), "1");
  EXPECT_EQ(secret_after(minutes(1)), "none");
  is_down_ = false;
  EXPECT_EQ(secret_after(kMinRenewInterval / 2), "none");
  EXPECT_EQ(secret_after(kMinRenewInterval / 2), "4");
}

TEST_F(CredentialRenewal, ExpiredOrRejectedCredentialsDoNotFloodTheSource) {
  life_ = minutes(-1);
  for (int call = 0; call < 10; ++call) EXPECT_EQ(secret_after(kMinRenewInterval / 20), "1");
  life_ = minutes(60);
  EXPECT_EQ(secret_after(kMinRenewInterval), "2");
  cache_.rejected({"id", "1"});
  EXPECT_EQ(secret_after(kMinRenewInterval), "2");
  cache_.rejected({"id", "2"});
  EXPECT_EQ(secret_after(minutes(0)), "3");
}

TEST_F(CredentialRenewal, DoesNotHoldUpCallersWhoseCredentialsAreValid) {
  EXPECT_EQ(secret_after(minutes(0)), "1");
  meanwhile_ = [&] {
    EXPECT_EQ(std::async(std::launch::async, [&] { return cache_.get()->secret_key; }).get(), "1");
  };
  EXPECT_EQ(secret_after(minutes(10)), "2");
}

TEST_F(CredentialRenewal, CallersWithoutCredentialsShareOneLoad) {
  std::vector<std::future<std::string>> callers;
  meanwhile_ = [&] {
    for (int i = 0; i < 4; ++i) {
      callers.push_back(std::async(std::launch::async, [&] { return cache_.get()->secret_key; }));
    }
  };
  EXPECT_EQ(secret_after(minutes(0)), "1");
  for (auto& caller : callers) EXPECT_EQ(caller.get(), "1");
}

}  // namespace
}  // namespace barnabas::storage::s3
