#include "common/net/grpc_target.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas {

std::string grpc_target(const std::vector<SocketAddress>& addresses) {
  const auto is_ipv6 = [](const SocketAddress& address) {
    return address.endpoint().host.find(':') != std::string::npos;
  };
  const bool any_ipv6 = std::any_of(addresses.begin(), addresses.end(), is_ipv6);
  std::string text = any_ipv6 ? "ipv6:" : "ipv4:";
  for (const SocketAddress& address : addresses) {
    Endpoint endpoint = address.endpoint();
    if (any_ipv6 && !is_ipv6(address)) endpoint.host.insert(0, "::ffff:");
    absl::StrAppend(&text, &address == addresses.data() ? "" : ",", to_string(endpoint));
  }
  return text;
}

}  // namespace barnabas
