#include "cli/commands/dev/dev_console.h"

#include "client/connection/addresses.h"

namespace barnabas::cli {

Result<std::unique_ptr<console::Console>> start_dev_console(const DevPlan& plan,
                                                            std::optional<int> port) {
  console::Options options;
  options.name = "dev";
  options.listen.port = static_cast<uint16_t>(port.value_or(console::kDefaultPort));
  options.addresses.bootstrap = plan.bootstrap();
  options.addresses.controllers = client::split_addresses(plan.controllers_list());
  if (plan.secure) {
    options.properties = {{"security.protocol", "SASL_SSL"},
                          {"ssl.truststore.location", plan.directory + "/tls/ca.pem"}};
  }
  auto started = console::Console::start(options);
  if (started) return started;
  if (port.has_value()) {
    Problem problem = started.error();
    problem.next = "barnabas dev --console-port PORT";
    return problem;
  }
  options.listen.port = 0;
  return console::Console::start(options);
}

}  // namespace barnabas::cli
