// The authenticated identity of a connection or a call.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace barnabas {

inline constexpr char kAnonymousPrincipal[] = "User:ANONYMOUS";

struct Principal {
  std::string name = kAnonymousPrincipal;  // as in ACLs: "User:alice"
  // The node id in the caller's verified certificate, if it is a node of this cluster.
  std::optional<int32_t> node;
};

}  // namespace barnabas
