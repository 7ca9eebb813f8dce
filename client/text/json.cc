#include "client/text/json.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::client {
namespace {

void append_string(std::string_view text, std::string& out) {
  constexpr std::string_view kEscaped = "\"\\\n\t\r";
  constexpr std::string_view kEscapes = "\"\\ntr";
  const size_t start = out.size();
  bool may_be_unsafe = false;
  out += '"';
  while (true) {
    const char* plain = text.begin();
    const char* const end = text.end();
    while (plain != end && *plain >= ' ' && *plain <= '~' && *plain != '"' && *plain != '\\')
      ++plain;
    out.append(text.data(), static_cast<size_t>(plain - text.data()));
    if (plain == end) break;
    const CodePoint point = first_code_point({plain, end});
    if (point.value > '~') {
      append_utf8(out, point.value);
      may_be_unsafe = true;
    } else if (const size_t at = kEscaped.find(*plain); at != std::string_view::npos) {
      out += {'\\', kEscapes[at]};
    } else {
      absl::StrAppendFormat(&out, "\\u%04x", *plain);
    }
    text = {plain + point.size, end};
  }
  out += '"';
  if (may_be_unsafe) out.replace(start, std::string::npos, escape_json_controls(out.substr(start)));
}

void append_json(const Json& json, std::string& out) {
  if (json.is_string()) {
    append_string(json.get_ref<const std::string&>(), out);
  } else if (json.type() == Json::value_t::number_integer) {
    absl::StrAppend(&out, json.get<int64_t>());  // dump() allocates for each call
  } else if (json.is_binary()) {
    out.append(json.get_binary().begin(), json.get_binary().end());
  } else if (json.is_structured()) {
    out += json.is_object() ? '{' : '[';
    for (auto item = json.begin(); item != json.end(); ++item) {
      if (item != json.begin()) out += ',';
      if (json.is_object()) {
        append_string(item.key(), out);
        out += ':';
      }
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

std::string json_string(std::string_view text) { return json_text(text); }

// JSON has no binary values, so that type is free to hold finished text.
Json verbatim_json(std::string_view text) {
  return Json::binary(std::vector<uint8_t>(text.begin(), text.end()));
}

Json packed(const Json& json) { return verbatim_json(json_text(json)); }

Json number_or_null(int64_t number) { return number == -1 ? Json() : Json(number); }

Json seconds_or_null(int64_t ms) {
  if (ms == -1) return nullptr;
  return verbatim_json(absl::StrFormat("%.3f", static_cast<double>(ms) / 1000));
}

std::string to_json(const Problem& problem) {
  return json_text(Json{{"error", Json{{"exit", static_cast<int>(problem.exit)},
                                       {"tried", problem.tried},
                                       {"came_back", problem.came_back},
                                       {"cause", problem.cause},
                                       {"next", problem.next}}}});
}

}  // namespace barnabas::client
