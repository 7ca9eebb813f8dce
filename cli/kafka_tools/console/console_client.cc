#include "cli/kafka_tools/console/console_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "cli/output/problem_text.h"
#include "client/connection/tls_client.h"

namespace barnabas::cli::kafka_tools {

Result<JavaProperties> properties_of(const Arguments& arguments, const std::string& flag,
                                     const std::string& file_flag) {
  JavaProperties out;
  if (const auto file = arguments.value(file_flag)) {
    TRY_ASSIGN(const auto settings, read_settings(*file));
    out.insert(settings.begin(), settings.end());
  }
  for (const std::string& word : arguments.values(flag)) {
    // A value may be white space, or empty: key.separator=
    const size_t equals = word.find('=');
    if (equals == std::string::npos || equals == 0) {
      return input_error(word + " is not of the form key=value");
    }
    out[std::string(absl::StripAsciiWhitespace(word.substr(0, equals)))] = word.substr(equals + 1);
  }
  return out;
}

Result<JavaProperties> client_properties(const Arguments& arguments, const std::string& flag,
                                         const std::string& file_flag) {
  JavaProperties out;
  for (const auto& part :
       {properties_of(arguments, "", file_flag), properties_of(arguments, flag, "")}) {
    TRY(part);
    for (const auto& [key, value] : *part) out[java_property_name(key)] = value;
  }
  apply_flags(arguments, {{"bootstrap-server", "bootstrap.servers"}}, out);
  return out;
}

void apply_flags(const Arguments& arguments, const Settings& flags, JavaProperties& properties) {
  for (const auto& [flag, key] : flags) {
    if (const auto value = arguments.value(flag)) properties[key] = *value;
  }
}

Result<std::optional<std::string>> named_group(const Arguments& arguments,
                                               const JavaProperties& properties) {
  const auto found = properties.find("group.id");
  const std::string configured = found == properties.end() ? "" : found->second;
  const std::string group = arguments.value_or("group", configured);
  if (!configured.empty() && group != configured) {
    return input_error(absl::StrCat(
        "The group ids provided in different places (directly using '--group', via "
        "'--command-property', or via '--command-config') do not match. Detected group ids: '",
        group, "', '", configured, "'"));
  }
  return absl::StripAsciiWhitespace(group).empty() ? std::nullopt : std::optional(group);
}

Result<int64_t> bounded_number(const Arguments& arguments, const std::string& flag,
                               int64_t otherwise, int64_t min, int64_t max) {
  if (!arguments.value(flag).has_value()) return otherwise;
  TRY_ASSIGN(const int64_t number, arguments.number(flag));
  if (number >= min && number <= max) return number;
  if (number > max) {
    return input_error(absl::StrCat("--", flag, " should be at most ", max, "."));
  }
  return input_error(absl::StrCat("--", flag, " should be ",
                                  min == 1 ? "greater than zero" : absl::StrCat("at least ", min),
                                  "."));
}

int client_exit_code(const Result<void>& outcome, std::ostream& err) {
  if (outcome) return 0;
  const Problem& problem = outcome.error();
  const bool has_advice = !problem.cause.empty() && problem.error_code == ErrorCode::kNone;
  std::string text = has_advice ? to_text(problem) : message_of(problem);
  absl::StripTrailingAsciiWhitespace(&text);
  err << text << '\n';
  return 1;
}

bool is_true(std::string_view value) {
  return absl::EqualsIgnoreCase(
      absl::StripAsciiWhitespace(absl::string_view(value.data(), value.size())), "true");
}

std::string unescaped(std::string_view text) {
  return absl::StrReplaceAll(std::string(text), {{"\\t", "\t"}, {"\\n", "\n"}});
}

}  // namespace barnabas::cli::kafka_tools
