#include "schema/protobuf/features.h"

#include <absl/strings/str_cat.h>

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::schema::protobuf {
namespace {

// The elements that take a feature. A file takes all.
enum FeatureTarget : uint8_t {
  kOnField = 1,
  kOnEnum = 2,
  kOnMessage = 4,
  kOnFile = 7,
  kOnOther = 0
};

struct FeatureValue {
  std::string_view name, value;
  uint8_t targets;
  Features features;
};

constexpr FeatureValue kFeatureValues[] = {
    {"field_presence", "EXPLICIT", kOnField, {.presence = Presence::kExplicit}},
    {"field_presence", "IMPLICIT", kOnField, {.presence = Presence::kImplicit}},
    {"field_presence", "LEGACY_REQUIRED", kOnField, {.presence = Presence::kRequired}},
    {"enum_type", "OPEN", kOnEnum, {.has_closed_enums = false}},
    {"enum_type", "CLOSED", kOnEnum, {.has_closed_enums = true}},
    {"repeated_field_encoding", "PACKED", kOnField, {.is_packed = true}},
    {"repeated_field_encoding", "EXPANDED", kOnField, {.is_packed = false}},
    {"utf8_validation", "VERIFY", kOnField, {.utf8 = Utf8::kVerified}},
    {"utf8_validation", "NONE", kOnField, {.utf8 = Utf8::kAnyBytes}},
    {"message_encoding", "LENGTH_PREFIXED", kOnField, {.is_delimited = false}},
    {"message_encoding", "DELIMITED", kOnField, {.is_delimited = true}},
    {"json_format", "ALLOW", kOnEnum | kOnMessage, {.has_unique_json_names = true}},
    {"json_format", "LEGACY_BEST_EFFORT", kOnEnum | kOnMessage, {.has_unique_json_names = false}},
};

// Older compilers let JSON names clash even in proto3.
constexpr Features kProto2Features{Presence::kExplicit, true, false, Utf8::kExpected, false, false};
constexpr Features kProto3Features{Presence::kImplicit, false, true, Utf8::kVerified, false, false};
constexpr Features kEditionFeatures{Presence::kExplicit, false, true, Utf8::kVerified, false, true};

// From `features.NAME = VALUE` or `features = { NAME: VALUE }`. Without the extensions of code
// generators, such as (pb.java).
std::vector<JsonMember> feature_assignments(const pb::UninterpretedOption& option) {
  if (!is_feature(option)) return {};
  JsonValue value = option_value(option).value_or(JsonValue());
  if (option.name_size() > 1) {
    if (option.name(1).is_extension()) return {};
    return {{option_name(option).substr(kFeaturesOption.size() + 1), std::move(value)}};
  }
  if (!value.is(JsonValue::Kind::kObject)) return {{"", std::move(value)}};
  std::erase_if(value.members,
                [](const JsonMember& member) { return member.key.starts_with('['); });
  return std::move(value.members);
}

const FeatureValue* find_feature(const JsonMember& assignment) {
  for (const FeatureValue& known : kFeatureValues) {
    if (known.name == assignment.key && known.value == assignment.value.text &&
        assignment.value.is(JsonValue::Kind::kNumber)) {
      return &known;
    }
  }
  return nullptr;
}

class FeatureCheck {
 public:
  explicit FeatureCheck(const Source& source) : source_(source) {}

  absl::Status run() {
    const pb::FileDescriptorProto& file = source_.file;
    check(file, kOnFile);
    scope(file, file.message_type());
    for (const auto& service : file.service()) {
      check(service, kOnOther);
      for (const auto& method : service.method()) check(method, kOnOther);
    }
    return status_;
  }

 private:
  void scope(const auto& proto, const pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
    for (const auto& extension : proto.extension()) check(extension, kOnField);
    for (const auto& type : proto.enum_type()) {
      check(type, kOnEnum);
      for (const auto& value : type.value()) check(value, kOnOther);
    }
    for (const pb::DescriptorProto& message : messages) {
      check(message, kOnMessage);
      for (const auto& field : message.field()) check(field, kOnField);
      for (const auto& oneof : message.oneof_decl()) check(oneof, kOnOther);
      for (const auto& range : message.extension_range()) check(range, kOnOther);
      scope(message, message.nested_type());
    }
  }

  void check(const auto& element, FeatureTarget target) {
    std::set<std::string_view> seen;
    for (const pb::UninterpretedOption& option : element.options().uninterpreted_option()) {
      if (is_feature(option) && !source_.is_edition()) refuse(option, "features need an edition");
      for (const JsonMember& assignment : feature_assignments(option)) {
        const FeatureValue* known = find_feature(assignment);
        const std::string name = "the feature " + excerpt(assignment.key);
        if (known == nullptr) {
          refuse(option,
                 "edition 2023 lacks " + name + " or its value " + excerpt(assignment.value.text));
        } else if ((known->targets & target) == 0) {
          refuse(option, name + " cannot be set on this kind of element");
        } else if (!seen.insert(known->name).second) {
          refuse(option, name + " is set twice");
        } else if (target == kOnFile && known->features.presence == Presence::kRequired) {
          refuse(option, "a file cannot make all fields required");
        }
      }
    }
  }

  void refuse(const pb::UninterpretedOption& option, const std::string& cause) {
    if (status_.ok()) status_ = source_.error(option, cause, Source::Part::OPTION_NAME);
  }

  const Source& source_;
  absl::Status status_;
};

// Null if the field keeps the rules.
const char* broken_edition_rule(const FieldProto& proto, const Field& field, const Features& own) {
  if (proto.proto3_optional() || proto.label() == FieldProto::LABEL_REQUIRED) {
    return "cannot be optional or required in an edition; set features.field_presence";
  }
  if (proto.type() == FieldProto::TYPE_GROUP) {
    return "cannot be a group in an edition; set features.message_encoding";
  }
  if (bool_option(proto.options(), "packed").has_value()) {
    return "cannot have the option packed in an edition; set features.repeated_field_encoding";
  }
  if (own.presence && (field.is_repeated || field.oneof >= 0 || proto.has_extendee())) {
    return "cannot set its presence: it is repeated, in a oneof, or an extension";
  }
  if (own.presence == Presence::kImplicit && field.message != nullptr) {
    return "cannot have implicit presence: it is a message";
  }
  if (!field.has_presence) {
    if (proto.has_default_value()) return "cannot have both implicit presence and a default";
    if (field.enumeration != nullptr && field.enumeration->is_closed) {
      return "cannot have both implicit presence and a closed enum";
    }
  }
  if (own.is_packed && (!field.is_repeated || (*own.is_packed && !field.is_number()))) {
    return "cannot have this repeated_field_encoding: it is not a repeated number";
  }
  if (own.utf8 && field.type != FieldProto::TYPE_STRING && !field.is_map()) {
    return "cannot set utf8_validation: it is not a string";
  }
  if (own.is_delimited && (field.message == nullptr || field.is_map())) {
    return "cannot set message_encoding: it is not a message";
  }
  return nullptr;
}

}  // namespace

Features Features::within(const Features& outer) const {
  const auto either = [](const auto& own, const auto& inherited) { return own ? own : inherited; };
  return {either(presence, outer.presence),
          either(has_closed_enums, outer.has_closed_enums),
          either(is_packed, outer.is_packed),
          either(utf8, outer.utf8),
          either(is_delimited, outer.is_delimited),
          either(has_unique_json_names, outer.has_unique_json_names)};
}

Features own_features(const Source& source, const Options& options) {
  Features features;
  if (!source.is_edition()) return features;
  for (const pb::UninterpretedOption& option : options) {
    for (const JsonMember& assignment : feature_assignments(option)) {
      if (const FeatureValue* known = find_feature(assignment)) {
        features = known->features.within(features);
      }
    }
  }
  return features;
}

Features file_features(const Source& source) {
  if (!source.is_edition()) return source.is_proto3() ? kProto3Features : kProto2Features;
  return own_features(source, source.file.options().uninterpreted_option())
      .within(kEditionFeatures);
}

absl::Status check_features(const Source& source) { return FeatureCheck(source).run(); }

absl::Status check_edition_field(const Source& source, const FieldProto& proto,
                                 const Field& field) {
  const Features own = own_features(source, proto.options().uninterpreted_option());
  const char* rule = broken_edition_rule(proto, field, own);
  if (rule == nullptr) return absl::OkStatus();
  return source.error(proto, absl::StrCat("the field ", excerpt(field.name), " ", rule));
}

absl::Status check_json_names(const Source& source, const pb::DescriptorProto& message) {
  std::set<std::string> names;
  for (const FieldProto& field : message.field()) {
    const std::string name =
        field.has_json_name() ? field.json_name() : default_json_name(field.name());
    if (names.insert(name).second) continue;
    return source.error(field, "two fields have the JSON name " + excerpt(name) +
                                   ", which needs features.json_format = LEGACY_BEST_EFFORT");
  }
  return absl::OkStatus();
}

}  // namespace barnabas::schema::protobuf
