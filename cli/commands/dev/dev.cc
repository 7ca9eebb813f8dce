#include "cli/commands/dev/dev.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "cli/commands/dev/dev_command.h"
#include "cli/commands/dev/dev_console.h"
#include "cli/commands/dev/dev_nodes.h"
#include "cli/commands/dev/dev_plan.h"
#include "cli/commands/dev/dev_security.h"
#include "cli/commands/dev/dev_signals.h"
#include "cli/commands/table.h"
#include "cli/framework/command_line.h"
#include "cli/framework/profiles.h"
#include "cli/output/json_text.h"
#include "common/clock.h"
#include "common/escape.h"
#include "common/process/logging.h"
#include "common/process/process.h"

namespace barnabas::cli {
namespace {

std::string operations_url(const DevPlan& plan, const Endpoint& at) {
  return absl::StrCat(plan.secure ? "https" : "http", "://localhost:", at.port, "/metrics");
}

// One run, from ready to stopped.
class DevRun {
 public:
  DevRun(const Output& output, const DevOptions& options, DevPlan plan)
      : output_(output),
        options_(options),
        plan_(std::move(plan)),
        registry_(plan_.registry_url()) {}

  int run() {
    begun_ = loop_.now();
    DevSignals signals(loop_, [this](int signal, bool by_terminal) { heard(signal, by_terminal); });
    nodes_ = std::make_unique<DevNodes>(
        plan_, loop_,
        DevNodes::Events{
            [this] { ready(); },
            [this](const std::string& node, const absl::Status& status) { failed(node, status); }});
    loop_.run();
    command_.reset();
    nodes_.reset();
    clean_up();
    return code_;
  }

 private:
  void ready() {
    if (stopping_) return;
    if (const auto result = plan_.secure ? admit_dev_admin(plan_) : Result<void>(); !result) {
      code_ = output_.fail(result.error());
      return stop();
    }
    if (!options_.command.has_value() || options_.console_port.has_value()) {
      auto started = start_dev_console(plan_, options_.console_port);
      if (!started) {
        code_ = output_.fail(started.error());
        return stop();
      }
      console_ = std::move(started.value());
    }
    const auto took =
        std::chrono::duration_cast<std::chrono::milliseconds>(loop_.now() - begun_).count();
    announce(took);
    if (!options_.command.has_value()) return;
    std::vector<std::pair<std::string, std::string>> variables = client_variables();
    // An unpacked archive is not on PATH. Its directory comes last, so that it hides no program.
    std::error_code error;
    const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
    if (const auto path = environment_variable("PATH"); path.has_value() && !error) {
      variables.emplace_back("PATH", *path + ":" + self.parent_path().string());
    }
    command_ = std::make_unique<DevCommand>(loop_, *options_.command, variables, [this](int code) {
      code_ = code;
      stop();
    });
    if (command_->status().ok()) return;
    code_ = output_.fail({ExitCode::kFailed, absl::StrCat("run ", *options_.command),
                          std::string(command_->status().message()),
                          "there is no /bin/sh, or the process limit is reached", "ulimit -u"});
    stop();
  }

  // They replace all that could point a command at another cluster. An empty one counts as unset.
  std::vector<std::pair<std::string, std::string>> client_variables() const {
    std::vector<std::pair<std::string, std::string>> variables = {
        {"BARNABAS_CONTROLLERS", plan_.controllers_list()},
        {"BARNABAS_BROKERS", plan_.bootstrap()},
        {"BARNABAS_PROFILE", kNoProfile}};
    if (plan_.secure) std::ranges::move(dev_client_variables(plan_), std::back_inserter(variables));
    for (const auto& [name, value] :
         {std::pair("BARNABAS_REGISTRY", registry_), std::pair("BARNABAS_CONFIG", std::string())}) {
      const bool is_set =
          std::ranges::count(variables, name, [](auto& one) { return one.first; }) > 0;
      if (!is_set && (!value.empty() || environment_variable(name)))
        variables.emplace_back(name, value);
    }
    return variables;
  }

  // The flags that make a command reach this cluster, whatever its environment and profile say.
  std::string client_flags() const {
    if (!plan_.secure)
      return absl::StrCat(" -b localhost:", plan_.kafka_port, " --profile ", kNoProfile);
    return " --command-config " + shell_quote(dev_client_variables(plan_).front().second);
  }

  void announce(int64_t took_ms) const {
    const std::string seconds =
        absl::StrCat(took_ms / 1000, ".", took_ms % 1000 / 100, took_ms % 100 / 10);
    // The command's output is all that may go to stdout then.
    std::ostream& out = options_.command.has_value() ? output_.err : output_.out;
    const std::optional<Endpoint> operations = nodes_->operations();
    if (output_.data()) {
      Json about{{"ready_ms", took_ms},
                 {"nodes", plan_.nodes},
                 {"cluster_id", nodes_->cluster_id()},
                 {"brokers", plan_.bootstrap()},
                 {"controllers", plan_.controllers_list()},
                 {"data", plan_.directory}};
      if (operations.has_value()) about["metrics"] = operations_url(plan_, *operations);
      if (console_ != nullptr) about["console"] = console_->url();
      if (plan_.tiered) about["store"] = plan_.store_url;
      if (!registry_.empty()) about["registry"] = registry_;
      if (plan_.secure) {
        for (const auto& [name, path] : dev_client_variables(plan_))
          about[absl::AsciiStrToLower(name)] = path;
      }
      out << json_text(about) << std::endl;
      return;
    }
    if (options_.command.has_value()) {
      if (!output_.quiet) {
        out << "barnabas dev: ready in " << seconds << " s, "
            << counted(plan_.nodes, "node", "nodes") << ", BARNABAS_BROKERS=" << plan_.bootstrap()
            << (console_ == nullptr ? "" : ", console " + console_->url())
            << (plan_.tiered ? ", store " + plan_.store_url : "") << std::endl;
        if (!registry_.empty()) out << "REGISTRY=" << registry_ << std::endl;
      }
      return;
    }
    out << " ready in " << seconds << " s   cluster " << nodes_->cluster_id() << "   data "
        << shown_directory() << (plan_.had_data ? " (found, kept" : " (kept")
        << "; --fresh empties it)\n"
        << " kafka    " << named(plan_.kafka_port) << "      admin  "
        << named(plan_.controller_port) << '\n';
    if (operations.has_value()) out << " metrics  " << operations_url(plan_, *operations) << '\n';
    out << " console  " << console_->url()
        << (plan_.secure ? "   log in as admin, with the password in BARNABAS_CONFIG's file\n"
                         : "\n");
    if (plan_.tiered) {
      out << " store    " << plan_.store_url << "   for topics with remote.storage.enable=true\n";
    }
    if (!registry_.empty()) out << " schemas  REGISTRY=" << registry_ << '\n';
    if (plan_.secure) {
      out << " secure   TLS, SASL and ACLs; these files log in as the super user admin:\n";
      for (const auto& [name, path] : dev_client_variables(plan_)) {
        out << "          export " << name << '=' << shell_quote(path) << '\n';
      }
    }
    const std::string flags = client_flags();
    out << " try:     echo hi | barnabas produce demo" << flags << '\n'
        << "          barnabas consume demo -o start -n 1" << flags << '\n'
        << "          barnabas status" << flags << '\n'
        << " or once: export";
    for (const auto& [name, value] : client_variables()) {
      if (name.starts_with("BARNABAS_")) out << ' ' << name << '=' << shell_quote(value);
    }
    out << '\n'
        << " not for production: " << (plan_.nodes == 1 ? "1 node" : "all nodes in one process")
        << ", acknowledged before it is on disk\n"
        << "^C stops " << (plan_.nodes == 1 ? "it" : "all nodes") << " cleanly" << std::endl;
  }

  std::string named(uint16_t first) const {
    std::string out;
    for (int i = 0; i < plan_.nodes; ++i) {
      absl::StrAppend(&out, i == 0 ? "" : ",", "localhost:", first + i);
    }
    return out;
  }

  std::string shown_directory() const {
    std::error_code error;
    const std::string relative =
        std::filesystem::relative(plan_.directory, std::filesystem::current_path(error), error)
            .string();
    if (error || relative.empty() || relative.rfind("..", 0) == 0) return plan_.directory;
    return absl::StrCat("./", relative);
  }

  void heard(int signal, bool by_terminal) {
    ++signals_;
    if (command_ != nullptr && !stopping_) {
      // The cluster stops when the command exits. A second signal kills the command.
      if (signals_ > 1) command_->kill_now();
      if (signals_ == 1 && !by_terminal) command_->send(signal);
      return;
    }
    if (signals_ > 1) leave_at_once(128 + signal);
    if (options_.command.has_value()) code_ = 128 + signal;
    stop();
  }

  void stop() {
    if (std::exchange(stopping_, true)) return;
    console_.reset();
    nodes_->stop([this] { loop_.stop(); });
  }

  // A thread of a node that failed may hang in the kernel, so nothing is waited for.
  void failed(const std::string& node, const absl::Status& status) {
    output_.fail({ExitCode::kFailed, absl::StrCat("run ", node), std::string(status.message()),
                  "its disk is full or failing, or another process has taken its port",
                  absl::StrCat("the log under ", plan_.directory, "/logs says more")});
    leave_at_once(static_cast<int>(ExitCode::kFailed));
  }

  [[noreturn]] void leave_at_once(int code) {
    if (command_ != nullptr) command_->kill_now();
    clean_up();
    output_.out.flush();
    output_.err.flush();
    _exit(code);
  }

  void clean_up() const {
    std::error_code error;
    if (plan_.temporary) std::filesystem::remove_all(plan_.directory, error);
  }

  const Output& output_;
  const DevOptions& options_;
  DevPlan plan_;
  const std::string registry_;
  EventLoop loop_;
  Instant begun_{};
  std::unique_ptr<DevNodes> nodes_;
  std::unique_ptr<DevCommand> command_;
  std::unique_ptr<console::Console> console_;
  int signals_ = 0;
  bool stopping_ = false;
  int code_ = 0;
};

}  // namespace

int dev(const Output& output, const DevOptions& options) {
  block_stop_signals();
  ASSIGN_OR_FAIL(output, auto plan, plan_dev(options));
  LoggingOptions logging;
  logging.program = "barnabas-dev";
  logging.directory = plan.directory + "/logs";
  logging.copy_to_terminal = false;
  if (const absl::Status status = start_logging(logging); !status.ok()) {
    return output.fail({ExitCode::kFailed, "start the log", std::string(status.message()),
                        "this user may not write there, or the disk is full",
                        "barnabas dev --dir DIRECTORY"});
  }
  DevRun run(output, options, std::move(plan));
  return run.run();
}

void define_dev(Command& command) {
  auto& options = command.store<DevOptions>();
  command.option("--nodes", options.nodes, "Number of brokers, and of controllers (default: 1)");
  command.option("--exec", options.command,
                 "Run this command against a temporary cluster, with BARNABAS_BROKERS set, and "
                 "exit with its exit code");
  command.option("--dir", options.directory, "Data directory (default: ./barnabas-data)");
  command.option("--secure", options.secure,
                 "Require TLS and a login, enforce ACLs, and write settings for clients");
  command.option("--tiered", options.tiered,
                 "Enable tiered storage, with a folder of the data directory as the object store");
  command.option("--registry", options.registry,
                 "Serve the schema registry; --exec gets its URL as BARNABAS_REGISTRY");
  command.option("--fresh", options.fresh, "Delete the data of earlier runs");
  command.option("--kafka-port", options.kafka_port, "Port of the first broker (default: 9092)")
      .range(1, 65'500);
  command
      .option("--controller-port", options.controller_port,
              "Port of the first controller (default: 9640)")
      .range(1, 65'500);
  command
      .option("--registry-port", options.registry_port,
              "Port of the first broker's schema registry (default: 8081); implies --registry")
      .range(1, 65'500);
  command
      .option("--console-port", options.console_port,
              "Port of the web console (default: 9680 or any free one; none with --exec)")
      .range(0, 65'535);
  command.option("--any-port", options.any_port, "Use the next free ports if a port is taken");
  command.validate([&](const Input& input) -> Result<void> {
    options.settings = input.common.properties;
    return {};
  });
  command.run_local = [&](const Output& output) { return dev(output, options); };
}

}  // namespace barnabas::cli
