// Lets kafka-server-stop find the servers that kafka-server-start runs.
//
// A server holds an anonymous file whose name has its id and roles. Unlike a pid file, the mark
// cannot outlive the process or point to another one.

#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "common/net/socket_address.h"

namespace barnabas::cli::kafka_tools {

// The process is marked while the result is open.
Fd mark_as_server(int32_t node, const std::string& roles);

struct MarkedServer {
  pid_t pid = 0;
  Fd handle;  // a pidfd, which stays with this process even if its pid is reused
  std::string node;
  std::string roles;
};

// The marked processes that run this process's executable, and that this user may inspect.
std::vector<MarkedServer> find_marked_servers();

}  // namespace barnabas::cli::kafka_tools
