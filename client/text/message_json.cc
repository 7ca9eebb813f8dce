#include "client/text/message_json.h"

#include <absl/strings/str_cat.h>
#include <google/protobuf/descriptor.h>

#include <map>

#include "common/uuid.h"

// protobuf's MessageToJsonString prints bytes as padded base64, which matches nothing that another
// tool shows for the same topic, so the mapping is walked here.

namespace barnabas::client {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

Json text_json(const FieldDescriptor& field, const std::string& text) {
  if (field.type() != FieldDescriptor::TYPE_BYTES || text.empty()) return text;
  const auto id = Uuid::from_bytes(text);
  return id.ok() ? id->text() : text;
}

Json one(const Message& message, const FieldDescriptor& field) {
  const Reflection& reflection = *message.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.GetInt32(message, &field);
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection.GetUInt32(message, &field);
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrCat(reflection.GetInt64(message, &field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return absl::StrCat(reflection.GetUInt64(message, &field));
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.GetBool(message, &field);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return verbatim_json(absl::StrCat(reflection.GetDouble(message, &field)));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return verbatim_json(absl::StrCat(reflection.GetFloat(message, &field)));
    case FieldDescriptor::CPPTYPE_ENUM:
      return reflection.GetEnum(message, &field)->name();
    case FieldDescriptor::CPPTYPE_STRING:
      return text_json(field, reflection.GetString(message, &field));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return message_json(reflection.GetMessage(message, &field));
  }
  return nullptr;
}

// The i-th element. Only the kinds that proto/admin.proto repeats.
Json element(const Message& message, const FieldDescriptor& field, int i) {
  const Reflection& reflection = *message.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.GetRepeatedInt32(message, &field, i);
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrCat(reflection.GetRepeatedInt64(message, &field, i));
    case FieldDescriptor::CPPTYPE_STRING:
      return text_json(field, reflection.GetRepeatedString(message, &field, i));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return packed(message_json(reflection.GetRepeatedMessage(message, &field, i)));
    default:
      return nullptr;
  }
}

Json map_json(const Message& message, const FieldDescriptor& field) {
  const Reflection& reflection = *message.GetReflection();
  const FieldDescriptor& key = *field.message_type()->map_key();
  const FieldDescriptor& value = *field.message_type()->map_value();
  std::map<std::string, Json> entries;  // sorted: a map's own order differs from run to run
  for (int i = 0; i < reflection.FieldSize(message, &field); ++i) {
    const Message& entry = reflection.GetRepeatedMessage(message, &field, i);
    const Json name = one(entry, key);
    entries[name.is_string() ? name.get<std::string>() : json_text(name)] = one(entry, value);
  }
  return entries;
}

Json list_json(const Message& message, const FieldDescriptor& field) {
  Json out = Json::array();
  for (int i = 0; i < message.GetReflection()->FieldSize(message, &field); ++i) {
    out.push_back(element(message, field, i));
  }
  return out;
}

}  // namespace

Json message_json(const Message& message) {
  const auto& type = *message.GetDescriptor();
  const Reflection& reflection = *message.GetReflection();
  Json out = Json::object();
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    // An optional field that is unset has no value to print.
    if (field.has_presence() && !reflection.HasField(message, &field)) continue;
    out[field.name()] = field.is_map()        ? map_json(message, field)
                        : field.is_repeated() ? list_json(message, field)
                                              : one(message, field);
  }
  return out;
}

}  // namespace barnabas::client
