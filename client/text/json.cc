#include "client/text/json.h"

#include <cstdio>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::client {
namespace {

void append_json(const Json& json, std::string& out) {
  if (json.is_string()) {
    out += json_string(json.get_ref<const std::string&>());
  } else if (json.is_binary()) {
    out.append(json.get_binary().begin(), json.get_binary().end());
  } else if (json.is_structured()) {
    out += json.is_object() ? '{' : '[';
    for (auto item = json.begin(); item != json.end(); ++item) {
      if (item != json.begin()) out += ',';
      if (json.is_object()) out += json_string(item.key()) + ':';
      append_json(*item, out);
    }
    out += json.is_object() ? '}' : ']';
  } else {
    out += json.dump();
  }
}

}  // namespace

std::string json_text(const Json& json) {
  std::string out;
  append_json(json, out);
  return out;
}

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

// JSON has no binary values, so that type is free to hold finished text.
Json verbatim_json(std::string_view text) {
  return Json::binary(std::vector<uint8_t>(text.begin(), text.end()));
}

Json packed(const Json& json) { return verbatim_json(json_text(json)); }

Json number_or_null(int64_t number) { return number == -1 ? Json() : Json(number); }

Json seconds_or_null(int64_t ms) {
  if (ms == -1) return nullptr;
  char text[40];
  std::snprintf(text, sizeof text, "%.3f", static_cast<double>(ms) / 1000);
  return verbatim_json(text);
}

std::string to_json(const Problem& problem) {
  return json_text(Json{{"error", Json{{"exit", static_cast<int>(problem.exit)},
                                       {"tried", problem.tried},
                                       {"came_back", problem.came_back},
                                       {"cause", problem.cause},
                                       {"next", problem.next}}}});
}

}  // namespace barnabas::client
