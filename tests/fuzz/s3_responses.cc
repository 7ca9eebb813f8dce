// The bodies that an S3 server sends, and the profile files of the AWS tools.

#include <glog/logging.h>

#include "common/escape.h"
#include "storage/remote/s3/profile.h"
#include "storage/remote/s3/responses.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds s3_seeds() {
  return {
      "<ListBucketResult><IsTruncated>true</IsTruncated><EncodingType>url</EncodingType>"
      "<NextContinuationToken>t</NextContinuationToken>"
      "<Contents><Key>p/a/k%3D1.log</Key><Size>12</Size></Contents></ListBucketResult>",
      "<DeleteResult><Error><Key>p/a.log</Key><Code>NoSuchKey</Code></Error></DeleteResult>",
      "<?xml version=\"1.0\"?><Error><Code>NoSuchKey</Code><Message>SECRET</Message></Error>",
      "bytes 2-4/5",
      "[default] # a\naws_access_key_id = id\ns3 =\n  a = b\n[profile p]\nregion=r\n"};
}

bool run_s3(std::string_view input) {
  namespace s3 = storage::s3;
  const s3::Credentials used{"id", "SECRET"};
  const web::Response success{200, {}, std::string(input)};
  const auto page = s3::parse_listing(success, "p/", "a/", used);
  for (const storage::ObjectEntry& entry : page.value_or(storage::ObjectPage()).objects) {
    CHECK(storage::is_object_key(entry.key) && entry.key.starts_with("a/"));
  }
  const absl::Status deleted = s3::parse_deletion(success, used);
  const absl::Status read = s3::parse_range({404, {}, success.body}, 0, 1, used).status();
  CHECK(!read.ok() && !absl::IsNotFound(page.status()) && !absl::IsNotFound(deleted));
  for (const absl::Status& status : {page.status(), deleted, read}) {
    const std::string message(status.message());
    CHECK(is_safe_text(message) && message.find(used.secret_key) == message.npos);
  }
  const auto range = s3::parse_range({206, {{"content-range", success.body}}, "abc"}, 2, 4, used);
  CHECK(!range.ok() || success.body.ends_with("5"));  // three bytes only at the object's end
  const s3::Profile profile = s3::parse_profile("default", input, input);
  for (const auto& [key, value] : profile) CHECK(!value.empty());
  return range.ok() || page.ok() || deleted.ok() || absl::IsNotFound(read) || !profile.empty();
}

}  // namespace

const Fuzzer kS3{"s3", s3_seeds, run_s3};

}  // namespace barnabas::fuzz
