// All verbs and flags, as CLI11 knows them: one room for parsing, for help, for the word that was
// probably meant, and for completion.

#pragma once

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/framework/client_settings.h"
#include "cli/framework/command_line.h"

namespace barnabas::cli {

// Whether words after `app` name a verb of its own.
bool takes_verb(const CLI::App* app);
// "barnabas topic"
std::string path_of(const CLI::App* app);

class Grammar {
 public:
  Grammar(CommandTable table, CommandLine& line);
  Grammar(const Grammar&) = delete;
  Grammar& operator=(const Grammar&) = delete;

  CLI::App& app() { return app_; }

  // The words in the order that CLI11 wants, guarded against its own notations: "[a,b]" would be
  // two names, and 010 the number 8. Each option takes the guard off again.
  std::vector<std::string> guarded(const std::vector<std::string>& words);

  // Selects the hidden command of this name, if there is one.
  bool select_hidden(const std::string& name);

  // Gives the raw words their meaning, once they were parsed.
  Result<void> finish(const std::vector<std::string>& words, const Environment& environment,
                      int64_t now_ms);

  // The app that `words` lead to, and the first word that it does not know.
  std::pair<CLI::App*, std::string> first_unknown(const std::vector<std::string>& words);

 private:
  // The words as CLI11 leaves them, before they are given their meaning.
  struct Raw {
    std::string format = "table", timeout;
    ClientFlags client;
    bool wide = false, no_headers = false;
  };

  void add(const CommandEntry& entry);
  Result<void> finish_common(const Environment& environment);

  CommandTable table_;
  CommandLine& line_;
  Raw raw_;
  CLI::App app_{"barnabas: manage a cluster, and produce and consume records", "barnabas"};
};

}  // namespace barnabas::cli
