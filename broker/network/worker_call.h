// Runs the handler of a large request on a worker thread, so that its network thread keeps
// serving others. To the handler, the worker's loop is the connection's loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <memory>

#include "broker/api/request.h"
#include "common/limits/worker_pool.h"

namespace barnabas::network {

using HandleRequest = absl::AnyInvocable<void(api::Request, api::Responder)>;

// False for the APIs that keep state in their connection. They bound their own work.
bool may_run_on_worker(int16_t api_key);

// On the connection's loop, where `handled` runs once the handler has returned. The handler runs
// even if the connection closes before its turn.
void handle_on_worker(Worker& worker, const std::shared_ptr<api::ResponseSink>& connection,
                      uint64_t slot, api::Request request, HandleRequest handle, Task handled);

}  // namespace barnabas::network
