#include "broker/registry/rest/testing/test_registry.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <map>
#include <set>

namespace barnabas::registry {

std::string TestResponse::operator[](const char* field) const {
  const auto json = schema::parse_json(body);
  const JsonValue* value = json.ok() ? json->find(field) : nullptr;
  if (value == nullptr) return "";
  return value->is(JsonValue::Kind::kString) ? value->text : schema::print_json(*value);
}

TestResponse TestRegistry::call(std::string_view method, std::string_view target,
                                std::string_view body) {
  absl::StatusOr<Operation> operation = parse_operation(method, target, body, env.limits);
  if (operation.ok()) follow_alias(store, *operation);
  const Outcome outcome =
      operation.ok() ? execute(env, *operation) : Outcome{error_response(operation.status())};
  TestResponse response{outcome.response.status, outcome.response.body};
  if (response.code >= 400) {
    CHECK(outcome.records.empty()) << "a refused request has records: " << response;
    CHECK(response["error_code"].starts_with(std::to_string(response.code))) << response;
    CHECK(!response["message"].empty()) << response;
    response.code = std::stoi(response["error_code"]);
    CHECK_NE(response.code, 500) << response;
  }
  CHECK(outcome.records.empty() || operation->writes);
  append(outcome.records);
  return response;
}

TestResponse TestRegistry::set_level(const std::string& subject, const std::string& level) {
  return call("PUT", "/config/" + subject, JsonObject().string("compatibility", level).text());
}

TestResponse TestRegistry::set_mode(const std::string& subject, const std::string& mode) {
  return call("PUT", "/mode/" + subject, JsonObject().string("mode", mode).text());
}

void TestRegistry::append(const Records& records) {
  for (const Record& record : records) {
    const absl::Status status = store.replay(record.key, record.value);
    CHECK(status.ok()) << status;
    log.push_back(record);
  }
}

std::string TestRegistry::dump() {
  const Store::Totals totals = store.totals();
  std::string out =
      absl::StrFormat("%d subjects, %d versions, %d settings, %d bytes\n", totals.subjects,
                      totals.versions, totals.settings, totals.bytes);
  absl::StrAppend(&out, get("/schemas?deleted=true&subjectPrefix=:*:").body, get("/contexts").body);
  for (const auto& [name, context] : store.contexts()) {
    if (context.highest_id > 0) absl::StrAppend(&out, "\n", name, " ", context.highest_id);
    for (const auto& [id, versions] : context.ids) {
      absl::StrAppend(&out, "\n", id, " ", (*versions.begin())->definition.guid);
    }
  }
  std::set<std::string> subjects;
  for (const Record& record : log) subjects.insert(decode_key(record.key)->subject);
  for (const std::string& subject : subjects) {
    if (const Config* config = store.config(subject)) {
      absl::StrAppend(&out, "\n", *config_record(subject, *config).value);
    }
    if (const Mode* mode = store.mode(subject)) {
      absl::StrAppend(&out, "\n", *mode_record(subject, *mode).value);
    }
  }
  return out;
}

Records compacted(const Records& log, Random& random, uint32_t percent) {
  std::map<std::string, size_t> last;
  for (size_t i = 0; i < log.size(); ++i) last[log[i].key] = i;
  Records kept;
  std::set<std::string> kept_keys;
  for (size_t i = 0; i < log.size(); ++i) {
    const auto& [key, value] = log[i];
    // A tombstone outlives the records that it deletes.
    const bool is_removable = value ? last[key] != i : !kept_keys.contains(key);
    if (is_removable && random.chance(percent)) continue;
    kept.push_back(log[i]);
    kept_keys.insert(key);
  }
  return kept;
}

Records fully_compacted(const Records& log) { return compacted(log, *seeded_random(1), 100); }

std::string schema_body(const std::string& text, const std::string& more) {
  return absl::StrCat("{\"schema\":", json_string(text), more.empty() ? "" : ",", more, "}");
}

std::string avro_record(const std::string& letters, const std::string& name) {
  std::vector<std::string> fields;
  for (const char letter : letters) {
    fields.push_back(absl::StrFormat(R"({"name":"%c","type":"int"%s})", absl::ascii_tolower(letter),
                                     absl::ascii_isupper(letter) ? R"(,"default":0)" : ""));
  }
  return absl::StrFormat(R"({"type":"record","name":"%s","fields":[%s]})", name,
                         absl::StrJoin(fields, ","));
}

std::string referrer_body(const std::string& name, const std::string& target,
                          const std::string& subject, int32_t version) {
  return schema_body(
      absl::StrFormat(R"({"type":"record","name":"%s","fields":[{"name":"f","type":"%s"}]})", name,
                      target),
      absl::StrFormat(R"("references":[{"name":"%s","subject":"%s","version":%d}])", target,
                      subject, version));
}

}  // namespace barnabas::registry
