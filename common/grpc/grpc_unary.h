// One unary call: check its caller, read the request, let the handler answer, write. Or a stream of
// such requests.

#pragma once

#include <memory>
#include <string>

#include "common/grpc/grpc_call.h"
#include "common/grpc/grpc_server.h"

namespace barnabas {

void begin_unary_call(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call,
                      UnaryService service, std::string method, Caller caller);

}  // namespace barnabas
