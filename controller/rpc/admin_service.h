// Serves barnabas.AdminService.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <functional>
#include <memory>

#include "common/caller.h"
#include "common/executor.h"
#include "common/grpc/grpc_link.h"
#include "proto/admin.pb.h"

namespace barnabas::controller {

// Authenticates, authorizes and executes one operation. Every RPC goes through it, and a stream
// does so again for each page.
using AdminCall = std::function<void(const Caller&, proto::AdminRequest,
                                     absl::AnyInvocable<void(proto::AdminAnswer)>)>;

inline constexpr size_t kMaxEventStreams = 128;

// Before the transport listens. All three functions run on `loop`.
void serve_admin_service(GrpcTransport& transport, Executor& loop, const AdminCall& call,
                         GrpcTransport::Admit admit, std::function<size_t()> count_partitions);

// The handler of WatchEvents, which repeats ListEvents for as long as the client reads.
GrpcTransport::Watch event_streams(Executor& loop, AdminCall call);

}  // namespace barnabas::controller
