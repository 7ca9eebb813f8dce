#include "cli/commands/moves/move_options.h"

namespace barnabas::cli {

MoveOptions& move_options(Command& command, const char* cancel_help) {
  auto& options = command.store<MoveOptions>();
  auto& throttle = command.store<std::optional<std::string>>();
  command.default_timeout = std::chrono::seconds(30);
  command.reports_progress = true;
  command.option("--throttle", throttle,
                 "Limit per broker and second, such as 50MB or 10MiB; off removes it");
  command.option("--no-wait", options.no_wait, "Do not wait until the partitions have moved");
  command.option("--cancel", options.cancel, cancel_help).excludes("--throttle");
  command.validate(
      [&](const Input&) { return client::parse_throttle(throttle, options.throttle); });
  return options;
}

}  // namespace barnabas::cli
