// The records of the topic _schemas, in the format of Confluent's registry. Keys and values are
// JSON objects.
//
//   keytype         identifies          value
//   SCHEMA          subject, version    id, schema, deleted, ...
//   CONFIG, MODE    subject or context  the settings
//   DELETE_SUBJECT  subject             soft-deletes the versions up to `version`
//   CLEAR_SUBJECT   subject or context  drops soft-deleted versions; we only read it
//   CONTEXT         context             declares it
//   NOOP            context             highestId
//
// Only we give NOOP a value. Other registries skip that key type, so the highest id can be kept
// there after compaction has removed its schema. That of the global context applies to all.

#pragma once

#include <absl/status/statusor.h>

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/registry/state/definition.h"
#include "broker/registry/state/settings.h"

namespace barnabas::registry {

struct Record {
  std::string key;
  std::optional<std::string> value;  // absent in a tombstone

  bool operator==(const Record&) const = default;
};
using Records = std::vector<Record>;

enum class KeyType {
  kSchema,
  kConfig,
  kMode,
  kDeleteSubject,
  kClearSubject,
  kContext,
  kHighestId,
  kOther,
};

// The meaning of a key. Registries spell one key in different ways.
struct Key {
  KeyType type = KeyType::kOther;
  std::string subject = {};  // qualified, also of a context
  int32_t version = 0;

  auto operator<=>(const Key&) const = default;
};

struct SchemaValue {
  int32_t id = 0;
  Definition definition;
  bool deleted = false;
};

// The number is a DELETE_SUBJECT's version, or the highest id.
using Value = std::variant<std::monostate, SchemaValue, Config, Mode, int32_t>;

absl::StatusOr<Key> decode_key(std::string_view bytes);
// Redpanda's writers append without a lock, and put the offset that they expect in the key. A value
// that has landed later lost a race, and is void. A tombstone repeats an old key, so it never is.
bool has_lost_a_race(std::string_view key, int64_t offset);
absl::StatusOr<Value> decode_value(KeyType type, std::string_view bytes);

Record schema_record(const std::string& subject, int32_t version, const SchemaValue& value);
Record config_record(const std::string& subject, const Config& config);
Record mode_record(const std::string& subject, Mode mode);
Record delete_subject_record(const std::string& subject, int32_t last_version);
Record context_record(std::string_view context);
Record highest_id_record(std::string_view context, int32_t id);

}  // namespace barnabas::registry
