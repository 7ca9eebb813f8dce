#include "broker/registry/validation/framing.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/bytes.h"

namespace barnabas::registry {
namespace {

constexpr size_t kGuidPrefixBytes = 17;

}  // namespace

int32_t SchemaMark::id() const { return load_big_endian<int32_t>(bytes_.data() + 1); }

std::string SchemaMark::guid() const {
  std::string text = absl::BytesToHexString(std::string(bytes_.substr(1)));
  for (const size_t at : {20, 16, 12, 8}) text.insert(at, "-");
  return text;
}

std::string SchemaMark::describe() const {
  return is_guid() ? "schema GUID " + guid() : absl::StrCat("schema id ", id());
}

absl::StatusOr<Framed> unframe(const kafka::RecordView& record, std::string_view header,
                               std::string_view data) {
  std::optional<std::string_view> named;
  if (record.header_bytes.find(header) != std::string_view::npos) {
    for (const kafka::RecordHeaderView& one : record.headers()) {
      if (one.key != header) continue;
      // Some deserializers take the first, and some the last.
      if (named.has_value() && one.value != named) {
        return absl::InvalidArgumentError("has differing headers " + std::string(header));
      }
      named = one.value.value_or("");
    }
  }
  if (!named.has_value()) {
    if (data.size() < kIdPrefixBytes || data[0] != 0) {
      return absl::InvalidArgumentError(
          "has no schema id: it must start with byte 0 and the id, as a registry's serializers "
          "write it");
    }
    return Framed{SchemaMark(data.substr(0, kIdPrefixBytes)), {}, data.substr(kIdPrefixBytes)};
  }
  const size_t size = named->starts_with('\1') ? kGuidPrefixBytes : kIdPrefixBytes;
  if (named->size() < size || static_cast<uint8_t>(named->front()) > 1) {
    return absl::InvalidArgumentError("has neither an id nor a GUID in its header " +
                                      std::string(header));
  }
  return Framed{SchemaMark(named->substr(0, size)), named->substr(size), data};
}

bool are_message_indexes(std::string_view bytes) {
  if (bytes.empty()) return true;
  ByteReader in(bytes);
  const int32_t count = in.read_varint();
  const auto ends_varint = [](char byte) { return (byte & 0x80) == 0; };
  return ends_varint(bytes.back()) && std::ranges::count_if(bytes, ends_varint) - 1 == count;
}

}  // namespace barnabas::registry
