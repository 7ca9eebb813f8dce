// barnabas console.

#include <signal.h>

#include "cli/commands/schema/registry_options.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "common/process/logging.h"
#include "common/process/process.h"
#include "common/utf8.h"
#include "console/console.h"

namespace barnabas::cli {
namespace {

void wait_for_stop_signal() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  int received = 0;
  sigwait(&signals, &received);
}

int serve_console(const Output& output, const console::Options& options) {
  block_stop_signals();
  LoggingOptions logging;
  logging.program = "barnabas-console";
  start_logging(logging).IgnoreError();  // only a directory can fail
  ASSIGN_OR_FAIL(output, auto started, console::Console::start(options));
  const console::Console& server = *started;
  if (output.data()) {
    output.print_data(Json{{"url", server.url()},
                           {"read_only", options.read_only},
                           {"needs_login", server.needs_login()}});
  } else {
    output.out << server.url() << '\n';
  }
  output.out.flush();
  wait_for_stop_signal();
  return 0;
}

}  // namespace

void define_console(Command& command) {
  auto& options = command.store<console::Options>();
  auto& listen = command.store<std::optional<std::string>>();
  command.default_timeout = options.timeout;
  command.option("--listen", listen, "Address as HOST:PORT (default: 127.0.0.1:9680)");
  command.option("--name", options.name,
                 "The cluster's name on every page (default: the profile, or the first address)");
  command.option("--no-history", options.no_history,
                 "Do not sample throughput and lag in the background");
  command.option("--read-only", options.read_only, "Refuse every change, and producing");
  command.option("--tls-cert", options.keystore.location,
                 "PEM file with the certificate chain for HTTPS, and optionally the key");
  command.option("--tls-key", options.keystore.key_location, "PEM file with the private key");
  command.option("--allow-host", options.hosts,
                 "Host name by which browsers reach the console; repeatable");
  command.option("--allow-insecure", options.allow_insecure,
                 "Listen beyond loopback even without HTTPS or without logins");
  command.option("--assets", options.assets_directory,
                 "Serve the pages from this copy of console/web, to work on them");
  const std::string& registry_flag = registry_option(command);
  command.validate([&](const Input& input) -> Result<void> {
    if (listen.has_value()) {
      const auto endpoint = parse_endpoint(*listen);
      if (!endpoint.ok()) {
        return usage_problem(std::string(endpoint.status().message()),
                             "--listen needs a host and a port", "--listen 127.0.0.1:9680");
      }
      options.listen = *endpoint;
    }
    if (options.keystore.empty() && !options.keystore.key_location.empty()) {
      return usage_problem("--tls-key needs --tls-cert", "HTTPS needs a certificate and its key",
                           "--tls-cert CHAIN.pem --tls-key KEY.pem");
    }
    if (options.name.size() > console::kMaxClusterNameBytes || !is_utf8(options.name)) {
      return usage_problem(
          "--name is not a short text",
          "a name has at most " + std::to_string(console::kMaxClusterNameBytes) + " bytes of UTF-8",
          "--name production");
    }
    if (options.name.empty()) options.name = input.common.profile_of_cluster;
    TRY_ASSIGN(options.registry, registry_settings(registry_flag, input.common));
    // All users share the registry's credentials, so a profile alone must not supply them.
    if (registry_flag.empty()) {
      options.registry.authorization.clear();
      if (options.registry.tls.has_value()) options.registry.tls->keystore = {};
    }
    options.addresses = input.common.connection;
    options.properties = input.common.given_properties;
    options.timeout = input.common.timeout;
    return {};
  });
  command.run_local = [&](const Output& output) { return serve_console(output, options); };
}

}  // namespace barnabas::cli
