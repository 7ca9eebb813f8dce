#include "cli/output/json_text.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <cstddef>
#include <cstdio>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::cli {

std::string json_string(std::string_view text) {
  std::string out = "\"";
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const CodePoint point = first_code_point(text.substr(at));
    if (point.value >= 0x80) {
      append_utf8(out, point.value);
      at += point.size - 1;
      continue;
    }
    switch (c) {
      case '"':
        out += "\\\"";
        break;
      case '\\':
        out += "\\\\";
        break;
      case '\n':
        out += "\\n";
        break;
      case '\t':
        out += "\\t";
        break;
      case '\r':
        out += "\\r";
        break;
      default:
        if (static_cast<unsigned char>(c) < 0x20) {
          char escaped[8];
          std::snprintf(escaped, sizeof escaped, "\\u%04x", static_cast<unsigned>(c));
          out += escaped;
        } else {
          out += c;
        }
    }
  }
  return escape_json_controls(out += '"');
}

std::string json_bytes_field(std::string_view name, std::string_view bytes) {
  if (is_utf8(bytes)) return json_string(name) + ":" + json_string(bytes);
  const std::string encoded = absl::Base64Escape(absl::string_view(bytes.data(), bytes.size()));
  return json_string(std::string(name) + "_base64") + ":" + json_string(encoded);
}

JsonObject& JsonObject::add_json(std::string_view name, std::string_view json) {
  text_ += text_.empty() ? '{' : ',';
  text_ += json_string(name);
  text_ += ':';
  text_ += json;
  return *this;
}

std::string json_list(const std::vector<std::string>& elements) {
  std::string out = "[";
  for (const std::string& element : elements) {
    if (out.size() > 1) out += ',';
    out += element;
  }
  return out + ']';
}

std::string json_strings(const std::vector<std::string>& texts) {
  std::vector<std::string> quoted;
  quoted.reserve(texts.size());
  for (const std::string& text : texts) quoted.push_back(json_string(text));
  return json_list(quoted);
}

}  // namespace barnabas::cli
