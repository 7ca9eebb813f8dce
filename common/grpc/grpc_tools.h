// The standard health service and server reflection. With reflection, tools such as grpcurl list
// and call services without a .proto file.
//
//   grpcurl -plaintext HOST:PORT list
//   grpcurl -plaintext HOST:PORT grpc.health.v1.Health/Check      (or Watch)
//
// Debian's reflection plugin serves generated services only; ours are generic, so it is done here.

#pragma once

#include <absl/functional/any_invocable.h>

#include <optional>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/grpc/grpc_link.h"

namespace barnabas {

// From the next listen() on. `is_serving` is called on `loop` with a service's name ("": the whole
// process); nullopt: there is no such service (yet). A watcher gets the status at once, and again
// within a quarter of a second of each change.
using IsServing = absl::AnyInvocable<std::optional<bool>(const std::string& service)>;
void serve_grpc_health(GrpcTransport& transport, Executor& loop, IsServing is_serving);

// From the next listen() on. `services`: full names, whose descriptors are linked into the process
// (CHECK). Health and reflection themselves are added.
void serve_grpc_reflection(GrpcTransport& transport, Executor& loop,
                           std::vector<std::string> services);

}  // namespace barnabas
