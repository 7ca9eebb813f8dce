#include "schema/avro/printer.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

using IsProperty = bool (*)(const JsonMember&);

bool is_among(std::string_view key, std::initializer_list<std::string_view> keys) {
  return std::ranges::find(keys, key) != keys.end();
}

// Java drops a reserved key that does not apply, such as the "doc" of an array.
bool is_type_property(const JsonMember& member) {
  return !is_among(member.key, {"type", "name", "namespace", "doc", "aliases", "fields", "symbols",
                                "items", "values", "size"});
}

bool is_enum_property(const JsonMember& member) {
  return member.key != "default" && is_type_property(member);
}

bool is_field_property(const JsonMember& member) {
  return !is_among(member.key, {"name", "type", "doc", "default", "order", "aliases"});
}

IsProperty property_test(Type type) {
  return type == Type::kEnum ? is_enum_property : is_type_property;
}

std::string_view relative_name(std::string_view full_name, std::string_view space) {
  const std::string_view name = short_name(full_name);
  const bool is_keyword = find_primitive(name) != nullptr ||
                          is_among(name, {"array", "map", "union", "record", "enum", "fixed"});
  return namespace_of(full_name) == space && !is_keyword ? name : full_name;
}

class Printer {
 public:
  explicit Printer(const Definitions& definitions) : definitions_(definitions) {}

  absl::StatusOr<std::string> run(const Node& root) {
    type(root, "", 0);
    if (!is_too_deep_) return std::move(out_);
    return absl::ResourceExhaustedError(absl::StrFormat(
        "with each type defined at its first use, the schema is nested more than %d levels deep",
        kMaxDepth));
  }

 private:
  void type(const Node& node, std::string_view space, int depth) {
    is_too_deep_ |= depth > kMaxDepth;
    if (is_too_deep_) return;
    if (node.type == Type::kUnion) {
      return list(node.children.size(),
                  [&](size_t i) { type(*node.children[i], space, depth + 1); });
    }
    const auto found = definitions_.find(&node);
    if (found == definitions_.end() || (node.named && !printed_.insert(&node).second)) {
      return append_json_string(out_, node.named ? relative_name(node.name(), space) : node.name());
    }
    const JsonValue& json = *found->second;
    out_ += "{\"type\":";
    append_json(out_, *json.find("type"));
    if (node.named) {
      named(node, json, space, depth);
    } else if (!node.children.empty()) {
      key(node.type == Type::kArray ? "items" : "values");
      type(*node.children[0], space, depth + 1);
    }
    properties(json, property_test(node.type));
    if (node.named && !node.named->aliases.empty()) {
      key("aliases");
      list(node.named->aliases.size(), [&](size_t i) {
        append_json_string(out_, relative_name(node.named->aliases[i], namespace_of(node.name())));
      });
    }
    out_ += '}';
  }

  void named(const Node& node, const JsonValue& json, std::string_view space, int depth) {
    string("name", short_name(node.name()));
    if (namespace_of(node.name()) != space) string("namespace", namespace_of(node.name()));
    copy_string(json, "doc");
    if (node.type == Type::kFixed) {
      absl::StrAppendFormat(&out_, ",\"size\":%d", node.size);
    } else if (node.type == Type::kEnum) {
      key("symbols");
      append_json(out_, *json.find("symbols"));
      copy_string(json, "default");
    } else {
      key("fields");
      const std::vector<JsonValue>& fields = json.find("fields")->items;
      list(fields.size(), [&](size_t i) { field(node, i, fields[i], depth); });
    }
  }

  void field(const Node& record, size_t index, const JsonValue& json, int depth) {
    out_ += "{\"name\":";
    append_json_string(out_, record.member(index));
    key("type");
    type(*record.children[index], namespace_of(record.name()), depth + 1);
    copy_string(json, "doc");
    if (!record.named->defaults[index].empty()) {
      key("default");
      out_ += record.named->defaults[index];
    }
    const std::string* order = find_string(json, "order");
    if (order != nullptr && *order != "ascending") string("order", *order);
    const auto aliases =
        std::ranges::equal_range(record.named->field_aliases, index, {}, &FieldAlias::field);
    if (!aliases.empty()) {
      key("aliases");
      list(aliases.size(), [&](size_t i) { append_json_string(out_, aliases[i].name); });
    }
    properties(json, is_field_property);
    out_ += '}';
  }

  void properties(const JsonValue& json, IsProperty is_property) {
    for (const JsonMember& member : json.members) {
      if (!is_property(member)) continue;
      key(member.key);
      append_json(out_, member.value);
    }
  }

  template <class PrintItem>
  void list(size_t count, PrintItem print_item) {
    out_ += '[';
    for (size_t i = 0; i < count; ++i) {
      if (i > 0) out_ += ',';
      print_item(i);
    }
    out_ += ']';
  }

  void key(std::string_view name) {
    out_ += ',';
    append_json_string(out_, name);
    out_ += ':';
  }

  void string(std::string_view name, std::string_view value) {
    key(name);
    append_json_string(out_, value);
  }

  void copy_string(const JsonValue& json, std::string_view name) {
    if (const std::string* value = find_string(json, name)) string(name, *value);
  }

  const Definitions& definitions_;
  absl::flat_hash_set<const Node*> printed_;
  bool is_too_deep_ = false;
  std::string out_;
};

// In a stored text, the properties of an object are adjacent.
void sort_properties_in(JsonValue& json, bool is_field) {
  for (JsonValue& item : json.items) sort_properties_in(item, is_field);
  if (!json.is(JsonKind::kObject)) return;
  const bool is_enum = json.find("symbols") != nullptr;
  const IsProperty is_property = is_field  ? is_field_property
                                 : is_enum ? is_enum_property
                                           : is_type_property;
  for (JsonMember& member : json.members) {
    if (is_property(member)) {
      sort_keys(member.value);
    } else if (is_among(member.key, {"type", "items", "values", "fields"})) {
      sort_properties_in(member.value, member.key == "fields");
    }
  }
  const auto first = std::ranges::find_if(json.members, is_property);
  std::ranges::sort(first, std::find_if_not(first, json.members.end(), is_property), {},
                    &JsonMember::key);
}

}  // namespace

absl::StatusOr<std::string> print_types(const Node& root, const Definitions& definitions) {
  return Printer(definitions).run(root);
}

std::string sort_properties(std::string_view stored_text) {
  JsonValue json = parse_json(stored_text).value();
  sort_properties_in(json, false);
  return print_json(json);
}

bool has_properties(const JsonValue& definition, Type type) {
  return std::ranges::any_of(definition.members, property_test(type));
}

const std::string* find_string(const JsonValue& object, std::string_view key) {
  const JsonValue* value = object.find(key);
  return value != nullptr && value->is(JsonKind::kString) ? &value->text : nullptr;
}

}  // namespace barnabas::schema::avro
