// SASL settings of a server and of a client. server_config.h and client_config.h read them.

#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/tls_settings.h"

namespace barnabas::sasl {

enum class Mechanism { kPlain, kScramSha256, kScramSha512, kOAuthBearer, kGssapi };

// Which OAUTHBEARER tokens are valid.
struct TokenSettings {
  std::string jwks_url;                // empty: tokens are not accepted
  std::string jwks_ca_file;            // empty: the system's CAs
  std::string issuer;                  // empty: any
  std::vector<std::string> audiences;  // empty: the token must name no audience
  std::string subject_claim = "sub";
  Duration clock_skew = std::chrono::seconds(30);
  Duration jwks_refresh = std::chrono::hours(1);
  friend bool operator==(const TokenSettings&, const TokenSettings&) = default;
};

// Of a listener or a client that uses GSSAPI.
struct KerberosSettings {
  std::string keytab = {};             // empty, for a client: it uses its ticket cache
  std::string principal = {};          // empty: any in the keytab, or the ticket cache's
  std::string name_rules = "DEFAULT";  // a listener's sasl.kerberos.principal.to.local.rules
  // Of a client.
  std::string service = "kafka";
  std::string ticket_cache = {};  // empty: the default one
  friend bool operator==(const KerberosSettings&, const KerberosSettings&) = default;
};

struct DelegationSettings {
  std::string secret_key;  // empty: delegation tokens are disabled
  int64_t expiry_ms = 86'400'000;
  int64_t max_lifetime_ms = 604'800'000;
  friend bool operator==(const DelegationSettings&, const DelegationSettings&) = default;
};

struct ListenerSettings {
  std::vector<Mechanism> mechanisms;
  // PLAIN passwords from the JAAS line. If it has none, PLAIN checks the stored credentials.
  std::map<std::string, std::string> plain_users;
  TokenSettings tokens;
  std::map<Mechanism, Duration> max_session;  // connections.max.reauth.ms; absent: no limit
  KerberosSettings kerberos = {};
  friend bool operator==(const ListenerSettings&, const ListenerSettings&) = default;
};

struct ServerSettings {
  std::map<std::string, ListenerSettings> listeners;  // those that require SASL, by name
  // For the `authorization` header of gRPC and HTTP calls, which also accepts stored credentials.
  ListenerSettings header;
  // Limits on connections that have not logged in yet.
  size_t max_request_bytes = 20 * 1024;
  Duration login_timeout = std::chrono::seconds(10);
  Duration failure_delay = std::chrono::milliseconds(100);
  DelegationSettings delegation = {};
  friend bool operator==(const ServerSettings&, const ServerSettings&) = default;
};

// Of a node at other nodes: PLAIN or SCRAM.
struct Login {
  Mechanism mechanism = Mechanism::kPlain;
  std::string user;
  std::string password;
  friend bool operator==(const Login&, const Login&) = default;
};

// Where a client gets its OAUTHBEARER token.
struct TokenSource {
  std::string url = {};  // file: holds the token; http: and https: are OAuth token endpoints
  std::string client_id = {};
  std::string client_secret = {};
  std::string scope = {};
  bool encodes_header = false;                         // sasl.oauthbearer.header.urlencode
  TlsSettings tls = {};                                // only its stores count
  std::map<std::string, std::string> extensions = {};  // sent with the token (KIP-342)
};

struct ClientSettings {
  std::optional<Mechanism> mechanism = {};  // nullopt: no SASL
  std::string username = {};
  std::string password = {};
  TokenSource token = {};
  // With SCRAM: `username` is the id of a delegation token, and `password` its HMAC.
  bool is_delegation_token = false;
  KerberosSettings kerberos = {};
};

}  // namespace barnabas::sasl
