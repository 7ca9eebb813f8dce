// The checksummed form of a footer or a manifest:
//
//   message, its size u32, its CRC-32C u32, four bytes that name the format

#pragma once

#include <google/protobuf/message_lite.h>

#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/crc32c.h"

namespace barnabas::tier {

inline constexpr size_t kEnvelopeBytes = 12;

inline std::string envelope_trailer(std::string_view message, std::string_view format) {
  ByteWriter out;
  out.write_uint32(static_cast<uint32_t>(message.size()));
  out.write_uint32(crc32c(message));
  out.write_bytes(format);
  return out.take();
}

inline std::string seal(const google::protobuf::MessageLite& message, std::string_view format) {
  const std::string bytes = message.SerializeAsString();
  return bytes + envelope_trailer(bytes, format);
}

[[nodiscard]] inline bool unseal(std::string_view bytes, std::string_view format,
                                 google::protobuf::MessageLite& message) {
  if (bytes.size() < kEnvelopeBytes) return false;
  const std::string_view body = bytes.substr(0, bytes.size() - kEnvelopeBytes);
  return bytes.substr(body.size()) == envelope_trailer(body, format) &&
         message.ParseFromArray(body.data(), static_cast<int>(body.size()));
}

}  // namespace barnabas::tier
