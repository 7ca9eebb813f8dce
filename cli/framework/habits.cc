#include "cli/framework/habits.h"

#include <absl/strings/str_replace.h>

namespace barnabas::cli {
namespace {

struct Habit {
  std::string_view command;  // empty: any
  std::string_view flag;
  const char* instead;  // $ stands for the command
};

constexpr char kConsumeInGroup[] =
    "barnabas kafka-console-consumer --bootstrap-server HOST:PORT --topic TOPIC --group GROUP";

constexpr Habit kHabits[] = {
    {"consume", "--from-beginning", "$ TOPIC -o start"},
    {"consume", "--max-messages", "$ TOPIC -n 10"},
    {"consume", "-c", "$ TOPIC -n 10"},
    {"consume", "--timeout-ms", "$ TOPIC --idle 10s"},
    {"consume", "--topic", "$ TOPIC"},
    {"consume", "-t", "$ TOPIC"},
    {"consume", "--group", kConsumeInGroup},
    {"consume", "-g", kConsumeInGroup},
    {"consume", "-G", kConsumeInGroup},
    {"produce", "--topic", "$ TOPIC"},
    {"produce", "-t", "$ TOPIC"},
    {"produce", "-K", "$ TOPIC -k :"},
    {"topic alter", "--partitions", "barnabas topic add-partitions TOPIC --partitions 6"},
    {"", "-o", "$ --format json"},
    {"", "--output", "$ --format json"},
    {"", "--json", "$ --format json"},
    {"", "-J", "$ --format json"},
    {"", "--broker-list", "$ --bootstrap HOST:PORT"},
    {"", "--brokers", "$ --bootstrap HOST:PORT"},
    {"", "--zookeeper", "$ --bootstrap HOST:PORT"},
    {"", "--bootstrap-controller", "$ --controllers HOST:PORT"},
    {"", "--context", "$ --profile NAME"},
};

}  // namespace

std::optional<std::string> instead_of(const std::string& path, std::string_view flag) {
  for (const Habit& habit : kHabits) {
    if (habit.flag != flag) continue;
    if (habit.command.empty() || path == "barnabas " + std::string(habit.command)) {
      return absl::StrReplaceAll(habit.instead, {{"$", path}});
    }
  }
  return std::nullopt;
}

}  // namespace barnabas::cli
