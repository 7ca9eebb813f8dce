#include "schema/avro/testing/generator.h"

#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "schema/avro/logical.h"
#include "schema/avro/testing/samples.h"

namespace barnabas::schema::avro {
namespace {

int64_t in_range_of(const Node& node, int64_t value) {
  while (node.is_time() && !is_valid_time(node, value)) value /= 2;
  return value;
}

std::string pick(Random& random, std::initializer_list<std::string_view> choices) {
  return std::string(choices.begin()[random.below(choices.size())]);
}

std::string in_quotes(std::string_view text) { return absl::StrFormat("\"%s\"", text); }

std::string any_primitive(Random& random) {
  return pick(random, {"null", "boolean", "int", "long", "float", "double", "bytes", "string"});
}

std::string any_number(Random& random) {
  if (random.chance(50)) {
    return absl::StrFormat("%d.%de%d", random.below(100), random.below(1000),
                           static_cast<int>(random.below(24)) - 12);
  }
  return pick(random, {"0", "-0", "-0.0", "1.10", "1e2", "1E7", "9999999.0", "0.001", "0.00099",
                       "-2.5e-30", "17", "3.141592653589793238"});
}

std::string any_string(Random& random) {
  return pick(random, {R"("")", R"("text")", R"("a\"b\\c\/d")", R"("\n\t\u0001\u001f\u007f")",
                       R"("é\u00ff")", R"("/* no comment */")", R"("\ud83d\ude00 日本")"});
}

std::string any_json(Random& random, int depth = 0) {
  switch (random.below(depth < 2 ? 5 : 3)) {
    case 0:
      return any_number(random);
    case 1:
      return any_string(random);
    case 2:
      return pick(random, {"null", "true", "false", "[]", "{}", "4.9e-324", "1.7e308"});
    case 3:
      return absl::StrFormat("[%s, %s]", any_json(random, depth + 1), any_json(random, depth + 1));
    default:
      return absl::StrFormat(R"({"z": %s, "a": %s})", any_json(random, depth + 1),
                             any_json(random, depth + 1));
  }
}

struct Sample {
  std::string text;
  std::string name;   // as a branch of a union
  std::string value;  // a valid default; empty if none is known
  bool is_open = false;
  std::string space = "";  // around a definition, which may be repeated there
};

class SchemaGenerator {
 public:
  SchemaGenerator(Random& random, std::string_view tag, std::string_view imported)
      : random_(random), tag_(tag) {
    if (!imported.empty()) known_.push_back({"", std::string(imported), "", false});
  }

  // `may_recurse` is true where a value can do without this type.
  Sample type(const std::string& space, int depth, bool may_recurse, bool in_union = false) {
    if (depth == 0 && random_.chance(80)) return record(space, depth);
    switch (random_.below(depth < 4 ? 14 : 9)) {
      case 0:
        return enumeration(space);
      case 1:
        return fixed(space);
      case 2:
        return logical();
      case 3:
      case 4:
      case 5:
        return reference(space, may_recurse);
      case 9:
        return collection(space, depth);
      case 10:
      case 11:
        return record(space, depth);
      case 12:
      case 13:
        return in_union ? record(space, depth) : choice(space, depth);
      default:
        return primitive();
    }
  }

 private:
  using Keys = std::vector<std::string>;

  std::string object(Keys keys) {
    if (random_.chance(20)) keys.push_back("\"doc\": " + any_string(random_));
    while (random_.chance(15)) {
      keys.push_back(pick(random_, {"\"x\":", "\"connect.name\":", "\"Z\":", "\"é\":"}) +
                     any_json(random_));
    }
    for (size_t i = keys.size(); i > 1; --i) std::swap(keys[i - 1], keys[random_.below(i)]);
    return "{" + absl::StrJoin(keys, ", ") + "}";
  }

  Sample primitive() {
    const std::string name = any_primitive(random_);
    std::string value = R"("a\u00ff")";
    if (name == "null") value = "null";
    if (name == "boolean") value = "true";
    if (name == "int") value = pick(random_, {"0", "-2147483648"});
    if (name == "long") value = pick(random_, {"-1", "9223372036854775807"});
    if (name == "float" || name == "double") value = any_number(random_);
    if (name == "string") value = any_string(random_);
    return {random_.chance(80) ? in_quotes(name) : object({"\"type\":" + in_quotes(name)}), name,
            value};
  }

  Sample logical() {
    if (random_.chance(25)) {
      return {object({R"("type":"bytes","logicalType":"decimal","precision":30)",
                      absl::StrFormat(R"("scale":%d)", random_.below(5))}),
              "bytes", R"("\u0000")"};
    }
    const std::string name = pick(random_, {"int", "long"});
    const std::string kind =
        pick(random_, {"date", "time-millis", "time-micros", "timestamp-millis", "timestamp-nanos",
                       "local-timestamp-micros"});
    return {object({"\"type\":" + in_quotes(name), "\"logicalType\":" + in_quotes(kind)}), name,
            "0"};
  }

  Sample reference(const std::string& space, bool may_recurse) {
    if (known_.empty()) return primitive();
    Sample sample = known_[random_.below(known_.size())];
    // Java 1.12.1 cannot find an unfinished record without a namespace from inside a namespace.
    const bool is_hidden = namespace_of(sample.name).empty() && !space.empty();
    if (sample.is_open && (!may_recurse || is_hidden)) return primitive();
    if (!sample.text.empty() && random_.chance(10) && sample.space == space) return sample;
    const bool is_short = namespace_of(sample.name) == space && random_.chance(70);
    sample.text = in_quotes(is_short ? short_name(sample.name) : std::string_view(sample.name));
    if (random_.chance(10)) sample.text = object({"\"type\":" + sample.text});
    return sample;
  }

  // Starts the keys of a named type, and returns its full name.
  std::string declare(std::string_view kind, std::string space, Keys& keys) {
    const std::string name =
        absl::StrFormat("%s%s%d", pick(random_, {"T", "_t", "É"}), tag_, ++names_);
    const bool moves = random_.chance(35);
    if (moves) space = pick(random_, {"", "a", "a.b", "com.example"});
    const std::string full_name = space.empty() ? name : space + "." + name;
    const bool is_dotted = !space.empty() && random_.chance(30);
    keys = {"\"type\":" + in_quotes(kind), "\"name\":" + in_quotes(is_dotted ? full_name : name)};
    if (moves && !is_dotted) keys.push_back("\"namespace\":" + in_quotes(space));
    if (random_.chance(15)) {
      keys.push_back("\"aliases\":" +
                     pick(random_, {"[]", R"(["Old"])", R"(["a.Old","b.Old","Older","Older"])"}));
    }
    return full_name;
  }

  Sample enumeration(const std::string& space) {
    Keys keys;
    const std::string name = declare("enum", space, keys);
    keys.push_back("\"symbols\":" +
                   pick(random_, {R"(["A"])", R"(["B","A","C"])", R"(["F","E","D","C","B","A"])"}));
    if (random_.chance(30)) keys.push_back(R"("default":"A")");
    return known_.emplace_back(Sample{object(keys), name, "\"A\"", false, space});
  }

  Sample fixed(const std::string& space) {
    Keys keys;
    const std::string name = declare("fixed", space, keys);
    const size_t size = random_.chance(30) ? 16 : random_.below(5);
    keys.push_back(absl::StrFormat("\"size\":%d", size));
    if (random_.chance(40)) {
      keys.push_back(pick(random_, {R"("logicalType":"uuid")",
                                    R"("logicalType":"decimal","precision":40,"scale":2)"}));
    }
    return known_.emplace_back(
        Sample{object(keys), name, in_quotes(std::string(size, 'x')), false, space});
  }

  Sample collection(const std::string& space, int depth) {
    const Sample item = type(space, depth + 1, true);
    const bool is_empty = item.value.empty() || random_.chance(50);
    if (random_.chance(50)) {
      return {object({R"("type":"array")", "\"items\":" + item.text}), "array",
              is_empty ? "[]" : "[" + item.value + "]"};
    }
    return {object({R"("type":"map")", "\"values\":" + item.text}), "map",
            is_empty ? "{}" : "{\"k\":" + item.value + "}"};
  }

  Sample choice(const std::string& space, int depth) {
    Sample result{"", "union", ""};
    Keys branches;
    std::set<std::string> names;
    const bool is_nullable = random_.chance(70);
    for (size_t left = 2 + random_.below(2) * random_.below(6); left > 0; --left) {
      const size_t known = known_.size();
      const Sample branch = is_nullable && branches.empty()
                                ? Sample{"\"null\"", "null", "null"}
                                : type(space, depth + 1, is_nullable, true);
      if (!names.insert(branch.name).second) {
        known_.resize(known);
        continue;
      }
      if (branches.empty() || random_.chance(20)) result.value = branch.value;
      branches.push_back(branch.text);
    }
    result.text = "[" + absl::StrJoin(branches, ",") + "]";
    return result;
  }

  Sample record(const std::string& space, int depth) {
    Keys keys;
    const std::string name = declare(random_.chance(5) ? "error" : "record", space, keys);
    const size_t place = known_.size();
    known_.push_back({"", name, "", true});
    Keys fields;
    Keys values;
    bool has_value = true;
    for (size_t i = random_.below(depth == 0 ? 8 : 4); i > 0; --i) {
      // A field named after a type resembles a wrapped union.
      const std::string field = i == 1 && random_.chance(20) ? "null" : absl::StrFormat("f%d", i);
      const Sample child = type(std::string(namespace_of(name)), depth + 1, false);
      Keys own = {"\"name\":" + in_quotes(field), "\"type\":" + child.text};
      const bool has_default = !child.value.empty() && random_.chance(40);
      if (has_default) own.push_back("\"default\":" + child.value);
      if (!has_default) values.push_back(in_quotes(field) + ":" + child.value);
      has_value &= !child.value.empty();
      if (random_.chance(10)) own.push_back(R"("aliases":["old","older","old"])");
      if (random_.chance(10)) {
        own.push_back("\"order\":" +
                      in_quotes(pick(random_, {"ascending", "DESCENDING", "ignore"})));
      }
      fields.push_back(object(own));
    }
    keys.push_back("\"fields\":[" + absl::StrJoin(fields, ",") + "]");
    const std::string value = has_value ? "{" + absl::StrJoin(values, ",") + "}" : "";
    return known_[place] = {object(keys), name, value, false, space};
  }

  Random& random_;
  const std::string tag_;
  int names_ = 0;
  std::vector<Sample> known_;
};

bool append_random_value(Random& random, const Node& node, int depth, std::string& out) {
  const auto random_bytes = [&](size_t size) {
    std::string bytes;
    while (bytes.size() < size)
      bytes += static_cast<char>(random.chance(20) ? 0xFF : random.next());
    return bytes;
  };
  const auto append_sized = [&](std::string& to, const std::string& bytes) {
    to += varlong(std::ssize(bytes)) + bytes;
  };
  const bool is_deep = depth > 5;
  if (depth > 20) return false;
  switch (node.type) {
    case Type::kNull:
      return true;
    case Type::kBoolean:
      out += static_cast<char>(random.below(2));
      return true;
    case Type::kInt:
      out += varlong(in_range_of(node, static_cast<int32_t>(random.next()) >> random.below(32)));
      return true;
    case Type::kLong:
      out += varlong(in_range_of(node, static_cast<int64_t>(random.next()) >> random.below(64)));
      return true;
    case Type::kFloat:
    case Type::kDouble:
    case Type::kFixed:
      out += random_bytes(node.type == Type::kFixed   ? node.size
                          : node.type == Type::kFloat ? 4
                                                      : 8);
      return true;
    case Type::kBytes:
      append_sized(out, random_bytes(random.below(10)));
      return true;
    case Type::kString:
      append_sized(out, pick(random, {"", "A", "NaN", "2024-02-29", "a\"\n\x7f longer, é 😀"}));
      return true;
    case Type::kEnum:
    case Type::kUnion: {
      if (node.member_count() == 0) return false;
      const size_t index = is_deep ? 0 : random.below(node.member_count());
      out += varlong(static_cast<int64_t>(index));
      return node.named || append_random_value(random, *node.children[index], depth + 1, out);
    }
    case Type::kRecord:
      return std::ranges::all_of(node.children, [&](const Node* child) {
        return append_random_value(random, *child, depth + 1, out);
      });
    case Type::kArray:
    case Type::kMap:
      break;
  }
  for (int keys = 0; !is_deep && random.chance(keys == 0 ? 80 : 30);) {
    const int64_t count = 1 + static_cast<int64_t>(random.below(2));
    std::string block;
    for (int64_t i = 0; i < count; ++i, ++keys) {
      if (node.type == Type::kMap) {
        append_sized(block, keys == 0 ? pick(random, {"", "null", "map"}) : std::to_string(keys));
      }
      if (!append_random_value(random, *node.children[0], depth + 1, block)) return false;
    }
    out += random.chance(30) ? varlong(-count) + varlong(std::ssize(block)) : varlong(count);
    out += block;
  }
  out += '\0';
  return true;
}

}  // namespace

std::string random_schema(Random& random, std::string_view tag, std::string_view imported) {
  return SchemaGenerator(random, tag, imported).type("", 0, false).text;
}

std::optional<std::string> random_payload(Random& random, const Node& root) {
  std::string out;
  if (!append_random_value(random, root, 0, out)) return std::nullopt;
  return out;
}

}  // namespace barnabas::schema::avro
