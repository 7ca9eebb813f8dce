#include <absl/strings/str_format.h>

#include <algorithm>

#include "schema/avro/testing/generator.h"
#include "schema/avro/testing/samples.h"

namespace barnabas::schema::avro {
namespace {

JsonValue json_of(std::string_view text) { return parse_json(text).value(); }

JsonValue one_of(Random& random, std::initializer_list<std::string_view> choices) {
  return json_of(choices.begin()[random.below(choices.size())]);
}

JsonValue& slot(JsonValue& object, const std::string& key) {
  const auto found = std::ranges::find(object.members, key, &JsonMember::key);
  if (found != object.members.end()) return found->value;
  return object.members.emplace_back(JsonMember{key, {}}).value;
}

void remove_key(JsonValue& object, std::string_view key) {
  std::erase_if(object.members, [&](const JsonMember& member) { return member.key == key; });
}

void collect_types(JsonValue& type, std::vector<JsonValue*>& types) {
  types.push_back(&type);
  for (JsonValue& branch : type.items) collect_types(branch, types);
  for (JsonMember& member : type.members) {
    if (member.key == "items" || member.key == "values") collect_types(member.value, types);
    if (member.key != "fields") continue;
    for (JsonValue& field : member.value.items) collect_types(slot(field, "type"), types);
  }
}

void collect_values(JsonValue& value, std::vector<JsonValue*>& values) {
  values.push_back(&value);
  for (JsonValue& item : value.items) collect_values(item, values);
  for (JsonMember& member : value.members) collect_values(member.value, values);
}

void change_list(Random& random, std::vector<JsonValue>& list, JsonValue addition) {
  if (list.empty() || random.chance(45)) {
    list.insert(list.begin() + random.below(list.size() + 1), std::move(addition));
  } else if (random.chance(75)) {
    list.erase(list.begin() + random.below(list.size()));
  } else {
    std::swap(list[random.below(list.size())], list.back());
  }
}

void rename_object(Random& random, JsonValue& object) {
  const std::string old_name = slot(object, "name").text;
  slot(object, "name").text += "x";
  if (random.chance(60)) {
    slot(object, "aliases") =
        json_of(absl::StrFormat(R"(["%s"%s])", old_name, random.chance(10) ? R"(,"f1")" : ""));
  }
}

void change_type(Random& random, JsonValue& type) {
  const JsonValue primitive =
      one_of(random, {R"("null")", R"("boolean")", R"("int")", R"("long")", R"("float")",
                      R"("double")", R"("bytes")", R"("string")"});
  if (type.is(JsonKind::kArray)) {
    if (type.items.empty() || random.chance(75)) return change_list(random, type.items, primitive);
    type = JsonValue(type.items[random.below(type.items.size())]);
  } else if (random.chance(15)) {
    type = json_of(absl::StrFormat(R"(["null",%s])", print_json(type)));
  } else if (type.find("name") != nullptr && random.chance(30)) {
    if (random.chance(70)) return rename_object(random, type);
    slot(type, "namespace") = json_of(R"("moved")");
  } else if (type.find("fields") != nullptr) {
    std::vector<JsonValue>& fields = slot(type, "fields").items;
    if (!fields.empty() && random.chance(30)) {
      return rename_object(random, fields[random.below(fields.size())]);
    }
    change_list(random, fields,
                json_of(field_text(absl::StrFormat("n%d", random.below(100)), R"("int")",
                                   random.chance(50) ? R"(,"default":1)" : "")));
  } else if (type.find("symbols") != nullptr) {
    if (random.chance(30)) remove_key(type, "default");
    change_list(random, slot(type, "symbols").items, json_of(R"("N")"));
  } else if (type.find("scale") != nullptr && random.chance(50)) {
    slot(type, "scale") = json_of("7");
  } else if (type.find("size") != nullptr) {
    slot(type, "size") = json_of("3");
  } else {
    type = primitive;
  }
}

}  // namespace

std::string evolve_schema(Random& random, std::string_view text) {
  JsonValue root = json_of(text);
  do {
    std::vector<JsonValue*> types;
    collect_types(root, types);
    change_type(random, *types[random.below(types.size())]);
  } while (random.chance(35));
  return print_json(root);
}

std::string damage_schema(Random& random, std::string_view text) {
  JsonValue root = json_of(text);
  std::vector<JsonValue*> values;
  collect_values(root, values);
  JsonValue& target = *values[random.below(values.size())];
  JsonValue junk = random.chance(25) ? *values[random.below(values.size())]
                                     : one_of(random, {"null",
                                                       "true",
                                                       "-1",
                                                       "1.5",
                                                       "2147483648",
                                                       "9223372036854775808",
                                                       "[]",
                                                       "{}",
                                                       R"([[]])",
                                                       R"("")",
                                                       R"("int")",
                                                       R"("array")",
                                                       R"("record")",
                                                       R"("a-b")",
                                                       R"("1a")",
                                                       R"("a..b")",
                                                       R"("a.")",
                                                       R"(".T1")",
                                                       R"("T2")",
                                                       R"("a.long")",
                                                       R"("f1")",
                                                       R"("NaN")",
                                                       R"(" -1.50f")",
                                                       R"("Infinity")",
                                                       R"(["int","int"])",
                                                       R"(["a-b"])",
                                                       R"(["x-y.Z"])",
                                                       R"({"type":"int"})"});
  if (target.members.empty() || random.chance(10)) {
    target = std::move(junk);
  } else if (random.chance(35)) {
    target.members.erase(target.members.begin() + random.below(target.members.size()));
  } else {
    const JsonValue key =
        one_of(random, {R"("default")", R"("default")", R"("name")", R"("doc")", R"("namespace")",
                        R"("aliases")", R"("order")", R"("size")", R"("logicalType")"});
    slot(target, key.text) = std::move(junk);
  }
  return print_json(root);
}

}  // namespace barnabas::schema::avro
