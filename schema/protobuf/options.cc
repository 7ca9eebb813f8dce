#include "schema/protobuf/options.h"

#include <absl/strings/str_cat.h>

#include <cerrno>
#include <cstdlib>

#include "schema/limits.h"
#include "schema/protobuf/builtins.h"
#include "schema/protobuf/option_value.h"
#include "schema/protobuf/wire.h"

namespace barnabas::schema::protobuf {
namespace {

constexpr int kUninterpretedOption = pb::FileOptions::kUninterpretedOptionFieldNumber;

// Gets an options message, its list of named options, and the scope of their names.
using OptionsVisitor = absl::FunctionRef<void(pb::Message&, Options&, const std::string& scope)>;

void visit_own(auto& element, const std::string& scope, OptionsVisitor visit) {
  if (!element.has_options()) return;
  auto& options = *element.mutable_options();
  visit(options, *options.mutable_uninterpreted_option(), scope);
}

void visit_scope(auto& proto, pb::RepeatedPtrField<pb::DescriptorProto>& messages,
                 const std::string& scope, OptionsVisitor visit) {
  for (auto& extension : *proto.mutable_extension()) visit_own(extension, scope, visit);
  for (auto& type : *proto.mutable_enum_type()) {
    visit_own(type, scope, visit);
    for (auto& value : *type.mutable_value()) visit_own(value, scope, visit);
  }
  for (pb::DescriptorProto& message : messages) {
    visit_own(message, scope, visit);
    for (auto& range : *message.mutable_extension_range()) visit_own(range, scope, visit);
    const std::string inner = qualify(scope, message.name());
    for (auto& field : *message.mutable_field()) visit_own(field, inner, visit);
    for (auto& oneof : *message.mutable_oneof_decl()) visit_own(oneof, inner, visit);
    visit_scope(message, *message.mutable_nested_type(), inner, visit);
  }
}

void visit_options(pb::FileDescriptorProto& file, OptionsVisitor visit) {
  visit_own(file, file.package(), visit);
  visit_scope(file, *file.mutable_message_type(), file.package(), visit);
  for (auto& service : *file.mutable_service()) {
    visit_own(service, file.package(), visit);
    for (auto& method : *service.mutable_method()) visit_own(method, file.package(), visit);
  }
}

const Message& type_of_options(const pb::Message& options) {
  return *builtin_file("google/protobuf/descriptor.proto")->find_message(options.GetTypeName());
}

// The text format also has hexadecimal and octal integers, and short spellings of booleans.
std::optional<uint64_t> parse_word(const Field& field, std::string word) {
  if (field.enumeration != nullptr) {
    const auto named = field.enumeration->numbers.find(word);
    if (named != field.enumeration->numbers.end()) return int64_t{named->second};
  }
  if (field.type == FieldProto::TYPE_BOOL) {
    if (word == "True" || word == "t" || word == "1") return 1;
    if (word == "False" || word == "f" || word == "0") return 0;
  }
  const size_t start = word.starts_with('-') ? 1 : 0;
  char* end = nullptr;
  errno = 0;
  const uint64_t magnitude = std::strtoull(word.c_str() + start, &end, 0);
  if (errno == 0 && *end == '\0') word = absl::StrCat(word.substr(0, start), magnitude);
  return parse_number(field.type, word);
}

bool encode_option_value(const Types& types, const Field& field, const JsonValue& value,
                         std::string& out) {
  if (value.is(JsonValue::Kind::kArray)) {
    return field.is_repeated && std::ranges::all_of(value.items, [&](const JsonValue& item) {
             return encode_option_value(types, field, item, out);
           });
  }
  if (field.is_number()) {
    const auto bits = parse_word(field, value.text);
    if (!bits || !value.is(JsonValue::Kind::kNumber)) return false;
    put_number_field(out, field, *bits);
    return true;
  }
  if (!value.is(field.is_text() ? JsonValue::Kind::kString : JsonValue::Kind::kObject)) {
    return false;
  }
  std::string bytes = value.text;
  for (const JsonMember& member : value.members) {
    const Field* inner = types.find_field(*field.message, member.key);
    if (inner == nullptr || !encode_option_value(types, *inner, member.value, bytes)) return false;
  }
  put_bytes_field(out, field, bytes);
  return true;
}

// Empty if the option is undefined or its value does not fit.
std::string encode_option(const Linked& linked, const Message& options, const std::string& scope,
                          const pb::UninterpretedOption& option) {
  const Types& types = *linked.types;
  std::vector<const Field*> path;
  for (const auto& part : option.name()) {
    const Message* parent = path.empty() ? &options : path.back()->message;
    if (parent == nullptr || path.size() == kMaxOptionDepth) return "";
    std::string_view name = part.name_part();
    if (part.is_extension()) {
      const Symbol* symbol = linked.names.resolve(name, scope, false);
      if (symbol == nullptr) return "";
      name = symbol->extension->name;
    }
    path.push_back(types.find_field(*parent, name));
    if (path.back() == nullptr || path.front()->number == kUninterpretedOption) return "";
  }
  const std::optional<JsonValue> value = option_value(option);
  std::string bytes;
  if (!value || !encode_option_value(types, *path.back(), *value, bytes)) return "";
  for (path.pop_back(); !path.empty(); path.pop_back()) {
    put_bytes_field(bytes, *path.back(), std::exchange(bytes, ""));
  }
  return bytes;
}

pb::UninterpretedOption named_option(std::initializer_list<std::string> path,
                                     const JsonValue& value) {
  pb::UninterpretedOption option;
  for (const std::string& name : path) {
    auto& part = *option.add_name();
    part.set_is_extension(name.starts_with('['));
    part.set_name_part(part.is_extension() ? name.substr(1, name.size() - 2) : name);
  }
  if (value.is(JsonValue::Kind::kString)) {
    option.set_string_value(value.text);
  } else if (value.is(JsonValue::Kind::kNumber)) {
    option.set_identifier_value(value.text);
  } else {
    const std::string text = print_option_value(value);
    option.set_aggregate_value(text.substr(1, text.size() - 2));
  }
  return option;
}

class OptionDecoder {
 public:
  explicit OptionDecoder(const Types& types) : types_(types) {}

  void decode(pb::Message& options, Options& named) {
    named.Clear();
    const std::string bytes = options.SerializePartialAsString();
    options.Clear();
    const Item whole{.bytes = bytes};
    for (const FieldValues& values : read_fields(types_, type_of_options(options), {&whole, 1})) {
      const std::string& name = values.field->name;
      if (values.field->number == kUninterpretedOption) continue;
      for (const JsonValue& value : trees(values, 1)) {
        if (name != kFeaturesOption) {
          *named.Add() = named_option({name}, value);
          continue;
        }
        // People write one option for each feature.
        for (const auto& [feature, choice] : value.members) {
          *named.Add() = named_option({name, feature}, choice);
        }
      }
    }
  }

  bool is_over_limit() const { return budget_.is_spent(); }

 private:
  std::vector<JsonValue> trees(const FieldValues& values, int depth) {
    const Field& field = *values.field;
    std::vector<JsonValue> result;
    for_each_value(values, [&](std::span<const Item> parts) {
      if (!budget_.take(depth > kMaxOptionDepth ? SIZE_MAX : field.name.size() + 4)) return false;
      JsonValue& value = result.emplace_back();
      if (field.is_text()) {
        value.kind = JsonValue::Kind::kString;
        value.text = parts.back().bytes;
      } else if (field.is_number()) {
        value.kind = JsonValue::Kind::kNumber;
        const std::string* name = enum_value_name(field, parts.back().bits);
        value.text = name != nullptr ? *name : number_text(field.type, parts.back().bits);
      } else {
        value.kind = JsonValue::Kind::kObject;
        for (const FieldValues& inner : read_fields(types_, *field.message, parts)) {
          JsonValue list;
          list.kind = JsonValue::Kind::kArray;
          list.items = trees(inner, depth + 1);
          value.members.push_back(
              {inner.field->name, std::move(list.items.size() == 1 ? list.items[0] : list)});
        }
      }
      return budget_.take(value.text.size());
    });
    return result;
  }

  const Types& types_;
  StepBudget budget_{kMaxSchemaBytes};  // in bytes of text
};

}  // namespace

void encode_options(pb::FileDescriptorProto& file, const Linked& linked) {
  visit_options(file, [&](pb::Message& options, Options& named, const std::string& scope) {
    std::string bytes;
    for (const pb::UninterpretedOption& option : named) {
      if (is_feature(option) && !linked.types->is_edition) continue;
      bytes += encode_option(linked, type_of_options(options), scope, option);
    }
    named.Clear();
    options.ParsePartialFromString(options.SerializePartialAsString() + bytes);
  });
}

absl::Status decode_options(pb::FileDescriptorProto& file, const Types& types) {
  OptionDecoder decoder(types);
  visit_options(file, [&](pb::Message& options, Options& named, const std::string&) {
    decoder.decode(options, named);
  });
  if (!decoder.is_over_limit()) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the descriptor's options take over ",
                                                   kMaxSchemaBytes, " bytes as text, or over ",
                                                   kMaxOptionDepth, " levels"));
}

}  // namespace barnabas::schema::protobuf
