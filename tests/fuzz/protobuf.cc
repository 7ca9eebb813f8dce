// A Protobuf schema as text or as a descriptor, and a record of it.
//
// The input is a byte of flags, a record up to the first kSeparator, and then the schema.

#include "schema/protobuf/protobuf.h"

#include <absl/strings/escaping.h>
#include <glog/logging.h>
#include <google/protobuf/stubs/logging.h>

#include "common/utf8.h"
#include "schema/json_value.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

constexpr char kStoredSchema = 1, kSchemaIsDescriptor = 2;
constexpr std::string_view kProtobufSeparator = "~~";

constexpr std::pair<std::string_view, std::string_view> kProtobufSamples[] = {
    {R"(syntax = "proto3"; package shop; import "confluent/meta.proto";
        message A { message B { A a = 1; } map<string, B> m = 1; optional sint64 n = 2;
          oneof o { bytes b = 3 [(confluent.field_meta) = {tags: ["x"] params {key: "k"}}]; }
          repeated float f = 4 [packed = false, json_name = "F"]; reserved 9 to max; })",
     R"({"m":{"k":{"a":{}}},"n":"-1","b":"AP8=","F":[1.5,"NaN"]})"},
    {R"(option java_package = "a"; enum E { option allow_alias = true; X = 1; Y = 1; }
        message A { required E e = 1 [default = Y]; extensions 5 to 9;
          repeated group G = 2 { optional bytes s = 1 [default = "\377"]; } }
        extend A { optional double d = 5 [default = -inf]; }
        service S { rpc R (A) returns (stream A) { option deprecated = true; } })",
     R"({"e":"X","g":[{"s":""}],"[d]":2})"},
    {R"(syntax = "proto3"; package google.protobuf.x;
        import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
        import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
        import "google/protobuf/field_mask.proto";
        message A { Any a = 1; Duration d = 2; Value v = 3; Timestamp t = 4; FieldMask m = 5; })",
     R"({"a":{"@type":"/google.protobuf.x.A","d":"-1.5s"},"v":{"k":[null,1,"s",true]},
         "t":"2030-01-31T12:00:00.5Z","m":"a,bC"})"},
    {R"(edition = "2023"; import "google/protobuf/any.proto";
        option features = { field_presence: IMPLICIT message_encoding: DELIMITED };
        enum E { option features.enum_type = CLOSED; X = 1; reserved Y, Z; }
        message A { A a = 1; E e = 2 [features.field_presence = EXPLICIT]; google.protobuf.Any y = 3;
          map<string, string> m = 4 [features.utf8_validation = NONE]; })",
     R"({"a":{},"e":1,"y":{"@type":"/B","@bytes":"CAE="},"m":{"k":{"@bytes":"/w=="}}})"},
};

Seeds protobuf_seeds() {
  Seeds seeds;
  for (const auto& [text, json] : kProtobufSamples) {
    const auto parsed = schema::parse_protobuf(text, {}, schema::Strictness::kNew).value();
    std::string descriptor;
    CHECK(absl::Base64Unescape(schema::serialized_descriptor(*parsed), &descriptor));
    for (std::string record : {std::string(json), parsed->from_json(json, "").value()}) {
      record += kProtobufSeparator;
      seeds.push_back('\0' + record + std::string(text));
      seeds.push_back(kStoredSchema + record + parsed->text());
      seeds.push_back(kSchemaIsDescriptor + record + descriptor);
    }
  }
  return seeds;
}

void check_protobuf_record(const schema::Schema& type, std::string_view record) {
  const absl::StatusOr<std::string> encoded = type.from_json(record, "");
  if (encoded.ok()) CHECK(type.validate(*encoded).ok());
  const std::string_view payload = encoded.ok() ? *encoded : record;
  const absl::StatusOr<std::string> json = type.to_json(payload);
  if (!json.ok()) return;
  CHECK(type.validate(payload).ok() && type.record_name(payload).ok());
  const absl::Status parsed = schema::parse_json(*json).status();
  CHECK(parsed.ok() || absl::IsResourceExhausted(parsed)) << *json;
}

bool check_protobuf(std::string_view input) {
  const size_t separator = input.find(kProtobufSeparator, 1);
  if (separator == std::string_view::npos) return false;
  std::string text(input.substr(separator + kProtobufSeparator.size()));
  if (input[0] & kSchemaIsDescriptor) text = absl::Base64Escape(text);
  const auto strictness =
      input[0] & kStoredSchema ? schema::Strictness::kStored : schema::Strictness::kNew;
  const absl::StatusOr<schema::SchemaPtr> parsed = schema::parse_protobuf(text, {}, strictness);
  if (!parsed.ok()) {
    CHECK(is_utf8(std::string(parsed.status().message())));
    return false;
  }
  const schema::Schema& type = **parsed;
  CHECK(is_utf8(type.text()));
  const schema::SchemaPtr again = schema::parse_protobuf(type.text(), {}, strictness).value();
  CHECK_EQ(again->text(), type.text());
  CHECK(again->breaks_reading(type).value().empty()) << type.text();
  for (const std::string& form : {type.normalized_text(), schema::serialized_descriptor(type)}) {
    const auto other = schema::parse_protobuf(form, {}, strictness);
    if (strictness == schema::Strictness::kStored || absl::IsResourceExhausted(other.status())) {
      continue;
    }
    CHECK(other.ok()) << other.status() << "\n" << type.text();
    CHECK((*other)->breaks_reading(type).value().empty()) << type.text();
  }
  check_protobuf_record(type, input.substr(1, separator - 1));
  return true;
}

bool run_protobuf(std::string_view input) {
  auto* const previous = google::protobuf::SetLogHandler(
      [](google::protobuf::LogLevel, const char*, int, const std::string& message) {
        LOG(FATAL) << "libprotobuf logged: " << message;
      });
  const bool accepted = check_protobuf(input);
  google::protobuf::SetLogHandler(previous);
  return accepted;
}

}  // namespace

extern const Fuzzer kProtobuf{"protobuf", protobuf_seeds, run_protobuf};

}  // namespace barnabas::fuzz
