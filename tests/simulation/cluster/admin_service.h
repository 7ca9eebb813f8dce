// A controller's admin service on the simulated network. The daemon serves it as unary gRPC calls
// (controller/server/process.cc); here each call is a link of its own: one request, one answer.

#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "common/transport.h"
#include "controller/server/controller.h"

namespace barnabas::simulation {

// Beside the port for the other daemons, as a port of the simulated network takes links only.
inline Endpoint admin_endpoint(const Endpoint& controller) {
  return {controller.host, static_cast<uint16_t>(controller.port + 1)};
}

class AdminService {
 public:
  // All calls come from `principal`.
  AdminService(controller::Controller& controller, const char* principal);
  ~AdminService();

  void accept(LinkPtr link);

 private:
  struct Call;

  controller::Controller& controller_;
  Caller caller_;
  std::map<uint64_t, std::unique_ptr<Call>> calls_;
  uint64_t last_ = 0;
};

}  // namespace barnabas::simulation
