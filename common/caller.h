// The origin of a gRPC call or an HTTP request.

#pragma once

#include <string>

#include "common/principal.h"
#include "common/transport.h"

namespace barnabas {

struct Caller {
  Principal principal = {};  // from the verified client certificate, or anonymous
  Endpoint peer = {};
  bool tls = false;
  std::string authorization = {};  // the unverified header of that name; a secret
};

}  // namespace barnabas
