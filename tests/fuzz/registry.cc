// Requests to the schema registry, mixed with records that a foreign registry stored.
//
// Each line is a request, "METHOD TARGET BODY", or a record: its key, and a tab and its value
// unless it is a tombstone. A record starts with "{".

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/registry/rest/testing/test_registry.h"
#include "common/utf8.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds registry_seeds() {
  using registry::avro_body;
  using registry::schema_body;
  const auto add = [](const char* subject, const std::string& body) {
    return absl::StrCat("POST /subjects/", subject, "/versions ", body, "\n");
  };
  const std::string contract = R"("metadata":{"properties":{"a":"b"},"tags":{"x":["t"]}},)"
                               R"("ruleSet":{"domainRules":[{"name":"r","mode":"READ"}]})";
  const std::string two_subjects =
      add("r", avro_body("x")) + add(":.c:s", registry::referrer_body("S", "R", ":.:r", -1));
  Seeds seeds = {
      two_subjects +
          "GET /subjects/r/versions/1/referencedby\nGET /schemas/ids/1/versions?subject=s\n"
          "DELETE /contexts/.c/subjects/s\nDELETE /subjects/:.c:s/versions/1?permanent=true\n"
          "DELETE /contexts/c\nGET /subjects?deleted=true&offset=0&limit=5",
      R"(PUT /config {"compatibility":"FULL_TRANSITIVE","compatibilityGroup":"a",)"
      R"("defaultMetadata":{"sensitive":["x"]}})"
      "\n" +
          add("s", avro_body("x", contract)) + add("s", avro_body("xY")) +
          "GET /subjects/s/metadata?key=a&value=b\n"
          "POST /compatibility/subjects/s/versions/latest?verbose=true " +
          avro_body("z"),
      "PUT /mode/s {\"mode\":\"IMPORT\"}\nPUT /config/t {\"alias\":\"s\"}\n" +
          add("t", avro_body("x", R"("id":7,"version":3)")) + "DELETE /mode/s",
      add("p", schema_body(R"(syntax = "proto3"; message M { int32 a = 1; })",
                           R"("schemaType":"PROTOBUF")")) +
          add("j", schema_body(R"({"type":"object"})", R"("schemaType":"JSON")")) +
          "GET /schemas/ids/1?format=serialized\nGET /schemas?latestOnly=true",
  };

  registry::TestRegistry source;
  source.add("r", avro_body("x", contract));
  source.add(":.c:s", registry::referrer_body("S", "R", ":.:r", 1));
  source.set_level("r", "FULL");
  source.set_mode(":.c:", "READWRITE");
  source.remove("/subjects/:.c:s");
  source.remove("/subjects/:.c:s?permanent=true");
  std::string stored;
  for (const auto& [key, value] : source.log) {
    absl::StrAppend(&stored, key, value ? "\t" + *value : "", "\n");
  }
  seeds.push_back(stored + "{\"keytype\":\"CLEAR_SUBJECT\",\"subject\":\"r\"}\t{}\n" +
                  two_subjects);
  return seeds;
}

// Removes the part before `separator` from `text`, and returns it.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

bool replay_registry_line(registry::TestRegistry& target, std::string_view line) {
  const bool has_value = line.find('\t') != std::string_view::npos;
  registry::Record record{std::string(take_until(line, '\t')), std::nullopt};
  if (has_value) record.value = line;
  const absl::Status status = target.store.replay(record.key, record.value);
  CHECK(status.ok() || absl::IsDataLoss(status)) << status;
  if (status.ok()) target.log.push_back(std::move(record));
  return status.ok();
}

bool call_registry_line(registry::TestRegistry& target, std::string_view line) {
  const std::string_view method = take_until(line, ' ');
  const std::string_view path = take_until(line, ' ');
  const registry::TestResponse response = target.call(method, path, line);
  CHECK(is_utf8(response.body));
  return response.code < 400;
}

bool run_registry(std::string_view input) {
  registry::TestRegistry target;
  bool accepted = true;
  while (!input.empty()) {
    const std::string_view line = take_until(input, '\n');
    accepted &= line.starts_with('{') ? replay_registry_line(target, line)
                                      : call_registry_line(target, line);
  }
  const std::string state = target.dump();
  target.append(target.store.repairs());
  CHECK_EQ(target.dump(), state);
  CHECK_EQ(registry::TestRegistry(registry::fully_compacted(target.log)).dump(), state);
  return accepted;
}

}  // namespace

extern const Fuzzer kRegistry{"registry", registry_seeds, run_registry};

}  // namespace barnabas::fuzz
