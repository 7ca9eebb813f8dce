// A registry with its log in memory. It CHECKs the contract of every request.

#pragma once

#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "broker/registry/rest/operation.h"
#include "common/random.h"

namespace barnabas::registry {

struct TestResponse {
  int code;  // the error code, or the HTTP status of a success
  std::string body;

  // A string's content, or another value's JSON. Empty if it is absent.
  std::string operator[](const char* field) const;
  bool operator==(const TestResponse&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const TestResponse& response) {
    return out << response.code << " " << response.body;
  }
};

class TestRegistry {
 public:
  explicit TestRegistry(const Records& records = {}) { append(records); }

  TestResponse call(std::string_view method, std::string_view target, std::string_view body = "");
  TestResponse get(const std::string& target) { return call("GET", target); }
  TestResponse remove(const std::string& target) { return call("DELETE", target); }
  TestResponse add(const std::string& subject, const std::string& body) {
    return call("POST", "/subjects/" + subject + "/versions", body);
  }
  // Of a subject or a context; empty for the default context.
  TestResponse set_level(const std::string& subject, const std::string& level);
  TestResponse set_mode(const std::string& subject, const std::string& mode);

  // Aborts on an unreadable record.
  void append(const Records& records);
  // The whole state as text, for comparing registries.
  std::string dump();

  Store store;
  SchemaCache cache;
  Environment env{store, cache};
  Records log;
};

// Each record that compaction may remove is removed with a chance of `percent`.
Records compacted(const Records& log, Random& random, uint32_t percent);
Records fully_compacted(const Records& log);

// The body of a registration. `more` is further fields, such as `"id":7`.
std::string schema_body(const std::string& text, const std::string& more = "");
// An Avro record with an int field for each letter. A capital letter's field has a default.
std::string avro_record(const std::string& letters, const std::string& name = "R");
inline std::string avro_body(const std::string& letters, const std::string& more = "") {
  return schema_body(avro_record(letters), more);
}
// A registration of the Avro record `name`, whose one field is the record `target` from `subject`.
std::string referrer_body(const std::string& name, const std::string& target,
                          const std::string& subject, int32_t version);

}  // namespace barnabas::registry
