#include "schema/avro/parser.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include <algorithm>

#include "common/escape.h"
#include "common/status.h"
#include "schema/avro/encoder.h"
#include "schema/avro/failure.h"
#include "schema/avro/java_json.h"
#include "schema/avro/logical.h"
#include "schema/avro/printer.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

constexpr int64_t kMaxFixedSize = INT32_MAX - 8;  // Java's longest array
constexpr int kMaxPrintings = 4;

// Java also allows the letters and digits of other scripts, up to U+FFFF.
bool is_valid_name(std::string_view name) {
  if (name.empty() || absl::ascii_isdigit(name[0])) return false;
  if (std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; })) {
    return true;
  }
  static const RE2* const syntax = new RE2(R"([\pL_][\pL\p{Nd}_]*)");
  static const RE2* const astral = new RE2(R"([\x{10000}-\x{10FFFF}])");
  return RE2::FullMatch({name.data(), name.size()}, *syntax) &&
         !RE2::PartialMatch({name.data(), name.size()}, *astral);
}

// A dot in `name` overrides `space`, and a leading one selects the null namespace.
std::string qualify(std::string_view name, std::string_view space) {
  if (name.find('.') != std::string_view::npos) space = namespace_of(name);
  return absl::StrFormat("%s%s%s", space, space.empty() ? "" : ".", short_name(name));
}

// A function that returns false or nullptr has set `failure_`.
class Parser {
 public:
  // With `violations`, it collects what only kNew refuses, and goes on.
  Parser(size_t text_bytes, const ImportedTypes& imported, Strictness strictness,
         std::set<std::string>* violations = nullptr)
      : imported_(imported),
        violations_(violations),
        is_strict_(strictness == Strictness::kNew),
        name_bytes_(StepBudget::for_record(text_bytes + kMaxNameBytes)) {}

  absl::StatusOr<Parsed> run(JsonValue& json) {
    parsed_.root = type(json, "");
    if (parsed_.root == nullptr) return failure_.status();
    for (const std::unique_ptr<Node>& node : parsed_.nodes) {
      if (node->named && !definitions_.contains(node.get())) {
        failure_.invalid(absl::StrFormat("the type %s is not defined here or in a reference",
                                         quote(node->name())));
        for (const std::string_view field : first_use_[node.get()]) failure_.in_field(field);
        return failure_.status();
      }
      if (node->type != Type::kUnion) continue;
      for (const Node* branch : node->children) {
        node->shared_shapes |= node->shapes & shape_bit(branch->shape());
        node->shapes |= shape_bit(branch->shape());
      }
    }
    ASSIGN_OR_RETURN(parsed_.text, print_types(*parsed_.root, definitions_));
    return std::move(parsed_);
  }

 private:
  const Node* type(JsonValue& json, std::string_view space) {
    if (json.is(JsonKind::kString)) return reference(json.text, space);
    if (json.is(JsonKind::kArray)) return union_of(json, space);
    if (!json.is(JsonKind::kObject)) return refuse("a type must be a name, an object or an array");
    const JsonValue* kind = required(json, "type", JsonKind::kString, "a type");
    if (kind == nullptr) return nullptr;
    if (kind->text == "record" || kind->text == "error") return named(Type::kRecord, json, space);
    if (kind->text == "enum") return named(Type::kEnum, json, space);
    if (kind->text == "fixed") return named(Type::kFixed, json, space);
    if (kind->text == "array") return container(Type::kArray, "items", json, space);
    if (kind->text == "map") return container(Type::kMap, "values", json, space);
    const Node* plain = reference(kind->text, space);
    if (plain == nullptr || plain->named || !has_properties(json, plain->type)) return plain;
    return &add_unnamed(plain->type, json);
  }

  // A name may come before its definition, which then fills in the node.
  const Node* reference(const std::string& name, std::string_view space) {
    if (const Node* primitive = find_primitive(name)) return primitive;
    const bool is_full = space.empty() || name.find('.') != std::string::npos;
    std::string full_name = is_full ? name : qualify(name, space);
    if (!admit(full_name)) return nullptr;
    if (const Node* known = defined(full_name)) return known;
    if (const Node* known = defined(name)) return known;
    Node& node = declare(std::move(full_name));
    if (first_use_.contains(&node)) return &node;
    if (!take_name_bytes(open_fields_.size() * sizeof(std::string_view))) return nullptr;
    first_use_[&node].assign(open_fields_.rbegin(), open_fields_.rend());
    return &node;
  }

  const Node* union_of(JsonValue& json, std::string_view space) {
    Node& node = add();
    node.type = Type::kUnion;
    node.children.reserve(json.items.size());
    for (JsonValue& item : json.items) {
      if (item.is(JsonKind::kArray)) return refuse("a union cannot be a branch of a union");
      node.children.push_back(type(item, space));
      if (node.children.back() == nullptr) return nullptr;
    }
    return index(node, "branch") ? &node : nullptr;
  }

  const Node* container(Type kind, std::string_view key, JsonValue& json, std::string_view space) {
    JsonValue* item = find_mutable(json, key);
    if (item == nullptr) {
      return refuse(absl::StrFormat("the %s has no \"%s\"", type_name(kind), key));
    }
    const Node* child = type(*item, space);
    if (child == nullptr) return nullptr;
    Node& node = add_unnamed(kind, json);
    node.children = {child};
    return &node;
  }

  const Node* named(Type kind, JsonValue& json, std::string_view space) {
    const JsonValue* name =
        required(json, "name", JsonKind::kString, absl::StrFormat("the %s", type_name(kind)));
    if (name == nullptr) return nullptr;
    if (const std::string* own = find_string(json, "namespace")) space = *own;
    std::string full_name = qualify(name->text, space);
    if (!admit(full_name) || !check_full_name(full_name)) return nullptr;

    if (const Node* first = defined(full_name)) {
      Node second;
      second.named = std::make_unique<Named>();
      second.named->full_name = full_name;
      if (!body(second, kind, json)) return nullptr;
      if (is_same_definition(*first, second)) return first;
      return refuse(absl::StrFormat("the type %s has two different definitions", quote(full_name)));
    }
    Node& node = declare(std::move(full_name));
    definitions_.emplace(&node, &json);
    return body(node, kind, json) ? &node : nullptr;
  }

  bool body(Node& node, Type kind, JsonValue& json) {
    node.type = kind;
    if (kind == Type::kFixed && !size(node, json)) return false;
    if (kind == Type::kEnum && !symbols(node, json)) return false;
    if (kind == Type::kRecord && !fields(node, json)) return false;
    set_logical_type(node, json);
    return type_aliases(node, json);
  }

  bool size(Node& node, const JsonValue& json) {
    const JsonValue* given = json.find("size");
    const int64_t bytes = given == nullptr ? -1 : given->integer().value_or(-1);
    node.size = static_cast<uint32_t>(bytes);
    return (bytes >= 0 && bytes <= kMaxFixedSize) ||
           failure_.invalid(
               absl::StrFormat("%s needs a \"size\" from 0 to %d", describe(node), kMaxFixedSize));
  }

  bool symbols(Node& node, const JsonValue& json) {
    const JsonValue* list = required(json, "symbols", JsonKind::kArray, describe(node));
    if (list == nullptr) return false;
    node.named->members.reserve(list->items.size());
    for (const JsonValue& symbol : list->items) {
      if (!symbol.is(JsonKind::kString)) return failure_.invalid("a symbol must be a string");
      if (!admit(symbol.text) || !check_name(symbol.text, "symbol")) return false;
      node.named->members.push_back(symbol.text);
    }
    if (!index(node, "symbol")) return false;
    const std::string* fallback = find_string(json, "default");
    node.has_default_symbol = fallback != nullptr && node.find(*fallback);
    return fallback == nullptr || node.has_default_symbol || !is_strict_ ||
           violate(absl::StrFormat("the default %s is not a symbol of %s", quote(*fallback),
                                   describe(node)));
  }

  bool fields(Node& node, JsonValue& json) {
    if (required(json, "fields", JsonKind::kArray, describe(node)) == nullptr) return false;
    std::vector<JsonValue>& list = find_mutable(json, "fields")->items;
    node.children.reserve(list.size());
    node.named->members.reserve(list.size());
    node.named->defaults.reserve(list.size());
    for (JsonValue& item : list) {
      const std::string* name = find_string(item, "name");
      if (name == nullptr) {
        return failure_.invalid(absl::StrFormat("field number %d of %s has no \"name\" string",
                                                node.children.size() + 1, describe(node)));
      }
      if (!admit(*name) || !check_name(*name, "field name")) return false;
      node.named->members.push_back(*name);
      open_fields_.push_back(*name);
      if (!field(node, item)) return failure_.in_field(*name);
      open_fields_.pop_back();
    }
    return index(node, "field");
  }

  // Also gives "order" and "default" the spelling that the printer copies.
  bool field(Node& record, JsonValue& json) {
    JsonValue* given = find_mutable(json, "type");
    if (given == nullptr) return failure_.invalid("the field has no \"type\"");
    const Node* child = type(*given, namespace_of(record.name()));
    if (child == nullptr) return false;
    if (JsonValue* order = find_mutable(json, "order")) {
      absl::AsciiStrToLower(&order->text);
      if (order->text != "ascending" && order->text != "descending" && order->text != "ignore") {
        return failure_.invalid(R"("order" must be "ascending", "descending" or "ignore")");
      }
    }
    JsonValue* fallback = find_mutable(json, "default");
    if (fallback != nullptr && fallback->is(JsonKind::kString) &&
        (child->type == Type::kFloat || child->type == Type::kDouble)) {
      *fallback = float_default_from_string(fallback->text).value_or(*fallback);
    }
    record.named->defaults.push_back(fallback == nullptr ? "" : print_json(*fallback));
    std::vector<std::string> names;
    if (!aliases(json, names, [](const std::string& alias) { return alias; })) return false;
    for (std::string& name : names) {
      record.named->field_aliases.push_back(
          {static_cast<uint32_t>(record.children.size()), std::move(name)});
    }
    record.children.push_back(child);
    return true;
  }

  bool type_aliases(Node& node, const JsonValue& json) {
    const std::string_view space = namespace_of(node.name());
    std::vector<std::string>& names = node.named->aliases;
    return aliases(json, names, [&](const std::string& alias) { return qualify(alias, space); }) &&
           std::ranges::all_of(names, [&](const std::string& name) {
             return check_name(short_name(name), "alias");
           });
  }

  template <class Expand>
  bool aliases(const JsonValue& json, std::vector<std::string>& names, Expand expand) {
    const JsonValue* list = json.find("aliases");
    if (list == nullptr) return true;
    const auto is_string = [](const JsonValue& item) { return item.is(JsonKind::kString); };
    if (!list->is(JsonKind::kArray) || !std::ranges::all_of(list->items, is_string)) {
      return failure_.invalid("\"aliases\" must be an array of strings");
    }
    absl::flat_hash_set<std::string> seen;
    for (const JsonValue& item : list->items) {
      std::string name = expand(item.text);
      if (!admit(name)) return false;
      if (seen.insert(name).second) names.push_back(std::move(name));
    }
    return true;
  }

  bool admit(std::string_view name) {
    if (name.size() <= kMaxNameBytes) return take_name_bytes(name.size());
    return failure_.over_limit(
        absl::StrFormat("the name %s is longer than %d bytes", quote(name), kMaxNameBytes));
  }

  // Each short name repeats its namespace in memory, so the total needs a limit too.
  bool take_name_bytes(size_t bytes) {
    return name_bytes_.take(bytes) ||
           failure_.over_limit(absl::StrFormat(
               "the full names are more than %d times as long as the schema", kRecordStepsPerByte));
  }

  bool violate(std::string cause) {
    if (violations_ == nullptr) return failure_.invalid(std::move(cause));
    violations_->insert(escape_text(cause));
    return true;
  }

  bool check_name(std::string_view name, std::string_view role) {
    return !is_strict_ || is_valid_name(name) ||
           violate(absl::StrFormat(
               "the %s %s is invalid: use letters, digits and _, and do not start with a digit",
               role, quote(name)));
  }

  bool check_full_name(std::string_view name) {
    if (find_primitive(name) != nullptr) {
      return failure_.invalid(absl::StrFormat("%s is the name of a primitive type", quote(name)));
    }
    for (size_t dot = 0; (dot = name.find('.')) != std::string_view::npos;) {
      if (!check_name(name.substr(0, dot), "namespace part")) return false;
      name.remove_prefix(dot + 1);
    }
    return check_name(name, "name");
  }

  bool index(Node& node, std::string_view member) {
    const std::optional<std::string_view> repeated = node.index_members();
    return !repeated || failure_.invalid(absl::StrFormat("%s has the %s %s twice", describe(node),
                                                         member, quote(*repeated)));
  }

  const JsonValue* required(const JsonValue& json, std::string_view key, JsonKind kind,
                            std::string_view owner) {
    const JsonValue* value = json.find(key);
    if (value != nullptr && value->is(kind)) return value;
    failure_.invalid(absl::StrFormat("%s has no \"%s\" %s", owner, key,
                                     kind == JsonKind::kArray ? "array" : "string"));
    return nullptr;
  }

  static JsonValue* find_mutable(JsonValue& json, std::string_view key) {
    return const_cast<JsonValue*>(json.find(key));
  }

  const Node* refuse(std::string cause) {
    failure_.invalid(std::move(cause));
    return nullptr;
  }

  Node& add() { return *parsed_.nodes.emplace_back(std::make_unique<Node>()); }

  Node& declare(std::string full_name) {
    if (const auto found = own_.find(full_name); found != own_.end()) return *found->second;
    Node& node = add();
    node.named = std::make_unique<Named>();
    node.named->full_name = std::move(full_name);
    own_.emplace(node.name(), &node);
    return node;
  }

  Node& add_unnamed(Type kind, const JsonValue& json) {
    Node& node = add();
    node.type = kind;
    set_logical_type(node, json);
    definitions_.emplace(&node, &json);
    return node;
  }

  const Node* defined(std::string_view full_name) const {
    if (const auto found = imported_.find(full_name); found != imported_.end())
      return found->second;
    const auto found = own_.find(full_name);
    return found != own_.end() && definitions_.contains(found->second) ? found->second : nullptr;
  }

  const ImportedTypes& imported_;
  std::set<std::string>* const violations_;
  const bool is_strict_;
  StepBudget name_bytes_;
  Failure failure_;
  Parsed parsed_;
  Definitions definitions_;
  absl::flat_hash_map<std::string_view, Node*> own_;
  std::vector<std::string_view> open_fields_;
  // For the error if the type is never defined. The innermost field comes first.
  absl::flat_hash_map<const Node*, std::vector<std::string_view>> first_use_;
};

absl::Status check_defaults(const Parsed& parsed, size_t imported_bytes,
                            std::set<std::string>* violations = nullptr) {
  Encoder encoder(0, parsed.text.size() + imported_bytes);
  for (const std::unique_ptr<Node>& node : parsed.nodes) {
    if (node->type != Type::kRecord) continue;
    for (size_t i = 0; i < node->member_count(); ++i) {
      if (node->named->defaults[i].empty()) continue;
      const absl::Status status = encoder.check_default(*node, i);
      if (status.ok()) continue;
      absl::Status named =
          annotate(status, escape_text(absl::StrFormat("invalid default for field %s of %s",
                                                       node->member(i), describe(*node))));
      if (violations == nullptr || absl::IsResourceExhausted(status)) return named;
      violations->emplace(named.message());
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Parsed> parse_types(std::string_view text, const ImportedTypes& imported,
                                   size_t imported_bytes, Strictness strictness) {
  // Printing can change the meaning: the alias ".A" is printed as "A", and definitions move to
  // their first use. Verdicts must not change at a restart, so the graph is built from the stored
  // text.
  std::string printed;
  for (int round = 0; round < kMaxPrintings; ++round) {
    if (text.size() > kMaxSchemaBytes) {
      return absl::ResourceExhaustedError(
          absl::StrFormat("the schema is longer than %d bytes", kMaxSchemaBytes));
    }
    ASSIGN_OR_RETURN(JsonValue json, parse_java_json(text));
    ASSIGN_OR_RETURN(Parsed parsed, Parser(text.size(), imported, strictness).run(json));
    if (parsed.text == text) {
      if (strictness == Strictness::kNew) RETURN_IF_ERROR(check_defaults(parsed, imported_bytes));
      parsed.text.shrink_to_fit();
      parsed.nodes.shrink_to_fit();
      return parsed;
    }
    printed = std::move(parsed.text);
    text = printed;
  }
  return absl::InvalidArgumentError(
      "the schema's names are ambiguous: give every named type a namespace");
}

absl::StatusOr<std::set<std::string>> list_violations(std::string_view text,
                                                      const ImportedTypes& imported,
                                                      size_t imported_bytes) {
  std::set<std::string> violations;
  ASSIGN_OR_RETURN(JsonValue json, parse_java_json(text));
  ASSIGN_OR_RETURN(const Parsed parsed,
                   Parser(text.size(), imported, Strictness::kNew, &violations).run(json));
  RETURN_IF_ERROR(check_defaults(parsed, imported_bytes, &violations));
  return violations;
}

}  // namespace barnabas::schema::avro
