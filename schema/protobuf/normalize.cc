#include "schema/protobuf/normalize.h"

#include "schema/protobuf/option_value.h"

namespace barnabas::schema::protobuf {
namespace {

template <typename Element>
void sort_by(pb::RepeatedPtrField<Element>& elements, auto key) {
  std::stable_sort(elements.pointer_begin(), elements.pointer_end(),
                   [&](const Element* a, const Element* b) { return key(*a) < key(*b); });
}

void sort_reservations(auto& proto) {
  sort_by(*proto.mutable_reserved_range(), [](const auto& range) { return range.start(); });
  sort_by(*proto.mutable_reserved_name(), [](std::string_view name) { return name; });
}

void normalize_fields(pb::RepeatedPtrField<FieldProto>& fields) {
  sort_by(fields, [](const FieldProto& field) {
    return std::pair(std::string_view(field.extendee()), field.number());
  });
  // Some generators write every JSON name into their descriptors.
  for (FieldProto& field : fields) {
    if (field.json_name() == default_json_name(field.name())) field.clear_json_name();
  }
}

std::string features_text(const FieldProto& field) {
  std::string text;
  for (const pb::UninterpretedOption& option : field.options().uninterpreted_option()) {
    if (is_feature(option))
      text += option_name(option) + print_option_value(option_value(option).value_or(JsonValue()));
  }
  return text;
}

// The key and the value of `map<key, value>` get the features of their field.
bool has_features_of(const FieldProto& field, const pb::DescriptorProto& entry) {
  return std::ranges::all_of(entry.field(), [&](const FieldProto& part) {
    return features_text(part) == features_text(field);
  });
}

// Gives every map the form in which the parser leaves `map<key, value>`. The entries swap positions
// among themselves, to follow the order of their fields.
void fold_maps(pb::DescriptorProto& proto, const Message& message) {
  absl::flat_hash_map<std::string, int> entries;
  for (int i = 0; i < proto.nested_type_size(); ++i) {
    if (message.nested[i]->is_map_entry) entries.emplace("." + message.nested[i]->name, i);
  }
  std::vector<int> positions;
  std::vector<pb::DescriptorProto> folded;
  for (FieldProto& field : *proto.mutable_field()) {
    const auto found = entries.find(field.type_name());
    if (found == entries.end() || field.label() != FieldProto::LABEL_REPEATED ||
        field.type() != FieldProto::TYPE_MESSAGE ||
        last_part(field.type_name()) != map_entry_name(field.name()) ||
        !has_features_of(field, proto.nested_type(found->second))) {
      continue;
    }
    positions.push_back(found->second);
    pb::DescriptorProto& entry = folded.emplace_back(proto.nested_type(found->second));
    entry.mutable_options()->set_map_entry(true);
    field.set_type_name(entry.name());
    entries.erase(found);
  }
  std::ranges::sort(positions);
  for (size_t i = 0; i < folded.size(); ++i) {
    proto.mutable_nested_type(positions[i])->Swap(&folded[i]);
  }
}

void normalize_scope(auto& proto, pb::RepeatedPtrField<pb::DescriptorProto>& messages,
                     const std::vector<const Message*>& linked) {
  normalize_fields(*proto.mutable_extension());
  for (pb::EnumDescriptorProto& type : *proto.mutable_enum_type()) {
    sort_reservations(type);
    // The first value is the default, and the first alias is the name in JSON, so both stay first.
    const int first = type.value().empty() ? 0 : type.value(0).number();
    sort_by(*type.mutable_value(), [&](const pb::EnumValueDescriptorProto& value) {
      return std::pair(value.number() != first, value.number());
    });
  }
  for (int i = 0; i < messages.size(); ++i) {
    pb::DescriptorProto& message = messages[i];
    normalize_scope(message, *message.mutable_nested_type(), linked[i]->nested);
    normalize_fields(*message.mutable_field());
    sort_reservations(message);
    sort_by(*message.mutable_extension_range(), [](const auto& range) { return range.start(); });
    fold_maps(message, *linked[i]);
  }
}

}  // namespace

void normalize(pb::FileDescriptorProto& file, const Types& types) {
  if (!file.has_syntax()) file.set_syntax("proto2");
  normalize_scope(file, *file.mutable_message_type(), types.top_level);
}

}  // namespace barnabas::schema::protobuf
