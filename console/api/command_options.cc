#include "console/api/command_options.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

namespace barnabas::console {
namespace {

// For the log.
std::string options_text(const Params& params) {
  constexpr size_t kMaxLoggedBytes = 1000;
  std::string text;
  for (const auto& [name, values] : params.values()) {
    if (name == "command" || name == "--password") continue;
    absl::StrAppend(&text, " ", name, "=", absl::StrJoin(values, ","));
  }
  return text.substr(0, kMaxLoggedBytes);
}

}  // namespace

bool CommandOptions::take(const char* name) {
  taken_.insert(name);
  return call_.params.has(name);
}

std::optional<std::string> CommandOptions::text(const char* name) {
  if (!take(name)) return std::nullopt;
  return call_.params.text(name);
}

std::string CommandOptions::required_text(const char* name) {
  take(name);
  return call_.params.required_text(name);
}

std::optional<int64_t> CommandOptions::number(const char* name, int64_t min, int64_t max) {
  if (!take(name)) return std::nullopt;
  return call_.params.number(name, 0, min, max);
}

std::vector<std::string> CommandOptions::list(const char* name) {
  take(name);
  std::vector<std::string> values = call_.params.list(name);
  for (const std::string& value : values) {
    if (value.size() <= kMaxParamBytes) continue;
    call_.params.reject(absl::StrCat(name, " is longer than ", kMaxParamBytes, " bytes"));
  }
  return values;
}

std::vector<std::string> CommandOptions::required_list(const char* name) {
  if (!take(name)) call_.params.reject(absl::StrCat(name, " is missing"));
  return list(name);
}

void CommandOptions::exclude(const char* name, const char* other) {
  if (call_.params.has(name) && call_.params.has(other)) {
    call_.params.reject(absl::StrCat(name, " excludes ", other));
  }
}

client::Result<void> CommandOptions::begin(bool changes) {
  Params& params = call_.params;
  for (const auto& [name, values] : params.values()) {
    if (taken_.contains(name)) continue;
    params.reject(absl::StrCat(command_, " takes no ", name.substr(0, 100), " here"));
  }
  if (!params.result().has_value() || !changes) return params.result();
  TRY(call_.begin_change("run " + command_));
  call_.change += options_text(params);
  return {};
}

}  // namespace barnabas::console
