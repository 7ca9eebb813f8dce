#include "controller/rpc/entries.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <utility>
#include <vector>

namespace barnabas::controller {

bool has_more_entries_than(size_t limit, const google::protobuf::Descriptor& type,
                           std::string_view bytes) {
  using google::protobuf::FieldDescriptor;
  using Wire = google::protobuf::internal::WireFormatLite;
  size_t entries = 0;
  std::vector<std::pair<const google::protobuf::Descriptor*, std::string_view>> todo = {
      {&type, bytes}};
  while (!todo.empty() && entries <= limit) {
    const auto [message, body] = todo.back();
    todo.pop_back();
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(body.data()),
                                              static_cast<int>(body.size()));
    for (uint32_t tag = in.ReadTag(); tag != 0 && entries <= limit; tag = in.ReadTag()) {
      const FieldDescriptor* field = message->FindFieldByNumber(Wire::GetTagFieldNumber(tag));
      const auto start = static_cast<size_t>(in.CurrentPosition());
      const bool is_delimited = Wire::GetTagWireType(tag) == Wire::WIRETYPE_LENGTH_DELIMITED;
      uint32_t length = 0;
      if (is_delimited ? !in.ReadVarint32(&length) || !in.Skip(static_cast<int>(length))
                       : !Wire::SkipField(&in, tag)) {
        // A parser may read far into a field that is cut off.
        return entries + (body.size() - start) > limit;
      }
      const auto end = static_cast<size_t>(in.CurrentPosition());
      const bool is_as_declared =
          field != nullptr &&
          Wire::GetTagWireType(tag) ==
              Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field->type()));
      if (Wire::GetTagWireType(tag) == Wire::WIRETYPE_START_GROUP) {
        entries += end - start + 1;  // no message here has groups; their fields are kept as unknown
      } else if (field != nullptr && field->is_packable() && is_delimited) {
        entries += length;
      } else if (is_as_declared && field->message_type() != nullptr) {
        ++entries;
        todo.emplace_back(field->message_type(), body.substr(end - length, length));
      } else if (!is_as_declared || field->is_repeated()) {
        ++entries;
      }
    }
  }
  return entries > limit;
}

}  // namespace barnabas::controller
