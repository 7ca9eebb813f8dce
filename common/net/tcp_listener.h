// A listening TCP socket: accepts on the first loop and spreads the links over all of them.
//
// When the process runs out of descriptors, the listener closes a reserved one, accepts the
// connection and closes it at once, so that the client fails instead of hanging. It then pauses and
// retries.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <vector>

#include "common/net/admission.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"
#include "common/net/tcp.h"
#include "common/net/tls_acceptor.h"

namespace barnabas {

struct ListenerTls {
  std::shared_ptr<const tls::Context> context = nullptr;  // nullptr: plaintext
  std::vector<TlsAcceptor*> handshakes = {};  // used in turn; must outlive the Listening
};

// `options` must outlive all links. Errors name the address and, for a port in use, its holder.
absl::StatusOr<std::unique_ptr<Listening>> listen_tcp(
    const Endpoint& at, Channel channel, std::vector<EventLoop*> loops, const TcpOptions& options,
    std::shared_ptr<Admission> admission, ListenerTls security, Transport::Accept accept);

}  // namespace barnabas
