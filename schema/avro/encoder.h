// Turns JSON into Avro's binary encoding. Checking a default is a trial of the same walk.
// It refuses an integer or decimal that it would have to round, and a value whose meaning it would
// have to guess.

#pragma once

#include <absl/container/node_hash_map.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "schema/avro/failure.h"
#include "schema/avro/node.h"
#include "schema/limits.h"
#include "schema/schema.h"

namespace barnabas::schema::avro {

class Encoder {
 public:
  // The sizes set one budget for all calls. The schemas count because they hold the defaults.
  Encoder(size_t json_bytes, size_t schema_bytes)
      : budget_(StepBudget::for_record(json_bytes + schema_bytes / 16)) {}

  absl::StatusOr<std::string> encode(const Node& root, const JsonValue& json, JsonDialect dialect);
  // Like Java, accepts any string for an enum, a fixed type or bytes. Schemas with such defaults
  // are common, and encode() fails only if it needs one.
  absl::Status check_default(const Node& record, size_t field);

 private:
  // A default has no wrapped unions and no readable logical types, and may have unknown fields.
  enum class Source { kRecord, kDefault, kDefaultCheck };

  struct Default {
    JsonValue value;
    bool is_open = false;
  };

  bool value(const Node& node, const JsonValue& json, int depth);
  bool string_value(const Node& node, const JsonValue& json);
  bool integer(const Node& node, const JsonValue& json);
  template <class Float>
  bool floating(const Node& node, const JsonValue& json);
  bool bytes(const Node& node, const JsonValue& json);
  absl::StatusOr<std::string> bytes_of(const Node& node, const JsonValue& json) const;
  bool collection(const Node& node, const JsonValue& json, int depth);
  bool record(const Node& node, const JsonValue& json, int depth);
  bool field_default(const Node& record, size_t field, int depth);
  bool branch(const Node& node, const JsonValue& json, int depth);
  bool plain_branch(const Node& node, const JsonValue& json, int depth,
                    std::optional<Failure> best);
  bool try_branch(const Node& node, size_t index, const JsonValue& json, int depth);
  // Avro's own JSON encoding has only the underlying types, and is copied as it is.
  bool checks_logical_values() const {
    return source_ == Source::kRecord && dialect_ == JsonDialect::kReadable;
  }
  bool ends_search() const { return is_ambiguous_ || failure_.is_over_limit(); }

  bool put_sized(std::string_view data);
  bool mismatch(const Node& node, const JsonValue& json);

  Source source_ = Source::kRecord;
  JsonDialect dialect_ = JsonDialect::kReadable;
  bool is_ambiguous_ = false;  // the failure is a value that fits two branches
  StepBudget budget_;
  Failure failure_;
  std::string out_;
  absl::node_hash_map<const std::string*, Default> defaults_;
};

}  // namespace barnabas::schema::avro
