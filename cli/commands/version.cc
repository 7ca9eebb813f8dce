// barnabas version.

#include "common/version.h"

#include "cli/commands/table.h"
#include "cli/output/json_text.h"

namespace barnabas::cli {

namespace {

int version(const Output& output) {
  if (output.data()) {
    output.print_data(Json{{"name", "barnabas"}, {"version", kVersion}});
  } else {
    output.out << "barnabas " << kVersion << '\n';
  }
  return 0;
}

}  // namespace

void define_version(Command& command) { command.run_local = version; }

}  // namespace barnabas::cli
