#include "cli/framework/command_line.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cstdlib>

#include "cli/framework/grammar.h"
#include "cli/framework/habits.h"
#include "client/text/words.h"

namespace barnabas::cli {
namespace {

Problem unknown_word(const CLI::App* app, const std::string& word) {
  const bool is_flag = word[0] == '-';
  const std::string path = path_of(app);
  if (auto instead = instead_of(path, word)) {
    return usage_problem(absl::StrCat(path, " has no flag ", word), "that is another tool's flag",
                         *std::move(instead));
  }
  std::vector<std::string> candidates;
  if (is_flag) {
    for (const CLI::App* at = app; at != nullptr; at = at->get_parent()) {
      for (const CLI::Option* option : at->get_options()) {
        for (const std::string& name : option->get_lnames()) candidates.push_back("--" + name);
        // Any letter is one edit from any other, so only its other case is suggested.
        for (const std::string& name : option->get_snames()) {
          if (absl::EqualsIgnoreCase("-" + name, word)) candidates.push_back("-" + name);
        }
      }
    }
  } else {
    for (const CLI::App* verb : app->get_subcommands([](const CLI::App*) { return true; })) {
      candidates.push_back(verb->get_name());
    }
  }
  const std::string meant = client::nearest(word, candidates);
  return usage_problem(
      absl::StrCat(path, " has no ", is_flag ? "flag " : "verb ", word),
      client::cause_of_unknown(meant),
      meant.empty() ? absl::StrCat(path, " --help") : absl::StrCat(path, " ", meant));
}

}  // namespace

std::optional<std::string> environment_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr || *value == '\0') return std::nullopt;
  return value;
}

Parsed parse(CommandTable table, const std::vector<std::string>& words,
             const Environment& environment, int64_t now_ms) {
  Parsed parsed;
  CommandLine line;
  Grammar grammar(table, line);
  if (!words.empty() && grammar.select_hidden(words[0])) {
    parsed.result = grammar.finish(words, environment, now_ms);
    if (parsed.result) parsed.line = std::move(line);
    return parsed;
  }
  const bool is_status = std::find_if(words.begin(), words.end(),
                                      [](const std::string& word) {
                                        return word.empty() || word[0] != '-';
                                      }) != words.end() &&
                         grammar.first_unknown(words).first->get_name() == "status" &&
                         grammar.first_unknown(words).first->get_parent() == &grammar.app();
  if (is_status) parsed.usage_exit = kStatusUsage;
  std::vector<std::string> reversed = grammar.guarded(words);
  try {
    grammar.app().parse(reversed);
  } catch (const CLI::CallForHelp&) {
    const CLI::App* app = grammar.first_unknown(words).first;
    const CLI::App* parent = app->get_parent();
    parsed.help = app->help(parent == nullptr ? "" : path_of(parent));
    return parsed;
  } catch (const CLI::CallForVersion& version) {
    // A subcommand that has not run must not exit with 0.
    if (grammar.app().get_subcommands().empty()) {
      parsed.help = absl::StrCat(version.what(), "\n");
    } else {
      parsed.result =
          usage_problem("--version cannot be used with a subcommand",
                        "it only shows the version of this program", "barnabas --version");
    }
    return parsed;
  } catch (const CLI::ParseError& error) {
    const auto [app, word] = grammar.first_unknown(words);
    if (word == "help") {
      std::vector<std::string> asked = words;
      asked.erase(std::ranges::find(asked, word));
      asked.emplace_back("--help");
      return parse(table, asked, environment, now_ms);
    }
    parsed.result = !word.empty()
                        ? unknown_word(app, word)
                        : usage_problem(absl::StrReplaceAll(error.what(), {{"\x01", ""}}),
                                        "an argument is missing, or a value is not allowed there",
                                        path_of(app) + " --help");
    return parsed;
  }
  parsed.result = grammar.finish(words, environment, now_ms);
  if (parsed.result) parsed.line = std::move(line);
  return parsed;
}

}  // namespace barnabas::cli
