#include "schema/protobuf/types.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include "schema/protobuf/source.h"

namespace barnabas::schema::protobuf {

std::string_view Message::local_name() const {
  const bool has_package = file != nullptr && !file->package.empty();
  return std::string_view(name).substr(has_package ? file->package.size() + 1 : 0);
}

const Message* Types::find_message(std::string_view name) const {
  for (const Types* file : files) {
    if (const Message* message = find_or_null(file->messages_by_name, name)) return message;
  }
  return nullptr;
}

const Field* Types::find_field(const Message& message, std::string_view name) const {
  if (const Field* field = find_or_null(message.by_name, name)) return field;
  return find_or_null(named_extensions, std::pair(std::string_view(message.name), name));
}

const Field* Types::find_extension(const Message& message, int number) const {
  return find_or_null(extensions, std::pair(std::string_view(message.name), number));
}

std::string qualify(std::string_view scope, std::string_view name) {
  std::string full(scope);
  if (!full.empty()) full += '.';
  full += name;
  return full;
}

std::string_view last_part(std::string_view name) { return name.substr(name.rfind('.') + 1); }

std::string default_json_name(std::string_view field_name) {
  std::string name;
  char previous = 0;
  for (const char c : field_name) {
    if (c != '_') name += previous == '_' ? absl::ascii_toupper(c) : c;
    previous = c;
  }
  return name;
}

std::string snake_case(std::string_view json_name) {
  std::string name;
  for (const char c : json_name) {
    if (absl::ascii_isupper(c)) name += '_';
    name += absl::ascii_tolower(c);
  }
  return name;
}

std::string map_entry_name(std::string_view field_name) {
  return default_json_name("_" + std::string(field_name)) + "Entry";
}

std::string scalar_name(FieldType type) {
  return pb::FieldDescriptor::TypeName(static_cast<pb::FieldDescriptor::Type>(type));
}

std::string type_text(const Field& field) {
  const auto plain = [](const Field& part) {
    if (part.enumeration != nullptr) return part.enumeration->name;
    if (part.message == nullptr) return scalar_name(part.type);
    return (part.type == FieldProto::TYPE_GROUP ? "group " : "") + part.message->name;
  };
  if (!field.is_map()) return plain(field);
  const std::vector<Field>& entry = field.message->fields;
  return absl::StrCat("map<", plain(entry[0]), ", ", plain(entry[1]), ">");
}

JsonForm json_form_of(const Message& message) {
  struct WellKnown {
    std::string_view name, fields;
    JsonForm form;
  };
  static constexpr WellKnown kWellKnown[] = {
      {"Any", "1 string 2 bytes ", JsonForm::kAny},
      {"Timestamp", "1 int64 2 int32 ", JsonForm::kTimestamp},
      {"Duration", "1 int64 2 int32 ", JsonForm::kDuration},
      {"FieldMask", "1 string[] ", JsonForm::kFieldMask},
      {"Value", "1 enum 2 double 3 string 4 bool 5 message 6 message ", JsonForm::kValue},
      {"Struct", "1 message[] ", JsonForm::kOnlyField},
      {"ListValue", "1 message[] ", JsonForm::kOnlyField},
      {"DoubleValue", "1 double ", JsonForm::kOnlyField},
      {"FloatValue", "1 float ", JsonForm::kOnlyField},
      {"Int64Value", "1 int64 ", JsonForm::kOnlyField},
      {"UInt64Value", "1 uint64 ", JsonForm::kOnlyField},
      {"Int32Value", "1 int32 ", JsonForm::kOnlyField},
      {"UInt32Value", "1 uint32 ", JsonForm::kOnlyField},
      {"BoolValue", "1 bool ", JsonForm::kOnlyField},
      {"StringValue", "1 string ", JsonForm::kOnlyField},
      {"BytesValue", "1 bytes ", JsonForm::kOnlyField},
  };
  if (message.file->package != "google.protobuf") return JsonForm::kObject;
  // Any schema can declare a message with one of these names, so the fields must match too.
  std::string fields;
  for (const Field& field : message.fields) {
    absl::StrAppend(&fields, field.number, " ", scalar_name(field.type),
                    field.is_repeated ? "[] " : " ", field.utf8 == Utf8::kAnyBytes ? "raw " : "");
  }
  for (const WellKnown& known : kWellKnown) {
    if (known.name == message.local_name() && known.fields == fields) return known.form;
  }
  return JsonForm::kObject;
}

std::string find_undefined_type(const Types& types) {
  std::vector<const Field*> open;
  absl::flat_hash_set<const Message*> seen;
  const auto enter = [&](const Message* message) {
    if (message == nullptr || !seen.insert(message).second) return;
    for (const Field& field : message->fields) open.push_back(&field);
  };
  for (const Message& message : types.messages) enter(&message);
  for (const Field& extension : types.own_extensions) open.push_back(&extension);
  for (size_t i = 0; i < open.size(); ++i) {
    const Field& field = *open[i];
    if (field.message != nullptr && field.message->file == nullptr) {
      return absl::StrCat("the field ", excerpt(field.name), " has the undefined type ",
                          excerpt(field.message->name));
    }
    enter(field.message);
  }
  return "";
}

}  // namespace barnabas::schema::protobuf
