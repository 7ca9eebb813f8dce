#include "cli/output/data_text.h"

#include <absl/strings/ascii.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/output/output.h"

namespace barnabas::cli {
namespace {

// The emitter quotes only for YAML's syntax: not a string that reads as a number or a boolean, nor
// one with a character that needs an escape.
void emit_string(const std::string& text, YAML::Emitter& out) {
  bool flag = false;
  const bool is_plain = !text.empty() && absl::ascii_isalpha(text[0]) &&
                        std::ranges::all_of(text, absl::ascii_isprint) &&
                        !YAML::convert<bool>::decode(YAML::Node(text), flag);
  out << (is_plain ? YAML::Auto : YAML::DoubleQuoted) << text;
}

void emit(const Json& value, YAML::Emitter& out) {
  if (value.is_structured() && value.empty()) out << YAML::Flow;
  if (value.is_object()) {
    out << YAML::BeginMap;
    for (const auto& [key, inner] : value.items()) {
      emit_string(key, out);
      emit(inner, out);
    }
    out << YAML::EndMap;
  } else if (value.is_array()) {
    out << YAML::BeginSeq;
    for (const Json& inner : value) emit(inner, out);
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    emit_string(value.get_ref<const std::string&>(), out);
  } else if (value.is_null()) {
    out << YAML::LowerNull << YAML::Null;
  } else {
    out << value.dump();
  }
}

}  // namespace

std::string yaml_of(std::string_view json) {
  YAML::Emitter out;
  emit(Json::parse(json, nullptr, false), out);
  return std::string(out.c_str()) + '\n';
}

std::string json_lines_of(std::string_view json, std::string_view list) {
  const Json value = Json::parse(json, nullptr, false);
  const auto found = value.is_object() ? value.find(std::string(list)) : value.end();
  if (found == value.end() || !found->is_array()) return std::string(json) + '\n';
  std::string out;
  for (const Json& element : *found) out += element.dump() + '\n';
  return out;
}

}  // namespace barnabas::cli
