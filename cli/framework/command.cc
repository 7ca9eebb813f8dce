#include "cli/framework/command.h"

namespace barnabas::cli {

void Command::pairs(const char* names, const char* label,
                    std::vector<std::pair<std::string, std::string>>& target, const char* help) {
  auto& words = store<std::vector<std::string>>();
  option(names, words, help);
  validate([label, &words, &target](const Input&) { return parse_pairs(label, words, target); });
}

}  // namespace barnabas::cli
