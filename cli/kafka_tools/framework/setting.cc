#include "cli/kafka_tools/framework/setting.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <iostream>

#include "client/connection/security_settings.h"
#include "client/connection/tls_client.h"
#include "common/config/properties.h"
#include "common/config/providers.h"
#include "common/escape.h"
#include "common/version.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {

std::vector<Flag> with_common(std::vector<Flag> flags) {
  flags.push_back({"bootstrap-server", Takes::kValue, "Brokers as HOST:PORT,..."});
  flags.push_back({"command-config", Takes::kValue, "File with client properties"});
  flags.push_back({"help", Takes::kNothing, "Show this help"});
  flags.push_back({"version", Takes::kNothing, "Show the version"});
  return flags;
}

std::optional<int> Invocation::read(const std::vector<std::string>& words, size_t commands) {
  auto parsed = parse(flags_, words);
  if (!parsed) return misuse(message_of(parsed.error()));
  Arguments::operator=(*std::move(parsed));
  if (has("help")) {
    streams_.err << help_text(purpose_, flags_);
    return 1;  // as Kafka's tools do
  }
  if (has("version")) {
    streams_.out << "barnabas " << kVersion << '\n';
    return 0;
  }
  if (rest().size() <= commands) return std::nullopt;
  if (commands > 0) return misuse(rest()[commands] + " is neither a flag nor a flag's value");
  // Ignoring these would turn a dry run into a change.
  for (const std::string& word : rest()) {
    if (absl::EqualsIgnoreCase(word, "false"))
      return misuse("To turn an option off, leave it out: 'false' is not its value");
    for (const char* dash : {"\u2010", "\u2011", "\u2013", "\u2014", "\u2212"}) {
      if (word.starts_with(dash))
        return misuse(absl::StrCat("Replace the typographic dash '", dash, "' with --"));
    }
  }
  // The word is not shown: it may be the rest of an unquoted password.
  streams_.err << "Warning: argument " << std::ranges::find(words, rest()[0]) - words.begin() + 1
               << " is neither a flag nor a flag's value, and is ignored\n";
  return std::nullopt;
}

int Invocation::misuse(const std::string& sentence) const {
  streams_.err << sentence << '\n' << help_text(purpose_, flags_);
  return 1;
}

int Invocation::missing(const char* flag) const {
  return misuse(absl::StrCat("Missing required argument \"[", flag, "]\""));
}

Result<Settings> read_settings(const std::string& file) {
  TRY_ASSIGN(const auto properties, as_result(load_client_settings(file)));
  for (const ConfigFinding& warning : properties.warnings()) {
    std::cerr << "Warning: " << warning.text << '\n';
  }
  Settings out;
  for (const auto& [key, entry] : properties.entries()) out.emplace_back(key, entry.value);
  return out;
}

Result<std::pair<std::string, std::string>> split_setting(std::string_view word) {
  const size_t equals = word.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    return input_error(
        absl::StrCat("Invalid config \"", std::string(word), "\": it has the form key=value"));
  }
  const std::string key(absl::StripAsciiWhitespace(std::string(word.substr(0, equals))));
  const std::string value(absl::StripAsciiWhitespace(std::string(word.substr(equals + 1))));
  return std::pair(key, value);
}

Result<std::unique_ptr<WireCluster>> find_cluster(const Arguments& arguments,
                                                  std::chrono::milliseconds patience) {
  client::ConnectionSettings settings{
      .bootstrap = arguments.value_or("bootstrap-server", "localhost:9092"),
      .client_id = "barnabas"};
  if (const auto file = arguments.value("command-config")) {
    TRY_ASSIGN(Settings properties, read_settings(*file));
    TRY(as_result(annotate(client::take_security_settings(properties, settings), *file)));
    for (const auto& [key, value] : properties) {
      if (key == "client.id") settings.client_id = value;
      if (int32_t ms = 0; key == "default.api.timeout.ms" && !arguments.has("timeout") &&
                          absl::SimpleAtoi(value, &ms) && ms > 0) {
        patience = std::chrono::milliseconds(ms);
      }
    }
  }
  constexpr std::chrono::milliseconds kMaxTimeout{INT32_MAX};
  patience = std::clamp(patience, {}, kMaxTimeout);
  const client::Timeouts timeouts{.timeout = patience,
                                  .failover = std::chrono::seconds(5),  // longer than an election
                                  .per_address = patience,
                                  .per_request = true};
  auto cluster = std::make_unique<WireCluster>(settings, timeouts);
  if (const Result<void> connected = as_result(cluster->pool().connect()); !connected) {
    Problem problem = connected.error();
    if (!problem.cause.empty())
      absl::StrAppend(&problem.came_back, "\nCause: ", problem.cause, "\nNext: ", problem.next);
    return tool_error(problem.came_back, problem.exit);
  }
  return cluster;
}

Result<NamePattern> NamePattern::compile(const std::string& pattern) {
  std::string text =
      absl::StrReplaceAll(absl::StripAsciiWhitespace(pattern), {{",", "|"}, {" ", ""}});
  absl::StrReplaceAll({{"\"|\"", "|"}, {"'|'", "|"}}, &text);  // a list of quoted names
  text.erase(0, text.find_first_not_of("\"'"));
  text.erase(text.find_last_not_of("\"'") + 1);
  TRY_ASSIGN(JavaPattern compiled, JavaPattern::compile(text));
  return NamePattern(std::move(compiled));
}

bool NamePattern::matches(std::string_view name) const { return pattern_.matches(name); }

std::string pad(std::string_view text, size_t width) {
  std::string out = escape_text(text);
  if (out.size() < width) out.resize(width, ' ');
  return out;
}

void print_tabbed(std::ostream& out, const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], escape_text(row[i]).size());
    }
  }
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) out << pad(row[i], widths[i]) << '\t';
    out << '\n';
  }
}

}  // namespace barnabas::cli::kafka_tools
