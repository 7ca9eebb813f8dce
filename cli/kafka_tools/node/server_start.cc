// kafka-server-start.

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "cli/kafka_tools/node/server_mark.h"
#include "cli/output/problem_text.h"
#include "cli/server/run_server.h"
#include "common/process/jemalloc.h"
#include "common/process/process.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kServerStartPurpose[] =
    "Run a broker, a controller or both: [-daemon] server.properties [--override key=value]...";
// A node may need the nodes that a script starts next, so -daemon cannot wait until it is ready.
constexpr int kDaemonWaitMs = 3000;
constexpr char kReadyReport[] = "ready";

int report_errno(Streams streams, const std::string& tried) {
  streams.err << "Cannot " << tried << ": " << std::strerror(errno) << '\n';
  return 1;
}

// The daemon writes one report to the pipe: that it is ready, or why it has failed.
int await_daemon(const Fd& reports, const std::string& logs, Streams streams) {
  pollfd readable{reports.get(), POLLIN, 0};
  if (poll(&readable, 1, kDaemonWaitMs) != 1) {
    streams.err << "The server is still starting. Its log is in " << logs << '\n';
    return 0;
  }
  std::string report;
  std::array<char, 4096> piece{};
  while (report != kReadyReport) {
    const ssize_t size = read(reports.get(), piece.data(), piece.size());
    if (size <= 0) break;
    report.append(piece.data(), static_cast<size_t>(size));
  }
  if (report == kReadyReport) return 0;
  streams.err << (report.empty() ? "The server has exited. Its log is in " + logs + "\n" : report);
  return 1;
}

// A fork loses that thread. Without it, a node that has gone idle keeps freed memory.
void restart_allocator_thread() {
  bool on = true;
  if (mallctl != nullptr) mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

int run_as_daemon(server::ServerPlan plan, Streams streams) {
  const std::string logs = server::log_directory(plan.layout);
  std::error_code error;
  std::filesystem::create_directories(logs, error);
  // Only the message of a crash goes here.
  const std::string output_path = logs + "/server.out";
  const Fd output(open(output_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
  if (!output.ok()) return report_errno(streams, "write " + output_path);
  const Fd nothing(open("/dev/null", O_RDONLY | O_CLOEXEC));
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return report_errno(streams, "create a pipe");
  Fd reading(ends[0]);
  Fd writing(ends[1]);
  const pid_t child = fork();
  if (child < 0) return report_errno(streams, "start a process");
  if (child > 0) {
    writing.reset();
    return await_daemon(reading, logs, streams);
  }
  reading.reset();
  setsid();
  restart_allocator_thread();
  dup2(nothing.get(), STDIN_FILENO);
  dup2(output.get(), STDOUT_FILENO);
  dup2(output.get(), STDERR_FILENO);
  const Fd mark = mark_as_server(plan.layout.id, plan.layout.roles());
  // The write fails if the parent has stopped waiting.
  const auto report = [&](const std::string& text) {
    return write(writing.get(), text.data(), text.size());
  };
  server::run_server(std::move(plan), {.log_to_stderr = false,
                                       .ready = [&] { report(kReadyReport); },
                                       .failed =
                                           [&](const Problem& problem) {
                                             report(to_text(problem));
                                             return 1;
                                           }});
  return 0;
}

}  // namespace

int server_start(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = {
      {"daemon", Takes::kNothing, "Run in the background"},
      {"override", Takes::kValues, "Setting as key=value, which replaces the file's; repeatable"},
      {"help", Takes::kNothing, "Show this help"},
      {"version", Takes::kNothing, "Show the version"}};
  Invocation call(kServerStartPurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  if (call.rest().empty() || call.rest()[0].empty()) {
    return call.misuse("The properties file is missing");
  }
  server::Sources sources{.file = call.rest()[0], .environment = environment()};
  for (const std::string& word : call.values("override")) {
    const auto setting = split_setting(word);
    if (!setting) return call.misuse("--override takes key=value");
    sources.overrides.push_back(*setting);
  }
  const auto failed = [&](const Problem& problem) {
    streams.err << to_text(problem) << std::flush;
    return 1;
  };
  server::ServerPlan plan = server::plan_server(server::read_node_settings(sources));
  if (const auto result = server::check_start(plan); !result) return failed(result.error());
  if (call.has("daemon")) return run_as_daemon(std::move(plan), streams);
  const Fd mark = mark_as_server(plan.layout.id, plan.layout.roles());
  server::run_server(std::move(plan), {.failed = failed});
  return 0;
}

}  // namespace barnabas::cli::kafka_tools
