#include "controller/server/grpc_tools.h"

#include <optional>
#include <string>

#include "common/grpc/grpc_tools.h"
#include "controller/rpc/methods.h"

namespace barnabas::controller {

void serve_grpc_tools(GrpcTransport& transport, Executor& loop,
                      ControllerObservation& observation) {
  const std::string& admin = admin_service().full_name();
  serve_grpc_health(transport, loop, [&observation, admin](const std::string& service) {
    if (service.empty()) return std::optional<bool>(observation.has_leader());
    return service == admin ? std::optional<bool>(observation.is_active()) : std::nullopt;
  });
  serve_grpc_reflection(transport, loop, {admin});
}

}  // namespace barnabas::controller
