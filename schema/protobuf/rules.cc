#include "schema/protobuf/rules.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <google/protobuf/io/tokenizer.h>

#include <map>

#include "common/status.h"
#include "schema/protobuf/option_value.h"

namespace barnabas::schema::protobuf {
namespace {

using Part = Source::Part;

// The numbers and names that a message's fields or an enum's values must not use.
class Reservations {
 public:
  Reservations(const Source& source, const pb::Message& owner) : source_(source), owner_(owner) {}

  absl::Status add_range(int64_t first, int64_t last, int64_t min, int64_t max) {
    const std::string range = absl::StrCat("the range ", first, " to ", last);
    if (first < min || last > max || last < first) {
      return source_.error(owner_, absl::StrCat(range, " is empty or outside ", min, " to ", max));
    }
    if (overlaps(first, last)) return source_.error(owner_, range + " overlaps another");
    last_by_first_[first] = last;
    return absl::OkStatus();
  }

  absl::Status add_names(const pb::RepeatedPtrField<std::string>& names) {
    for (const std::string& name : names) {
      if (names_.insert(name).second) continue;
      return source_.error(owner_, "the name " + excerpt(name) + " is reserved twice");
    }
    return absl::OkStatus();
  }

  absl::Status check(const pb::Message& element, const std::string& name, int number) const {
    if (names_.contains(name)) {
      return source_.error(element, "the name " + excerpt(name) + " is reserved");
    }
    if (!overlaps(number, number)) return absl::OkStatus();
    return source_.error(element, absl::StrCat("the number ", number, " is reserved"),
                         Part::NUMBER);
  }

 private:
  bool overlaps(int64_t first, int64_t last) const {
    const auto after = last_by_first_.upper_bound(last);
    return after != last_by_first_.begin() && std::prev(after)->second >= first;
  }

  const Source& source_;
  const pb::Message& owner_;
  std::map<int64_t, int64_t> last_by_first_;
  absl::flat_hash_set<std::string_view> names_;
};

absl::Status check_member_names(const Source& source, const pb::DescriptorProto& message) {
  absl::flat_hash_set<std::string_view> names;
  absl::Status status;
  const auto add = [&](const auto& members) {
    for (const auto& member : members) {
      if (names.insert(member.name()).second || !status.ok()) continue;
      status = source.error(
          member, excerpt(member.name()) + " is already defined in " + excerpt(message.name()));
    }
  };
  add(message.oneof_decl());
  add(message.nested_type());
  add(message.enum_type());
  for (const pb::EnumDescriptorProto& type : message.enum_type()) add(type.value());
  add(message.field());
  add(message.extension());
  return status;
}

bool is_identifier(const std::string& name) { return pb::io::Tokenizer::IsIdentifier(name); }

bool is_dotted_name(absl::string_view name, bool may_be_absolute = true) {
  if (may_be_absolute) absl::ConsumePrefix(&name, ".");
  const std::vector<std::string> parts = absl::StrSplit(name, '.');
  return std::ranges::all_of(parts, is_identifier);
}

bool has_printable_default(const FieldProto& field) {
  std::string bytes;
  if (!field.has_default_value() || field.type() == FieldProto::TYPE_STRING) return true;
  if (field.type() == FieldProto::TYPE_BYTES) return absl::CUnescape(field.default_value(), &bytes);
  return std::ranges::all_of(field.default_value(), [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("_+-.").find(c) != std::string_view::npos;
  });
}

// Finds the first element of a descriptor that is malformed.
class ShapeCheck {
 public:
  explicit ShapeCheck(const Source& source) : source_(source) {}

  absl::Status run() {
    const pb::FileDescriptorProto& file = source_.file;
    expect(file.package().empty() || is_dotted_name(file.package(), false), "package",
           file.package());
    scope(file, file.message_type(), 0);
    for (const pb::ServiceDescriptorProto& service : file.service()) {
      expect(is_identifier(service.name()), "service", service.name());
      for (const pb::MethodDescriptorProto& method : service.method()) {
        expect(is_identifier(method.name()) && is_dotted_name(method.input_type()) &&
                   is_dotted_name(method.output_type()),
               "method", method.name());
      }
    }
    return status_;
  }

 private:
  void expect(bool is_valid, const char* kind, const std::string& name) {
    if (is_valid || !status_.ok()) return;
    status_ = source_.error(
        source_.file, absl::StrCat("the descriptor's ", kind, " ", excerpt(name), " is malformed"));
  }

  // Its recursion is bounded by the limit of the descriptor's own parser.
  template <typename Scope>
  void scope(const Scope& proto, const pb::RepeatedPtrField<pb::DescriptorProto>& messages,
             int oneofs) {
    absl::flat_hash_set<std::string_view> groups;
    for (const pb::DescriptorProto& message : messages) {
      expect(is_identifier(message.name()), "message", message.name());
      groups.insert(message.name());
      for (const auto& oneof : message.oneof_decl()) {
        expect(is_identifier(oneof.name()), "oneof", oneof.name());
      }
      scope(message, message.nested_type(), message.oneof_decl_size());
    }
    for (const pb::EnumDescriptorProto& type : proto.enum_type()) {
      expect(is_identifier(type.name()), "enum", type.name());
      for (const auto& value : type.value()) {
        expect(is_identifier(value.name()), "enum value", value.name());
      }
    }
    for (const FieldProto& field : proto.extension()) {
      expect(is_valid_field(field, 0, groups) && is_dotted_name(field.extendee()), "extension",
             field.name());
    }
    if constexpr (std::is_same_v<Scope, pb::DescriptorProto>) {
      for (const FieldProto& field : proto.field()) {
        expect(is_valid_field(field, oneofs, groups) && !field.has_extendee(), "field",
               field.name());
      }
    }
  }

  // A group takes its message out of `groups`.
  static bool is_valid_field(const FieldProto& field, int oneofs,
                             absl::flat_hash_set<std::string_view>& groups) {
    const bool is_group = field.type() == FieldProto::TYPE_GROUP;
    const bool is_named = !field.has_type() || is_group || field.type() == FieldProto::TYPE_ENUM ||
                          field.type() == FieldProto::TYPE_MESSAGE;
    if (is_named ? !is_dotted_name(field.type_name()) : field.has_type_name()) return false;
    if (is_group) {
      const std::string name(last_part(field.type_name()));
      if (absl::AsciiStrToLower(name) != field.name() || groups.erase(name) == 0) return false;
    }
    if (field.has_oneof_index() && (field.oneof_index() < 0 || field.oneof_index() >= oneofs ||
                                    field.label() != FieldProto::LABEL_OPTIONAL)) {
      return false;
    }
    return is_identifier(field.name()) && has_printable_default(field);
  }

  const Source& source_;
  absl::Status status_;
};

}  // namespace

absl::Status check_message(const Source& source, const pb::DescriptorProto& message) {
  RETURN_IF_ERROR(check_member_names(source, message));
  if (source.is_proto3() && message.extension_range_size() > 0) {
    return source.error(message.extension_range(0), "proto3 has no extension ranges");
  }
  Reservations reserved(source, message);
  RETURN_IF_ERROR(reserved.add_names(message.reserved_name()));
  for (const auto& range : message.reserved_range()) {
    RETURN_IF_ERROR(reserved.add_range(range.start(), int64_t{range.end()} - 1, 1, INT32_MAX));
  }
  for (const auto& range : message.extension_range()) {
    RETURN_IF_ERROR(
        reserved.add_range(range.start(), int64_t{range.end()} - 1, 1, kMaxFieldNumber));
  }
  absl::flat_hash_map<int, const FieldProto*> by_number;
  for (const FieldProto& field : message.field()) {
    RETURN_IF_ERROR(reserved.check(field, field.name(), field.number()));
    const FieldProto* first = by_number.emplace(field.number(), &field).first->second;
    if (first == &field) continue;
    return source.error(
        field,
        absl::StrCat("the number ", field.number(), " is already used by ", excerpt(first->name())),
        Part::NUMBER);
  }
  return absl::OkStatus();
}

absl::Status check_enum(const Source& source, const pb::EnumDescriptorProto& type, bool is_closed) {
  if (type.value().empty()) return source.error(type, "an enum needs a value");
  if (!is_closed && type.value(0).number() != 0) {
    return source.error(type.value(0), "an open enum, as in proto3, must start with 0",
                        Part::NUMBER);
  }
  Reservations reserved(source, type);
  RETURN_IF_ERROR(reserved.add_names(type.reserved_name()));
  for (const auto& range : type.reserved_range()) {
    RETURN_IF_ERROR(reserved.add_range(range.start(), range.end(), INT32_MIN, INT32_MAX));
  }
  const bool allows_aliases = bool_option(type.options(), "allow_alias") == true;
  absl::flat_hash_set<int> numbers;
  for (const pb::EnumValueDescriptorProto& value : type.value()) {
    RETURN_IF_ERROR(reserved.check(value, value.name(), value.number()));
    if (numbers.insert(value.number()).second || allows_aliases) continue;
    return source.error(
        value, absl::StrCat("using ", value.number(), " twice needs option allow_alias = true"),
        Part::NUMBER);
  }
  return absl::OkStatus();
}

absl::Status check_field(const Source& source, const FieldProto& proto, const Field& field,
                         std::string_view scope) {
  const auto refuse = [&](const std::string& cause, Part::ErrorLocation part = Part::TYPE) {
    return source.error(proto, "the field " + excerpt(field.name) + " " + cause, part);
  };
  if (field.number < 1 || field.number > kMaxFieldNumber ||
      (field.number >= 19'000 && field.number <= 19'999)) {
    return refuse(
        absl::StrCat("needs a number from 1 to ", kMaxFieldNumber, ", outside 19000 to 19999"),
        Part::NUMBER);
  }
  if (source.is_proto3()) {
    if (proto.label() == FieldProto::LABEL_REQUIRED) return refuse("cannot be required in proto3");
    if (proto.has_default_value()) return refuse("cannot have a default in proto3");
    if (field.type == FieldProto::TYPE_GROUP) return refuse("cannot be a group in proto3");
    if (field.enumeration != nullptr && field.enumeration->is_closed) {
      return refuse("cannot use a closed enum, as of proto2, in proto3");
    }
  }
  if (proto.has_default_value()) {
    if (field.is_repeated || field.message != nullptr) {
      return refuse("cannot have a default", Part::DEFAULT_VALUE);
    }
    if (field.enumeration != nullptr &&
        !field.enumeration->numbers.contains(proto.default_value())) {
      return refuse("has a default that its enum lacks", Part::DEFAULT_VALUE);
    }
  }
  if (bool_option(proto.options(), "packed") == true && !field.is_packed) {
    return refuse("cannot be packed: it is not a repeated number");
  }
  if (field.message != nullptr && field.message->is_map_entry &&
      (!field.is_map() || proto.has_extendee() ||
       field.message->name != qualify(scope, map_entry_name(field.name)))) {
    return refuse("cannot use a map entry as its type; write map<key, value>");
  }
  return absl::OkStatus();
}

absl::Status check_extension(const Source& source, const FieldProto& proto,
                             const Message& extended) {
  if (proto.label() == FieldProto::LABEL_REQUIRED) {
    return source.error(proto, "an extension cannot be required");
  }
  if (source.is_proto3() &&
      !(extended.name.starts_with("google.protobuf.") && extended.name.ends_with("Options"))) {
    return source.error(proto, "proto3 can only extend options", Part::EXTENDEE);
  }
  const auto& ranges = extended.extension_ranges;
  const auto after = std::ranges::upper_bound(ranges, std::pair(proto.number(), INT32_MAX));
  if (after != ranges.begin() && proto.number() < std::prev(after)->second) return absl::OkStatus();
  return source.error(
      proto, absl::StrCat(excerpt(extended.name), " has no extension range with ", proto.number()),
      Part::NUMBER);
}

absl::Status check_descriptor(const Source& source) {
  const std::string& syntax = source.file.syntax();
  if (syntax.empty() || syntax == "proto2" || syntax == "proto3") return ShapeCheck(source).run();
  const pb::UnknownFieldSet& unknown = source.file.unknown_fields();
  for (int i = 0; source.is_edition() && i < unknown.field_count(); ++i) {
    const pb::UnknownField& field = unknown.field(i);
    if (field.number() == kEditionField && field.type() == pb::UnknownField::TYPE_VARINT &&
        field.varint() == kEdition2023) {
      return ShapeCheck(source).run();
    }
  }
  return source.error(source.file, "the descriptor is not of proto2, proto3 or edition 2023");
}

bool has_label(const Source& source, const FieldProto& field) {
  if (field.label() != FieldProto::LABEL_OPTIONAL || field.proto3_optional()) return true;
  return source.is_proto2() && !field.has_oneof_index();
}

}  // namespace barnabas::schema::protobuf
