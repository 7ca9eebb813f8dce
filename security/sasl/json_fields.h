// Reads untrusted JSON without exceptions.

#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace barnabas::sasl {

// Not is_object() if the text is invalid.
inline nlohmann::json parse_json(std::string_view text) {
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

// Empty if the field is missing or is not a string.
inline std::string string_field(const nlohmann::json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace barnabas::sasl
