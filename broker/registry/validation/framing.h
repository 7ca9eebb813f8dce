// Where a record names the schema of its key or value.
//
//   in front of the payload:    0, id i32, payload
//   in the header `__key_schema_id` or `__value_schema_id`:
//                               0, id i32    or    1, GUID (16 bytes)
//
// Protobuf's message indexes follow the id or GUID in both forms. The header takes precedence.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/records/record.h"

namespace barnabas::registry {

inline constexpr size_t kIdPrefixBytes = 5;

// The first byte with the id or the GUID. It borrows them.
class SchemaMark {
 public:
  explicit SchemaMark(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes() const { return bytes_; }
  bool is_guid() const { return bytes_[0] == 1; }
  int32_t id() const;
  std::string guid() const;  // as the registry prints it
  std::string describe() const;

 private:
  std::string_view bytes_;
};

struct Framed {
  SchemaMark mark;
  std::optional<std::string_view> indexes;  // the rest of the header
  std::string_view payload;
};

// `data` is the record's key or value. An error is a phrase that follows "the value".
absl::StatusOr<Framed> unframe(const kafka::RecordView& record, std::string_view header,
                               std::string_view data);

// Whether `bytes` is empty, or a count and exactly so many varints.
bool are_message_indexes(std::string_view bytes);

}  // namespace barnabas::registry
