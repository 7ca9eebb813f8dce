#include "cli/server/format_arguments.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

namespace barnabas::cli::server {
namespace {

struct FormatFlag {
  const char* name;
  char letter;
  bool takes_value;
};
constexpr FormatFlag kFormatFlags[] = {
    {"--add-scram", 'S', true},
    {"--cluster-id", 't', true},
    {"--config", 'c', true},
    {"--feature", 'f', true},
    {"--ignore-formatted", 'g', false},
    {"--initial-controllers", 'I', true},
    {"--no-initial-controllers", 'N', false},
    {"--release-version", 'r', true},
    {"--standalone", 's', false},
};

// Splits at blanks outside quotes, and removes the quotes. nullopt: a quote is not closed.
std::optional<std::vector<std::string>> split_quoted_words(const std::string& text) {
  std::vector<std::string> words(1);
  std::optional<char> quote;
  for (const char c : text) {
    if (c == quote) {
      quote.reset();
    } else if (!quote.has_value() && (c == '"' || c == '\'')) {
      quote = c;
    } else if (!quote.has_value() && absl::ascii_isspace(static_cast<unsigned char>(c))) {
      words.emplace_back();
    } else {
      words.back().push_back(c);
    }
  }
  if (quote.has_value()) return std::nullopt;
  std::erase(words, "");
  return words;
}

void report_format_argument(NodeSettings& settings, const std::string& why, bool is_error = true) {
  settings.findings.push_back(
      {0, "", absl::StrCat("environment: ", kFormatArgumentsVariable, ": ", why), is_error,
       /*is_warning=*/!is_error});
}

void apply_format_flag(char letter, const std::string& value, NodeSettings& settings) {
  if (letter == 't') settings.set_default(kClusterIdKey, value, kFormatArgumentsVariable);
  if (letter == 'I') settings.set_default(kInitialControllersKey, value, kFormatArgumentsVariable);
  if (letter == 's') settings.quorum_start = QuorumStart::kStandalone;
  if (letter == 'N') settings.quorum_start = QuorumStart::kJoin;
  if (letter == 'S') {
    report_format_argument(settings,
                           "--add-scram creates no user here. Set KAFKA_CLIENT_USERS and "
                           "KAFKA_CLIENT_PASSWORDS, or run kafka-storage.sh format first",
                           /*is_error=*/false);
  }
}

}  // namespace

void add_format_arguments(const std::string& text, NodeSettings& settings) {
  const auto words = split_quoted_words(text);
  if (!words.has_value()) return report_format_argument(settings, "a quote is not closed");
  std::set<char> given;
  for (size_t i = 0; i < words->size(); ++i) {
    const std::string& word = (*words)[i];
    const std::string name = word.substr(0, word.find('='));
    const auto flag = std::ranges::find_if(kFormatFlags, [&](const FormatFlag& one) {
      return name == one.name || name == std::string{'-', one.letter};
    });
    if (flag == std::end(kFormatFlags) || (!flag->takes_value && name != word)) {
      return report_format_argument(
          settings, absl::StrCat("word ", i + 1, " is not a flag of kafka-storage.sh format"));
    }
    std::string value = name == word ? "" : word.substr(name.size() + 1);
    if (flag->takes_value && name == word && ++i < words->size()) value = (*words)[i];
    if (flag->takes_value && (value.empty() || value.starts_with("--"))) {
      return report_format_argument(settings, name + " needs a value");
    }
    given.insert(flag->letter);
    apply_format_flag(flag->letter, value, settings);
  }
  if (given.count('s') + given.count('I') + given.count('N') > 1) {
    report_format_argument(
        settings,
        "give only one of --standalone, --initial-controllers and --no-initial-controllers");
  }
}

}  // namespace barnabas::cli::server
