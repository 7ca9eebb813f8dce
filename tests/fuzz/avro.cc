// Avro schemas and records. An input is a byte of options, two schemas that each end with a zero
// byte, and a record of the first schema as binary data or JSON.

#include "schema/avro/avro.h"

#include <absl/strings/match.h>
#include <glog/logging.h>

#include <algorithm>

#include "schema/avro/testing/generator.h"
#include "schema/avro/testing/samples.h"
#include "schema/limits.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

constexpr char kAvroStored = 1;
constexpr char kAvroSecondRefersToFirst = 2;

Seeds avro_seeds() {
  const auto random = seeded_random(1);
  Seeds seeds;
  for (int i = 0; i < 40; ++i) {
    const std::string text = schema::avro::random_schema(*random);
    const schema::SchemaPtr first = schema::avro::must_parse(text);
    const std::string payload =
        schema::avro::random_payload(*random, schema::avro::root_of(*first)).value();
    seeds.push_back(static_cast<char>(i % 4) + text + '\0' +
                    schema::avro::evolve_schema(*random, text) + '\0' +
                    (i % 3 == 0 ? first->to_json(payload).value() : payload));
  }
  seeds.push_back(
      std::string(1, '\0') +
      R"({"type":"array","items":["float","long",{"type":"bytes","logicalType":"big-decimal"},)"
      R"({"type":"fixed","name":"P","size":12,"logicalType":"duration"}]})" +
      '\0' + R"("int")" + '\0' + R"([0.5,{"long":1.0},{"bytes":"12.50"},"P1Y2DT3.5S"])");
  return seeds;
}

schema::SchemaPtr take_avro_schema(std::string_view& input,
                                   const std::vector<schema::Reference>& references,
                                   schema::Strictness strictness) {
  const std::string_view text = input.substr(0, input.find('\0'));
  input.remove_prefix(std::min(text.size() + 1, input.size()));
  const absl::StatusOr<schema::SchemaPtr> parsed = schema::parse_avro(text, references, strictness);
  if (!parsed.ok()) {
    CHECK(absl::IsInvalidArgument(parsed.status()) || absl::IsResourceExhausted(parsed.status()));
    return nullptr;
  }
  for (const std::string& stored : {(*parsed)->text(), (*parsed)->normalized_text()}) {
    const auto again = schema::parse_avro(stored, references, strictness);
    CHECK(again.ok()) << again.status();
    CHECK_EQ((*again)->text(), stored);
  }
  return *parsed;
}

// A decimal with a great precision may have more digits than JSON input takes.
bool may_refuse_avro_json(const absl::Status& status) {
  return absl::IsResourceExhausted(status) || absl::StrContains(status.message(), "--avro-json");
}

bool check_avro_payload(const schema::Schema& type, std::string_view payload) {
  (void)type.record_name(payload);
  const absl::StatusOr<std::string> json = type.to_json(payload);
  const absl::Status valid = type.validate(payload);
  // Printing does not check decimals.
  CHECK(valid == json.status() || absl::StrContains(valid.message(), "decimal")) << valid;
  if (!valid.ok()) return false;
  const absl::StatusOr<std::string> encoded = type.from_json(*json, "");
  CHECK(encoded.ok() || may_refuse_avro_json(encoded.status())) << encoded.status() << *json;
  if (!encoded.ok()) return true;
  // The first trip merges blocks and repeated keys. The second changes nothing.
  const absl::StatusOr<std::string> again = type.from_json(type.to_json(*encoded).value(), "");
  CHECK(again.ok() ? *again == *encoded : may_refuse_avro_json(again.status())) << *json;
  return true;
}

bool run_avro(std::string_view input) {
  if (input.empty()) return false;
  const char options = input[0];
  input.remove_prefix(1);
  const auto strictness =
      (options & kAvroStored) != 0 ? schema::Strictness::kStored : schema::Strictness::kNew;
  const schema::SchemaPtr first = take_avro_schema(input, {}, strictness);
  if (first == nullptr) return false;
  std::vector<schema::Reference> references;
  if ((options & kAvroSecondRefersToFirst) != 0) references.push_back({"first", first});
  if (const schema::SchemaPtr second = take_avro_schema(input, references, strictness)) {
    for (const auto& breaks : {first->breaks_reading(*second), second->breaks_reading(*first)}) {
      CHECK(breaks.ok() ? breaks->size() <= schema::kMaxBreaks
                        : absl::IsResourceExhausted(breaks.status()));
    }
  }
  const absl::StatusOr<std::string> encoded = first->from_json(input, "");
  if (encoded.ok()) CHECK(check_avro_payload(*first, *encoded));
  return check_avro_payload(*first, input) || encoded.ok();
}

}  // namespace

extern const Fuzzer kAvro{"avro", avro_seeds, run_avro};

}  // namespace barnabas::fuzz
