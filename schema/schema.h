// A parsed schema of any type. It is immutable, so threads share it without a lock.
//
// No clock, file or network: a reference is resolved only from the schemas that the caller passes.
// Bad input gives INVALID_ARGUMENT with the cause and the position or field. Input beyond a limit
// (limits.h) gives RESOURCE_EXHAUSTED and names the limit.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::schema {

enum class SchemaType { kAvro, kProtobuf, kJson };

// kStored is for schemas that a registry already holds. It may have had laxer rules than ours.
enum class Strictness { kNew, kStored };

// The meaning of a string for an Avro decimal, UUID or duration. In kAvro, the JSON encoding of the
// Avro specification, it is always the bytes. kReadable has the forms that to_json() prints.
enum class JsonDialect { kReadable, kAvro };

class Schema;
using SchemaPtr = std::shared_ptr<const Schema>;

// A schema of the same type that another one refers to. `name` is an Avro full name, a Protobuf
// import path, or the target of a JSON Schema's $ref. It brings its own references along.
struct Reference {
  std::string name;
  SchemaPtr schema;
};

// One reason why a reader cannot read all that a writer can write.
struct Break {
  std::string kind;         // stable, such as READER_FIELD_MISSING_DEFAULT_VALUE
  std::string path;         // in the reader's schema, or the writer's if only that has the element
  std::string explanation;  // one sentence that says "the reader" and "the writer"

  bool operator==(const Break&) const = default;
};

class Schema {
 public:
  virtual ~Schema() = default;

  virtual SchemaType type() const = 0;
  // The form that a registry stores and compares. Parsing it gives the same text again.
  virtual const std::string& text() const = 0;
  // The same for `normalize=true`.
  virtual std::string normalized_text() const = 0;

  // Empty if this schema reads all that `writer`, of the same type, can write.
  virtual absl::StatusOr<std::vector<Break>> breaks_reading(const Schema& writer) const = 0;

  // A part that validate() cannot check, and why. Empty if it checks all.
  virtual std::string unenforceable_part() const { return ""; }

  // A `payload` is a record's key or value behind the schema id. A Protobuf payload starts with its
  // message indexes.

  // The name that RecordNameStrategy takes for the subject.
  virtual absl::StatusOr<std::string> record_name(std::string_view payload) const = 0;
  // OK if `payload` is exactly one value of this schema. UNIMPLEMENTED: it reaches an
  // unenforceable part, and the other parts accept it.
  virtual absl::Status validate(std::string_view payload) const = 0;
  // One line of JSON.
  virtual absl::StatusOr<std::string> to_json(std::string_view payload) const = 0;
  // Returns a payload. `message` selects a Protobuf message; empty means the first. It refuses
  // a value that the payload would not hold as it is written, but rounds a fraction to a float.
  virtual absl::StatusOr<std::string> from_json(std::string_view json,
                                                std::string_view message) const = 0;
};

}  // namespace barnabas::schema
