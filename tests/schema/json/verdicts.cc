// Prints our verdicts for oracle_test.py, a line for each line of input.
//
//   in:  {"schema": S, "references": {NAME: S}, "values": [V], "readers": [S]}
//   out: {"values": [STATUS], "readers": [STATUS]}, where a break counts as FAILED_PRECONDITION

#include <glog/logging.h>

#include <iostream>

#include "common/status.h"
#include "schema/json/json_schema.h"
#include "schema/json_value.h"

namespace barnabas::schema {
namespace {

SchemaPtr parse(const JsonValue& json, const std::vector<Reference>& references) {
  const std::string text = print_json(json);
  const absl::StatusOr<SchemaPtr> schema = parse_json_schema(text, references, Strictness::kNew);
  CHECK(schema.ok()) << schema.status() << " in " << text;
  return *schema;
}

absl::Status compare(const Schema& reader, const Schema& writer) {
  ASSIGN_OR_RETURN(const std::vector<Break> breaks, reader.breaks_reading(writer));
  return breaks.empty() ? absl::OkStatus() : absl::FailedPreconditionError(breaks[0].kind);
}

void add_verdict(JsonValue& list, const absl::Status& status) {
  list.items.push_back({JsonValue::Kind::kString, status.ToString(), {}, {}});
}

void print_verdicts(const JsonValue& job) {
  std::vector<Reference> references;
  for (const auto& [name, json] : job.find("references")->members) {
    references.push_back({name, parse(json, {})});
  }
  const SchemaPtr schema = parse(*job.find("schema"), references);
  JsonValue values{JsonValue::Kind::kArray, "", {}, {}}, readers = values;
  for (const JsonValue& value : job.find("values")->items) {
    add_verdict(values, schema->validate(print_json(value)));
  }
  for (const JsonValue& reader : job.find("readers")->items) {
    add_verdict(readers, compare(*parse(reader, references), *schema));
  }
  std::cout << R"({"values":)" << print_json(values) << R"(,"readers":)" << print_json(readers)
            << "}\n";
}

}  // namespace
}  // namespace barnabas::schema

int main() {
  for (std::string line; std::getline(std::cin, line);) {
    barnabas::schema::print_verdicts(barnabas::schema::parse_json(line).value());
  }
}
