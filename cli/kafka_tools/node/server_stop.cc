// kafka-server-stop.

#include <absl/strings/match.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "cli/kafka_tools/node/server_mark.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kServerStopPurpose[] =
    "Stop the servers that this installation's kafka-server-start started, and wait for them.";
constexpr int kStopLimitSeconds = 180;

bool stop_and_wait(const MarkedServer& server, Streams streams) {
  if (syscall(SYS_pidfd_send_signal, server.handle.get(), SIGTERM, nullptr, 0) != 0) {
    if (errno == ESRCH) return true;
    streams.err << "Cannot stop process " << server.pid << ": " << std::strerror(errno) << '\n';
    return false;
  }
  pollfd exited{server.handle.get(), POLLIN, 0};
  if (poll(&exited, 1, kStopLimitSeconds * 1000) == 1) return true;
  streams.err << "Node " << server.node << " (process " << server.pid
              << ") is still stopping after " << kStopLimitSeconds
              << " s. Run this command again to end it at once\n";
  return false;
}

}  // namespace

int server_stop(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = {
      {"node-id", Takes::kValue, "Only the server with this node.id"},
      {"process-role", Takes::kValue, "Only servers with this role: broker or controller"},
      {"help", Takes::kNothing, "Show this help"},
      {"version", Takes::kNothing, "Show the version"}};
  Invocation call(kServerStopPurpose, flags, streams);
  if (const auto code = call.read(words)) return *code;
  std::vector<MarkedServer> servers = find_marked_servers();
  std::erase_if(servers, [&](const MarkedServer& server) {
    if (const auto node = call.value("node-id")) return *node != server.node;
    const auto role = call.value("process-role");
    return role.has_value() && *role != server.roles &&
           !absl::StrContains("," + server.roles + ",", "," + *role + ",");
  });
  if (servers.empty()) {
    streams.out << "No kafka server to stop\n";
    return 1;
  }
  // Brokers need the controllers to hand over their partitions. The roles sort in that order.
  std::ranges::stable_sort(servers, {}, &MarkedServer::roles);
  bool stopped = true;
  for (const MarkedServer& server : servers) stopped = stop_and_wait(server, streams) && stopped;
  return stopped ? 0 : 1;
}

}  // namespace barnabas::cli::kafka_tools
