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

Option& topics_option(Command& command, std::vector<TopicChoice>& topics, const char* help) {
  auto& words = command.store<std::vector<std::string>>();
  command.validate([&](const Input&) { return client::parse_choices(words, topics); });
  return command.option("--topic", words, help);
}

}  // namespace barnabas::cli
