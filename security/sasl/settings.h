// SASL settings of a server and of a client. server_config.h and client_config.h read them.

#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/setting.h"
#include "common/tls_settings.h"

namespace barnabas::sasl {

enum class Mechanism { kPlain, kScramSha256, kScramSha512, kOAuthBearer, kGssapi };

// Which OAUTHBEARER tokens are valid.
struct TokenSettings {
  // Without `jwks_url`, tokens are not accepted.
  SETTING(std::string, jwks_url, "sasl.oauthbearer.jwks.endpoint.url", kString, "",
          "The https: or file: URL of the keys that sign OAUTHBEARER tokens.");
  SETTING(std::string, jwks_ca_file, "sasl.oauthbearer.jwks.endpoint.ca.location", kString, "",
          "PEM file with the CAs of the JWKS server, instead of the system's.");
  SETTING(std::string, issuer, "sasl.oauthbearer.expected.issuer", kString, "",
          "If set, a token's iss claim must equal it.");
  SETTING(std::vector<std::string>, audiences, "sasl.oauthbearer.expected.audience", kList, "",
          "A token's aud claim must name one of these. If empty, a token must have no audience.",
          .described = Described::kWithEmptyDefault);
  SETTING(std::string, subject_claim, "sasl.oauthbearer.sub.claim.name", kString, "sub",
          "The claim of a token that holds the user name.");
  // Kafka has no minimum, but raising a negative value would accept more tokens.
  SETTING(Duration, clock_skew, "sasl.oauthbearer.clock.skew.seconds", kInt, "30",
          "Tolerance for a token's exp and nbf claims.", .min = 0, .max = 86'400, .kafka_min = 0);
  SETTING(Duration, jwks_refresh, "sasl.oauthbearer.jwks.endpoint.refresh.ms", kLong, "3600000",
          "How often the JWKS is read again. A token with an unknown key also causes a read.",
          .min = 1000, .max = kYearInMs, .kafka_min = kAnyNumber);
  friend bool operator==(const TokenSettings&, const TokenSettings&) = default;
};

// Of a listener or a client that uses GSSAPI.
struct KerberosSettings {
  std::string keytab = {};     // empty, for a client: it uses its ticket cache
  std::string principal = {};  // empty: any in the keytab, or the ticket cache's
  // Of a listener.
  SETTING(std::string, name_rules, "sasl.kerberos.principal.to.local.rules", kList, "DEFAULT",
          "Rules that map a Kerberos principal to a user name, as in "
          "RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*//,DEFAULT.");
  SETTING_KEY(kServiceName, "sasl.kerberos.service.name", kString, "",
              "If set, the broker's Kerberos principal must begin with it.");
  // Of a client.
  std::string service = "kafka";
  std::string ticket_cache = {};  // empty: the default one
  friend bool operator==(const KerberosSettings&, const KerberosSettings&) = default;
};

struct DelegationSettings {
  SETTING(std::string, secret_key, "delegation.token.secret.key", kPassword, "",
          "Enables delegation tokens, whose passwords are derived from it. It must be the same on "
          "all brokers.");
  SETTING(int64_t, expiry_ms, "delegation.token.expiry.time.ms", kLong, "86400000",
          "How long a delegation token is valid after its creation or renewal.", .min = 1);
  SETTING(int64_t, max_lifetime_ms, "delegation.token.max.lifetime.ms", kLong, "604800000",
          "How long after its creation a delegation token can be renewed.", .min = 1);
  friend bool operator==(const DelegationSettings&, const DelegationSettings&) = default;
};

struct ListenerSettings {
  SETTING_KEY(
      kEnabledMechanisms, "sasl.enabled.mechanisms", kList, "SCRAM-SHA-256,SCRAM-SHA-512",
      "Mechanisms of SASL listeners: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI.");
  std::vector<Mechanism> mechanisms;
  SETTING_KEY(kJaas, "sasl.jaas.config", kPassword, "",
              "A PlainLoginModule line with user_NAME=PASSWORD options. Without such users, PLAIN "
              "checks the stored SCRAM credentials. For GSSAPI, a Krb5LoginModule line with keyTab "
              "and principal.");
  // PLAIN passwords from the JAAS line. If it has none, PLAIN checks the stored credentials.
  std::map<std::string, std::string> plain_users;
  TokenSettings tokens;
  SETTING_KEY(kMaxReauth, "connections.max.reauth.ms", kLong, "0",
              "Time after which a SASL client must log in again; 0: only when its token expires.",
              .min = 0, .kafka_min = kAnyNumber);
  std::map<Mechanism, Duration> max_session;  // absent: no limit
  KerberosSettings kerberos = {};
  friend bool operator==(const ListenerSettings&, const ListenerSettings&) = default;
};

struct ServerSettings {
  std::map<std::string, ListenerSettings> listeners;  // those that require SASL, by name
  // For the `authorization` header of gRPC and HTTP calls, which also accepts stored credentials.
  ListenerSettings header;
  // Limits on connections that have not logged in yet.
  SETTING(size_t, max_request_bytes, "sasl.server.max.receive.size", kInt, "20480",
          "Largest request before a login.", .min = 1024, .max = INT32_MAX,
          .kafka_min = kAnyNumber);
  SETTING(Duration, login_timeout, "sasl.server.login.timeout.ms", kInt, "10000",
          "A connection to a SASL listener is closed if a step of its login takes longer.",
          .min = 100, .max = 600'000);
  SETTING(Duration, failure_delay, "connection.failed.authentication.delay.ms", kInt, "100",
          "Delay before a failed login gets its response.", .min = 0, .max = 60'000,
          .kafka_min = 0);
  // Passwords and tokens that wait for a check, or for keys. A broker allows one for each login.
  size_t max_checks = 256;
  DelegationSettings delegation = {};
  friend bool operator==(const ServerSettings&, const ServerSettings&) = default;
};

// Of a node at other nodes: PLAIN or SCRAM.
struct Login {
  SETTING_KEY(kAtBrokers, "sasl.mechanism.inter.broker.protocol", kString, "",
              "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512: how brokers without node certificates log in "
              "to each other, with the username and password of the listener's sasl.jaas.config.");
  SETTING_KEY(
      kAtControllers, "sasl.mechanism.controller.protocol", kString, "",
      "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512: how nodes without node certificates log in at "
      "controllers, with the username and password of the controller listener's sasl.jaas.config.");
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
