// The completions of the words typed so far: subcommands, flags and fixed values from the grammar,
// or the kind of name to look up in the cluster.

#pragma once

#include <string>
#include <vector>

#include "cli/framework/command.h"

namespace barnabas::cli {

struct Completion {
  enum class Names {
    kNone,
    kTopics,
    kGroups,
    kSubjects,
    kMirrors,
    kNodes,
    kControllers,
    kTopicKeys,
    kGroupKeys,
    kBrokerKeys,
    kAllKeys,
    kErrors
  };
  std::vector<std::string> words;  // that begin with `begun`
  Names names = Names::kNone;      // to be looked up, and filtered by `begun`
  std::string begun;               // the word that is being typed
  std::string behind;              // goes behind each name: "=" where a value follows
};

// `words` without the program's name; the last one is unfinished, and may be empty.
Completion completion_of(CommandTable table, const std::vector<std::string>& words);

}  // namespace barnabas::cli
