// `barnabas doctor`: why can a Kafka client not reach this cluster? It does what every client does,
// step by step, and says where it ends, why, and which setting mends it:
//
//   name -> address -> TCP -> ApiVersions -> Metadata -> each advertised address -> leaders, quorum
//
// Exit codes: 0 no problems; 6 the address is unreachable; 7 the server does not respond in time; 1
// it is not a Kafka broker; 9 some nodes are unreachable at their advertised addresses; 8 the nodes
// are reachable, but the cluster cannot work; 2 the address is invalid.

#pragma once

#include "cli/framework/command.h"

namespace barnabas::cli {

struct DoctorOptions {
  ConnectionSettings connection;             // the first bootstrap address that responds is used
  std::chrono::milliseconds timeout{3'000};  // of each single step
};

int doctor(const Output& output, const DoctorOptions& options);

}  // namespace barnabas::cli
