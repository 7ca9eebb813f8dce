// barnabas kafka-tools. The packages make a link for each name that it prints.

#include <algorithm>

#include "cli/commands/table.h"
#include "cli/kafka_tools/framework/tools.h"
#include "cli/output/json_text.h"

namespace barnabas::cli {

void define_kafka_tools(Command& command) {
  command.run_local = [](const Output& output) {
    std::vector<std::string> names;
    for (const kafka_tools::Tool& tool : kafka_tools::all_tools()) names.emplace_back(tool.name);
    std::ranges::sort(names);
    if (output.data()) {
      output.print_data(Json{{"tools", names}}, "tools");
    } else {
      for (const std::string& name : names) output.out << name << '\n';
    }
    return 0;
  };
}

}  // namespace barnabas::cli
