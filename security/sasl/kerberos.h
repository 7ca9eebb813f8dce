// Both sides of the SASL mechanism GSSAPI (RFC 4752), on Kerberos 5. As in Kafka, no security layer
// is offered: TLS protects the data. Every step reads files or asks the KDC, and so may block.

#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "security/sasl/server_session.h"

namespace barnabas::sasl {

// OK if the library loads and the keytab has a key of the principal.
absl::Status check_keytab(const KerberosSettings& listener);

// The server's side of one login. It reads the keytab again, so a new key needs no restart.
SlowExchange accept_kerberos(const KerberosSettings& listener);

// Takes the server's last message, first an empty one. Returns the message to send, or nullopt when
// the login is complete.
using KerberosClient =
    std::function<absl::StatusOr<std::optional<std::string>>(std::string_view reply)>;
// The client's side of one login at the broker with this host name.
absl::StatusOr<KerberosClient> initiate_kerberos(const KerberosSettings& client,
                                                 const std::string& host);

// Gets the client's ticket, and returns the environment variables by which another library in this
// process finds and renews it.
absl::StatusOr<std::vector<std::pair<std::string, std::string>>> kerberos_environment(
    const KerberosSettings& client);

}  // namespace barnabas::sasl
