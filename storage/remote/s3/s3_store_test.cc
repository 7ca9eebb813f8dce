// Requests and responses, without a server. tests/s3 runs the contract against real ones.

#include "storage/remote/s3/s3_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/remote/owned_store.h"
#include "storage/remote/s3/signature.h"
#include "storage/remote/s3/xml.h"
#include "storage/remote/testing/stand_ins.h"

namespace barnabas::storage::s3 {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using enum absl::StatusCode;

std::string error_document(const std::string& code, const std::string& message = "text") {
  return absl::StrCat("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>", code,
                      "</Code><Message>", message, "</Message></Error>");
}

std::string listing(const std::string& content) {
  return absl::StrCat("<ListBucketResult xmlns=\"urn:s3\">", content, "</ListBucketResult>");
}

std::string contents(const std::string& key, const std::string& size = "5") {
  return absl::StrCat("<Contents><Key>", key, "</Key><Size>", size, "</Size></Contents>");
}

class S3StoreTest : public testing::Test {
 protected:
  absl::StatusOr<std::unique_ptr<ObjectStore>> make(const Settings& settings) {
    const auto load = [this] {
      return Credentials{"id", absl::StrCat("secret-", ++loads_), "session/token"};
    };
    return make_s3_store(settings, load, clock_, client_);
  }
  absl::Status put() { return store_->put("a/b.log", ObjectBody::of("hello")); }
  // Of each kind of call, when the server always responds like this.
  std::vector<absl::Status> outcomes(const absl::StatusOr<web::Response>& response) {
    client_.responses.assign(4, response);
    return {put(), store_->get("a/b.log", 0, 5).status(), store_->list("a/").status(),
            store_->remove({"a/b.log"})};
  }

  ManualClock clock_;
  ScriptedClient client_;
  int loads_ = 0;
  Settings settings_{.url = "s3://bucket/pre.fix", .endpoint = "http://127.0.0.1:9000"};
  std::unique_ptr<ObjectStore> store_ = make(settings_).value();
};

TEST_F(S3StoreTest, FoldersAreListedAlsoByAServerThatIgnoresTheDelimiter) {
  client_.respond(200,
                  listing("<CommonPrefixes><Prefix>pre.fix/a/x/</Prefix></CommonPrefixes>"
                          "<CommonPrefixes><Prefix>pre.fix/a/no.folder/</Prefix></CommonPrefixes>"
                          "<NextContinuationToken>next</NextContinuationToken>"));
  client_.respond(200, listing(contents("pre.fix/a/b/c/d.log") + contents("pre.fix/a/e.log") +
                               "<IsTruncated>false</IsTruncated>"));
  EXPECT_THAT(store_->list_folders("a/").value(), testing::ElementsAre("a/b/", "a/x/"));
  EXPECT_THAT(client_.requests[1].url.target, HasSubstr("continuation-token=next&delimiter=%2F"));
}

// The example "GET Object" of Amazon's documentation of the signature.
TEST(S3Signature, MatchesAmazonsExample) {
  web::Request request{.url = {true, "examplebucket.s3.amazonaws.com", "/test.txt"},
                       .headers = {{"range", "bytes=0-9"}}};
  sign(request, sha256_hex(""), {"id", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
       ManualClock::kStart);
  EXPECT_EQ(request.headers["authorization"],
            "AWS4-HMAC-SHA256 Credential=id/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
}

TEST(S3Xml, RefusesWhatIsCutOffDeepLargeOrDefinesEntities) {
  const std::string whole = "<a><b>x &amp; &#121;</b><c/></a>";
  EXPECT_EQ(parse_xml(whole).value()["b"].text, "x & y");
  EXPECT_EQ(parse_xml(whole).value()["d"]["e"].text, "");
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(parse_xml(whole.substr(0, size))) << size;
  }
  const auto repeat = [](const std::string& text, size_t count) {
    return absl::StrJoin(std::vector(count, text), "");
  };
  EXPECT_TRUE(parse_xml(repeat("<a>", kMaxXmlDepth) + repeat("</a>", kMaxXmlDepth)));
  EXPECT_FALSE(parse_xml(repeat("<a>", kMaxXmlDepth) + "<a/>" + repeat("</a>", kMaxXmlDepth)));
  EXPECT_FALSE(parse_xml("<a>" + repeat("<b/>", kMaxXmlElements) + "</a>"));
  EXPECT_FALSE(parse_xml("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"));
}

TEST_F(S3StoreTest, TheSettingsDecideTheAddress) {
  const std::pair<Settings, std::string> cases[] = {
      {{.url = "s3://logs"}, "https://logs.s3.us-east-1.amazonaws.com/k%3D.log"},
      {{.url = "s3://logs/a/b/", .region = "cn-north-1"},
       "https://logs.s3.cn-north-1.amazonaws.com.cn/a/b/k%3D.log"},
      {{.url = "s3://my.logs/a"}, "https://s3.us-east-1.amazonaws.com/my.logs/a/k%3D.log"},
      {{.url = "s3://logs", .endpoint = "http://[::1]:9000/s3/"},
       "http://[::1]:9000/s3/logs/k%3D.log"},
      {{.url = "s3://logs", .endpoint = "https://store.test", .path_style = false},
       "https://logs.store.test/k%3D.log"}};
  for (const auto& [settings, url] : cases) {
    make(settings).value()->get("k=.log", 0, 1).status().IgnoreError();
    EXPECT_EQ(client_.requests.back().url.text(), url);
  }
}

TEST_F(S3StoreTest, BadSettingsAreRefusedWithoutQuotingThem) {
  for (const Settings& settings :
       std::vector<Settings>{{.url = "logs"},
                             {.url = "s3://"},
                             {.url = "s3://id:hunter2@logs"},
                             {.url = "s3://logs/../other"},
                             {.url = "s3://logs//a"},
                             {.url = "s3://logs/a<b"},
                             {.url = "s3://logs", .endpoint = "localhost:9000"},
                             {.url = "s3://logs", .endpoint = "http://id:hunter2@localhost"},
                             {.url = "s3://logs", .endpoint = "http://localhost/?key=hunter2"},
                             {.url = "s3://logs", .region = "evil.test/"},
                             {.url = "s3://logs", .encryption = "aes256"},
                             {.url = "s3://logs", .encryption = "AES256", .kms_key = "key"}}) {
    const absl::Status status = make(settings).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << settings.url << " " << settings.endpoint;
    EXPECT_THAT(status.ToString(), Not(HasSubstr("hunter2")));
  }
}

TEST_F(S3StoreTest, APutSignsItsChecksumAndToken) {
  client_.respond(200, "", {{"etag", "\"1\""}});
  EXPECT_EQ(put(), absl::OkStatus());
  web::Headers& headers = client_.requests[0].headers;
  EXPECT_EQ(client_.bodies[0], "hello");
  EXPECT_GE(client_.requests[0].time_limit, kRequestLimit);
  EXPECT_EQ(headers["content-md5"], "XUFAKrxLKna5cZ2REBfFkg==");
  EXPECT_THAT(headers["authorization"], HasSubstr("SignedHeaders=content-md5;"));
  EXPECT_THAT(headers["authorization"], HasSubstr(";x-amz-security-token,"));
}

TEST_F(S3StoreTest, APutFailsUnlessTheServerConfirmsTheEncryption) {
  settings_.encryption = "aws:kms";
  settings_.kms_key = "alias/logs";
  store_ = make(settings_).value();
  client_.respond(200, "", {{"etag", "1"}});
  EXPECT_EQ(put().code(), kFailedPrecondition);
  client_.respond(200, "", {{"etag", "1"}, {"x-amz-server-side-encryption", "aws:kms"}});
  EXPECT_EQ(put(), absl::OkStatus());
  EXPECT_EQ(client_.requests[1].headers["x-amz-server-side-encryption-aws-kms-key-id"],
            "alias/logs");
}

TEST_F(S3StoreTest, AClaimRemovesAProbeThatTheServerDidNotEncrypt) {
  settings_.encryption = "AES256";
  store_ = make(settings_).value();
  client_.respond(200, "", {{"etag", "1"}});
  client_.respond(200, "<DeleteResult></DeleteResult>");
  const absl::Status claimed = OwnedStore(*store_, Uuid()).claim();
  EXPECT_THAT(std::string(claimed.message()), HasSubstr("without confirming the encryption"));
  ASSERT_EQ(client_.requests.size(), 2U);
  EXPECT_THAT(client_.bodies[1], HasSubstr("/probe.txt</Key>"));
}

TEST_F(S3StoreTest, NoFailureLooksLikeASuccessOrAnAbsentObject) {
  const std::string page = "<html><body>Hello</body></html>";
  const std::pair<absl::StatusOr<web::Response>, absl::StatusCode> cases[] = {
      {web::Response{200, {}, page}, kUnavailable},
      {web::Response{200, {}, "hello"}, kUnavailable},
      {web::Response{200, {{"etag", "1"}}, page}, kUnavailable},
      {web::Response{200, {{"etag", "1"}}, error_document("InternalError")}, kUnavailable},
      {web::Response{204}, kUnavailable},
      {web::Response{301, {}, error_document("PermanentRedirect")}, kFailedPrecondition},
      {web::Response{400, {}, error_document("RequestTimeout")}, kUnavailable},
      {web::Response{400, {}, error_document("ExpiredToken")}, kUnauthenticated},
      {web::Response{403, {}, error_document("AccessDenied")}, kPermissionDenied},
      {web::Response{403, {}, error_document("RequestTimeTooSkewed")}, kFailedPrecondition},
      {web::Response{404, {}, page}, kFailedPrecondition},
      {web::Response{404, {}, error_document("NoSuchBucket")}, kFailedPrecondition},
      {web::Response{416, {}, page}, kFailedPrecondition},
      {web::Response{429}, kUnavailable},
      {web::Response{500, {}, error_document("NoSuchKey")}, kUnavailable},
      {web::Response{503, {}, error_document("SlowDown")}, kUnavailable},
      {web::Response{507, {}, error_document("XMinioStorageFull")}, kResourceExhausted},
      {absl::UnavailableError("refused"), kUnavailable},
      {absl::OutOfRangeError("the response is too large"), kUnavailable}};
  for (const auto& [response, code] : cases) {
    for (const absl::Status& status : outcomes(response)) {
      EXPECT_EQ(status.code(), code) << status;
      EXPECT_THAT(status.ToString(), HasSubstr(" s3://bucket/pre.fix/a/"));
    }
  }
}

TEST_F(S3StoreTest, OnlyTheRangeThatWasAskedForIsReturned) {
  const auto get = [&](int status, const std::string& range, const std::string& body) {
    client_.respond(status, body, {{"content-range", range}, {"etag", "1"}});
    return store_->get("a.log", 2, 3);
  };
  EXPECT_EQ(get(206, "bytes 2-4/9", "cde").value(), "cde");
  EXPECT_EQ(client_.requests[0].headers["range"], "bytes=2-4");
  EXPECT_EQ(get(206, "bytes 2-3/4", "cd").status().code(), kOutOfRange);
  EXPECT_EQ(get(416, "", error_document("InvalidRange")).status().code(), kOutOfRange);
  EXPECT_EQ(get(404, "", error_document("NoSuchKey")).status().code(), kNotFound);
  for (const auto& got : {get(200, "", "abc"), get(206, "", "cde"), get(206, "bytes 0-2/9", "abc"),
                          get(206, "bytes 2-3/9", "cd"), get(206, "bytes 2-4/9", "cd"),
                          get(206, "bytes 3-4/9", "de"), get(206, "bytes 2-1/2", "")}) {
    EXPECT_EQ(got.status().code(), kUnavailable) << got.status();
  }
}

TEST_F(S3StoreTest, AListingFollowsItsTokenAndSkipsForeignKeys) {
  client_.respond(200, listing("<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated>"
                               "<NextContinuationToken>1/a+b=</NextContinuationToken>" +
                               contents("pre.fix/a/k%3D.log") + contents("pre.fix/a/%01.log") +
                               contents("pre.fix/a/", "0")));
  const ObjectPage first = store_->list("a/").value();
  EXPECT_TRUE(first.objects == (std::vector<ObjectEntry>{{"a/k=.log", 5}}));
  client_.respond(200, listing("<IsTruncated>false</IsTruncated>" + contents("pre.fix/a/%41.log")));
  const ObjectPage last = store_->list("a/", first.next).value();
  EXPECT_TRUE(last.objects.empty() && last.next.empty());
  EXPECT_THAT(client_.requests[1].url.target,
              EndsWith("?continuation-token=1%2Fa%2Bb%3D&encoding-type=url&list-type=2"
                       "&max-keys=1000&prefix=pre.fix%2Fa%2F"));
}

TEST_F(S3StoreTest, AnIncompleteListingIsAnError) {
  const std::string end = "<IsTruncated>false</IsTruncated>";
  for (const std::string& body :
       {listing(""), listing("<IsTruncated>true</IsTruncated>"), listing(end).substr(0, 70),
        listing("<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"),
        listing(end + contents("other/a/b.log")),
        listing(end + contents("pre.fix/a/b.log", "-1"))}) {
    client_.respond(200, body);
    EXPECT_EQ(store_->list("a/", "t").status().code(), kUnavailable) << body;
  }
}

TEST_F(S3StoreTest, ADeletionFailsIfOneKeyDoes) {
  client_.respond(200, "<DeleteResult><Error><Code>NoSuchKey</Code></Error></DeleteResult>");
  EXPECT_EQ(store_->remove({"a.log", "b.log"}), absl::OkStatus());
  EXPECT_THAT(client_.bodies[0], HasSubstr("<Key>pre.fix/b.log</Key>"));
  client_.respond(200, "<DeleteResult><Error><Code>AccessDenied</Code></Error></DeleteResult>");
  EXPECT_EQ(store_->remove({"a.log", "b.log"}).code(), kPermissionDenied);
}

TEST_F(S3StoreTest, AServerWithoutBulkDeletionGetsSingleRequests) {
  client_.respond(400, error_document("NotImplemented"));
  client_.respond(204);
  client_.respond(404, error_document("NoSuchKey"));
  client_.respond(503);
  EXPECT_EQ(store_->remove({"a.log", "b.log", "c.log"}).code(), kUnavailable);
  EXPECT_EQ(client_.requests.back().method, "DELETE");
  EXPECT_EQ(client_.requests.back().url.target, "/bucket/pre.fix/c.log");
}

TEST_F(S3StoreTest, RejectedCredentialsAreRenewedAndNeverQuoted) {
  client_.respond(400, error_document("InvalidToken", "secret-1 session/token session%2Ftoken\n"));
  const std::string message = put().ToString();
  EXPECT_THAT(message, EndsWith("InvalidToken: [hidden] [hidden] [hidden]\\n"));
  clock_.passed += kMinRenewInterval;
  client_.respond(200, "", {{"etag", "1"}});
  EXPECT_EQ(put(), absl::OkStatus());
  EXPECT_EQ(loads_, 2);
}

TEST_F(S3StoreTest, AWrongRegionIsNamed) {
  client_.respond(301, error_document("PermanentRedirect"), {{"x-amz-bucket-region", "eu-west-1"}});
  EXPECT_THAT(put().ToString(), EndsWith("the bucket is in eu-west-1"));
}

}  // namespace
}  // namespace barnabas::storage::s3
