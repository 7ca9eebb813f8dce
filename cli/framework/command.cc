#include "cli/framework/command.h"

namespace barnabas::cli {

void Command::destroys(std::function<std::string(const Context&)> describe) {
  auto& yes = store<bool>();
  option("-y,--yes", yes, "Do not ask for confirmation");
  loss = [&yes, describe = std::move(describe)](const Context& context) {
    return yes ? std::string() : describe(context);
  };
}

void Command::pairs(const char* names, const char* label,
                    std::vector<std::pair<std::string, std::string>>& target, const char* help) {
  auto& words = store<std::vector<std::string>>();
  option(names, words, help);
  validate([label, &words, &target](const Input&) { return parse_pairs(label, words, target); });
}

void Command::configs(const char* names, const char* label,
                      std::vector<std::pair<std::string, std::string>>& target, const char* help) {
  pairs(names, label, target, help);
  validate([&target](const Input&) -> Result<void> {
    client::remove_units(target);
    return {};
  });
}

void Command::duration(const char* flag, std::optional<Milliseconds>& target, const char* help) {
  auto& word = store<std::optional<std::string>>();
  option(flag, word, help);
  validate([flag, &word, &target](const Input&) -> Result<void> {
    if (!word.has_value()) return {};
    target = parse_duration(*word);
    if (target.value_or(Milliseconds::zero()) > Milliseconds::zero()) return {};
    return usage_problem(flag + (" " + *word) + " is not a time",
                         "a number with a unit is expected", flag + std::string(" 30s"));
  });
}

Option& topics_option(Command& command, std::vector<TopicChoice>& topics, const char* help) {
  auto& words = command.store<std::vector<std::string>>();
  command.validate([&](const Input&) { return client::parse_choices(words, topics); });
  return command.option("--topic", words, help);
}

}  // namespace barnabas::cli
