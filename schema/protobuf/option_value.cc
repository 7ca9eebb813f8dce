#include "schema/protobuf/option_value.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <bit>

#include "common/utf8.h"
#include "schema/protobuf/wire.h"

namespace barnabas::schema::protobuf {
namespace {

// Parses the tokens between an option's braces, which libprotobuf keeps as one string.
class AggregateParser final : pb::io::ErrorCollector {
 public:
  explicit AggregateParser(const std::string& text)
      : stream_(text.data(), static_cast<int>(text.size())), tokens_(&stream_, this) {
    tokens_.Next();
  }

  std::optional<JsonValue> run() {
    JsonValue value;
    if (!members(value, "", 1) || !at(Tokenizer::TYPE_END)) return std::nullopt;
    return value;
  }

 private:
  using Kind = JsonValue::Kind;
  using Tokenizer = pb::io::Tokenizer;

  // Source::parse() has checked the tokens.
  void AddError(int, int, const std::string&) override {}

  bool at(Tokenizer::TokenType type) { return tokens_.current().type == type; }
  std::string take() {
    std::string text = tokens_.current().text;
    tokens_.Next();
    return text;
  }
  bool skip(std::string_view text) {
    if (tokens_.current().text != text) return false;
    tokens_.Next();
    return true;
  }

  bool key(std::string& name) {
    if (at(Tokenizer::TYPE_IDENTIFIER)) return !(name = take()).empty();
    if (!skip("[")) return false;
    for (name = "["; at(Tokenizer::TYPE_IDENTIFIER);) {
      name += take();
      const std::string separator = take();
      name += separator;
      if (separator != "." && separator != "/") return separator == "]";
    }
    return false;
  }

  bool members(JsonValue& object, std::string_view end, int depth) {
    object.kind = Kind::kObject;
    absl::flat_hash_map<std::string, size_t> places;
    while (!skip(end)) {
      JsonMember member;
      if (!key(member.key)) return false;
      const bool has_colon = skip(":");
      if (!value(member.value, depth + 1, true)) return false;
      if (!has_colon && !member.value.is(Kind::kObject) && !member.value.is(Kind::kArray)) {
        return false;
      }
      if (!skip(",")) skip(";");
      const auto [place, is_new] = places.emplace(member.key, object.members.size());
      if (is_new) {
        object.members.push_back(std::move(member));
        continue;
      }
      // A repeated key becomes a list.
      std::vector<JsonValue>& items = as_list(object.members[place->second].value);
      for (JsonValue& item : as_list(member.value)) items.push_back(std::move(item));
    }
    return true;
  }

  static std::vector<JsonValue>& as_list(JsonValue& value) {
    if (!value.is(Kind::kArray)) {
      JsonValue only = std::exchange(value, JsonValue());
      value.kind = Kind::kArray;
      value.items.push_back(std::move(only));
    }
    return value.items;
  }

  bool value(JsonValue& out, int depth, bool may_be_list) {
    if (depth > kMaxOptionDepth) return false;
    if (skip("{")) return members(out, "}", depth);
    if (skip("<")) return members(out, ">", depth);
    if (may_be_list && skip("[")) {
      out.kind = Kind::kArray;
      while (!skip("]")) {
        if (!out.items.empty() && !skip(",")) return false;
        if (!value(out.items.emplace_back(), depth, false)) return false;
      }
      return true;
    }
    if (at(Tokenizer::TYPE_STRING)) {
      out.kind = Kind::kString;
      while (at(Tokenizer::TYPE_STRING)) Tokenizer::ParseStringAppend(take(), &out.text);
      return true;
    }
    out.kind = Kind::kNumber;
    if (skip("-")) out.text = "-";
    if (at(Tokenizer::TYPE_SYMBOL) || at(Tokenizer::TYPE_STRING) || at(Tokenizer::TYPE_END)) {
      return false;
    }
    out.text += take();
    return true;
  }

  pb::io::ArrayInputStream stream_;
  Tokenizer tokens_;
};

}  // namespace

std::optional<JsonValue> option_value(const pb::UninterpretedOption& option) {
  if (option.has_aggregate_value()) return AggregateParser(option.aggregate_value()).run();
  JsonValue value;
  value.kind = option.has_string_value() ? JsonValue::Kind::kString : JsonValue::Kind::kNumber;
  if (option.has_string_value()) {
    value.text = option.string_value();
  } else if (option.has_positive_int_value()) {
    value.text = absl::StrCat(option.positive_int_value());
  } else if (option.has_negative_int_value()) {
    value.text = absl::StrCat("-", -static_cast<uint64_t>(option.negative_int_value()));
  } else if (option.has_double_value()) {
    value.text =
        number_text(FieldProto::TYPE_DOUBLE, std::bit_cast<uint64_t>(option.double_value()));
    // Without an exponent, the parser would take a large whole number for an integer.
    if (value.text.find_first_of(".en") == std::string::npos) value.text += ".0";
  } else {
    value.text = option.identifier_value();
  }
  // The parser refuses "-inf" here.
  if (value.is(JsonValue::Kind::kNumber) && value.text == "-inf") value.text = "-1e999";
  return value;
}

std::string print_option_value(const JsonValue& value) {
  if (value.is(JsonValue::Kind::kString)) return quote(value.text);
  if (value.is(JsonValue::Kind::kNumber)) return value.text;
  std::vector<std::string> lines;
  for (const JsonValue& item : value.items) lines.push_back(print_option_value(item));
  for (const JsonMember& member : value.members) {
    lines.push_back(member.key + ": " + print_option_value(member.value));
  }
  const std::string body = indent(absl::StrJoin(lines, ",\n"));
  return value.is(JsonValue::Kind::kArray) ? "[\n" + body + "]" : "{\n" + body + "}";
}

std::string option_name(const pb::UninterpretedOption& option) {
  return absl::StrJoin(option.name(), ".", [](std::string* out, const auto& part) {
    *out += part.is_extension() ? "(" + part.name_part() + ")" : part.name_part();
  });
}

std::optional<bool> find_bool_option(const Options& options, std::string_view name) {
  std::optional<bool> value;
  for (const pb::UninterpretedOption& option : options) {
    const std::string& word = option.identifier_value();
    if ((word == "true" || word == "false") && option_name(option) == name) value = word == "true";
  }
  return value;
}

std::string quote(std::string_view bytes) {
  constexpr std::string_view kNamed = "\a\b\f\n\r\t\v\\'\"", kNames = "abfnrtv\\'\"";
  std::string out = "\"";
  while (!bytes.empty()) {
    const CodePoint code = first_code_point(bytes);
    if (const size_t named = kNamed.find(bytes[0]); named != std::string_view::npos) {
      out += {'\\', kNames[named]};
    } else if (!code.valid || code.value < 0x20 || code.value == 0x7F) {
      absl::StrAppendFormat(&out, "\\%03o", static_cast<unsigned char>(bytes[0]));
    } else {
      out += bytes.substr(0, code.size);
    }
    bytes.remove_prefix(code.size);
  }
  return out + '"';
}

std::string indent(std::string_view lines) {
  std::string out;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    out.append("  ").append(line) += '\n';
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
  }
  return out;
}

}  // namespace barnabas::schema::protobuf
