// JSON Schemas and their records. An input is a writer's schema, a reader's schema and a record,
// separated by zero bytes. The reader may refer to the writer as "w".

#include "schema/json/json_schema.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include "common/utf8.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds json_schema_seeds() {
  const auto seed = [](const std::string& writer, const char* reader, const char* record) {
    return writer + '\0' + reader + '\0' + record;
  };
  return {
      seed(R"({"type":"integer","minimum":1,"exclusiveMaximum":9,"multipleOf":2})",
           R"({"anyOf":[{"enum":[null,"a"]},{"maximum":1e1,"multipleOf":0.5}]})", "4"),
      seed(R"({"pattern":"^(?<a>[\\s\\w-]|\\u00e9)+.$","maxLength":5,"not":{"const":"b"}})",
           R"({"oneOf":[{"type":"null"},{"$ref":"w"}],"minLength":0})", R"("ab")"),
      seed(R"({"pattern":"^(?!\\.)(?i:(\\p{Letter})\\1)(?:.|\\n){1,3000}(?<!^a*|b{2})$"})",
           R"({"$ref":"https://json-schema.org/draft/2020-12/schema"})", R"("aAb")"),
      seed(R"({"properties":{"a":{"$ref":"#"}},"required":["b"],"dependencies":{"a":["b"]},)"
           R"("patternProperties":{"^b":{"type":"null"}},"additionalProperties":false})",
           R"({"properties":{"a":{"$ref":"w#/properties/a"}},"propertyNames":{"maxLength":3}})",
           R"({"a":{"b":null},"b":null})"),
      seed(R"({"$id":"http://h/a/b","items":[{"$ref":"../c#x"}],"additionalItems":false,)"
           R"("definitions":{"c":{"$id":"/c","allOf":[{"$id":"#x","uniqueItems":true}]}}})",
           R"({"if":{"minItems":1},"then":{"contains":true},"else":{"maxItems":0}})", "[[1,2]]"),
      seed(
          R"({"$schema":"https://json-schema.org/draft/2020-12/schema","prefixItems":[true],)"
          R"("contains":{"const":1},"maxContains":2,"unevaluatedItems":false})",
          R"({"$schema":"https://json-schema.org/draft/2020-12/schema","$dynamicAnchor":"n",)"
          R"("items":{"$dynamicRef":"#n"},"dependentSchemas":{"a":{}},"unevaluatedProperties":false})",
          "[0,1]"),
      seed(R"({"$schema":"http://json-schema.org/draft-04/schema#","maximum":2,)"
           R"("exclusiveMaximum":true})",
           R"({"$schema":"https://json-schema.org/draft/2019-09/schema","maximum":2})", "1.5"),
  };
}

// nullptr if `text` is refused.
schema::SchemaPtr checked_json_schema(const std::string& text,
                                      const std::vector<schema::Reference>& references) {
  const auto strict = parse_json_schema(text, references, schema::Strictness::kNew);
  const auto stored = parse_json_schema(text, references, schema::Strictness::kStored);
  CHECK(strict.ok() || absl::IsInvalidArgument(strict.status()) ||
        absl::IsResourceExhausted(strict.status()));
  CHECK(is_utf8(std::string(strict.status().message())));
  CHECK(stored.ok() || !strict.ok()) << stored.status();
  if (!stored.ok()) return nullptr;
  const schema::Schema& parsed = **stored;
  const auto again = parse_json_schema(parsed.text(), references, schema::Strictness::kStored);
  CHECK_EQ(again.value()->text(), parsed.text());
  CHECK_EQ(parsed.normalized_text().size(), parsed.text().size());
  const auto breaks = parsed.breaks_reading(**again);
  CHECK(breaks.ok() ? breaks->empty() : absl::IsResourceExhausted(breaks.status()));
  return strict.value_or(*stored);
}

bool run_json_schema(std::string_view input) {
  std::vector<std::string> parts = absl::StrSplit(std::string(input), absl::MaxSplits('\0', 2));
  parts.resize(3);
  const schema::SchemaPtr writer = checked_json_schema(parts[0], {});
  if (!writer) return false;
  const absl::Status written = writer->validate(parts[2]);
  const absl::Status encoded = writer->from_json(parts[2], "").status();
  CHECK(encoded == (absl::IsUnimplemented(written) ? absl::OkStatus() : written) ||
        absl::StrContains(encoded.message(), " twice"))
      << encoded;
  CHECK(!absl::IsUnimplemented(written) || !writer->unenforceable_part().empty());
  CHECK(!written.ok() || writer->to_json(parts[2]).value().find('\n') == std::string::npos);

  const schema::SchemaPtr reader = checked_json_schema(parts[1], {{"w", writer}});
  if (!reader) return false;
  const absl::Status read = reader->validate(parts[2]);
  const auto breaks = reader->breaks_reading(*writer);
  // A default excuses a new required property.
  if (written.ok() && breaks.ok() && breaks->empty() &&
      (writer->text() + reader->text()).find("\"default\"") == std::string::npos) {
    CHECK(!absl::IsInvalidArgument(read)) << read;
  }
  return written.ok();
}

}  // namespace

extern const Fuzzer kJsonSchema{"json_schema", json_schema_seeds, run_json_schema};

}  // namespace barnabas::fuzz
