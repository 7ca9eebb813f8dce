// The origin of a gRPC call or an HTTP request.

#pragma once

#include <absl/status/status.h>

#include <string>

#include "common/principal.h"
#include "common/transport.h"

namespace barnabas {

struct Caller {
  Principal principal = {};  // from the verified client certificate, or anonymous
  Endpoint peer = {};
  bool tls = false;
  std::string authorization = {};         // the unverified header of that name; a secret
  absl::Status login = absl::OkStatus();  // why that header was refused, if it has been checked
  bool is_verified = false;               // `principal` comes from that header
};

}  // namespace barnabas
