// Encodes and decodes the keys and values of __consumer_offsets.

#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/group/state/effects.h"
#include "common/bytes.h"
#include "kafka/wire/message_writer.h"
#include "kafka/wire/record_framing.h"

namespace barnabas::group {

// Cannot fail: string lengths were checked when the command was validated.
template <class Message>
std::string encode_message(const Message& message, int16_t version) {
  kafka::MessageWriter out;
  const absl::Status status = message.write(out, version);
  CHECK(status.ok()) << "a coordinator record cannot be written: " << status;
  return flatten(out.finish());
}

template <class Key>
std::string encode_key(const Key& key) {
  return kafka::frame_coordinator_key(Key::kRecordId, encode_message(key, 0));
}

// A record of a modern group. `name`: the member id or regular expression, if the key has one.
template <class Key>
LogRecord group_tombstone(std::string_view group, [[maybe_unused]] std::string_view name = {}) {
  Key key;
  key.group_id = group;
  if constexpr (requires { key.member_id; }) key.member_id = name;
  if constexpr (requires { key.regular_expression; }) key.regular_expression = name;
  return {encode_key(key), std::nullopt};
}

template <class Value>
std::string encode_value(const Value& value, int16_t version) {
  return kafka::frame_coordinator_value(version, encode_message(value, version));
}

inline absl::Status damaged_record(absl::string_view what, const absl::Status& why) {
  return absl::DataLossError(
      absl::StrCat("a ", what, " in the offsets topic cannot be read: ", why.message()));
}

// `in` is past the record id of a key, or past the version of a value. `out` borrows from it.
template <class Message>
absl::Status decode_message(ByteReader& in, int16_t version, absl::string_view what, Message& out) {
  if (version < Message::kMinVersion || version > Message::kMaxVersion) {
    return absl::DataLossError(absl::StrCat("a ", what, " in the offsets topic has version ",
                                            version, ", and ", Message::kMaxVersion,
                                            " is the highest one known"));
  }
  const absl::Status status = out.read(in, version);
  return status.ok() ? status : damaged_record(what, status);
}

template <class Value>
absl::Status decode_value(std::string_view bytes, absl::string_view what, Value& out) {
  ByteReader in(bytes);
  const int16_t version = in.read_int16();
  return decode_message(in, version, what, out);
}

inline std::optional<std::string> owned_text(const std::optional<std::string_view>& text) {
  return std::optional<std::string>(text);
}

}  // namespace barnabas::group
