// The ssl.* settings of one listener or client. common/tls turns them into a TLS context.

#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/setting.h"

namespace barnabas {

enum class ClientAuth : uint8_t { kNone, kRequested, kRequired };

// This side's certificate chain and private key. The format of a file is detected from its content.
struct KeyStore {
  SETTING(std::string, location, "ssl.keystore.location", kString, "",
          "PEM, PKCS#12 or JKS file with this node's key and certificate chain. Every ssl.* key "
          "can be set for one listener as listener.name.NAME.KEY, and controllers read them too.");
  SETTING(std::string, password, "ssl.keystore.password", kPassword, "",
          "Password of a PKCS#12 or JKS key store.");
  SETTING(std::string, key_location, "ssl.keystore.key.location", kString, "",
          "PEM file with the private key, if ssl.keystore.location has only certificates.");
  SETTING(std::string, key_password, "ssl.key.password", kPassword, "",
          "Password of an encrypted PEM key.");
  SETTING(std::string, key, "ssl.keystore.key", kPassword, "", "The private key as PEM text.");
  SETTING(std::string, certificate_chain, "ssl.keystore.certificate.chain", kPassword, "",
          "The certificate chain as PEM text, instead of ssl.keystore.location.");
  SETTING_KEY(kType, "ssl.keystore.type", kString, "",
              "PEM, PKCS12 or JKS; the format is detected from the file.");

  bool empty() const { return location.empty() && certificate_chain.empty(); }
  friend bool operator==(const KeyStore&, const KeyStore&) = default;
};

// The CAs that may sign a peer's certificate. If it is empty, a client trusts the system's CAs.
struct TrustStore {
  // `location` may also be a directory of PEM files.
  SETTING(
      std::string, location, "ssl.truststore.location", kString, "",
      "PEM, PKCS#12 or JKS file with the CAs that may sign the certificates of clients and nodes.");
  SETTING(std::string, password, "ssl.truststore.password", kPassword, "",
          "Password of a PKCS#12 or JKS trust store.");
  SETTING(std::string, certificates, "ssl.truststore.certificates", kPassword, "",
          "The trusted CAs as PEM text, instead of ssl.truststore.location.");
  SETTING_KEY(kType, "ssl.truststore.type", kString, "",
              "PEM, PKCS12 or JKS; the format is detected from the file.");

  bool empty() const { return location.empty() && certificates.empty(); }
  friend bool operator==(const TrustStore&, const TrustStore&) = default;
};

struct TlsSettings {
  KeyStore keystore = {};
  TrustStore truststore = {};
  SETTING(
      std::string, crl_location, "ssl.crl.location", kString, "",
      "File with certificate revocation lists, in PEM or DER. It is reloaded as the stores are.");
  SETTING_KEY(kProtocols, "ssl.enabled.protocols", kList, "TLSv1.2,TLSv1.3",
              "Allowed TLS versions.");
  bool tls12 = true;
  bool tls13 = true;
  SETTING_KEY(
      kCipherSuites, "ssl.cipher.suites", kList, "",
      "Allowed cipher suites, by IANA name; by default all AEAD suites with forward secrecy.",
      .described = Described::kWithEmptyDefault);
  std::vector<std::string> cipher_suites = {};
  bool verify_host = true;  // clients: ssl.endpoint.identification.algorithm
  // Nodes only.
  SETTING_KEY(kClientAuth, "ssl.client.auth", kString, "none",
              "Whether clients must present a certificate. A controller's SSL listener defaults to "
              "required. A SASL_SSL listener reads it only with the prefix listener.name.NAME.",
              .allowed = "none,requested,required");
  ClientAuth client_auth = ClientAuth::kNone;
  SETTING(std::string, principal_rules, "ssl.principal.mapping.rules", kString, "DEFAULT",
          "Rules that map a client certificate's subject to a user name, as in "
          "RULE:^CN=([^,]+).*$/$1/L,DEFAULT.");
  SETTING(std::string, node_rules, "ssl.node.mapping.rules", kString, "",
          "Rules that map a certificate's subject to broker-ID or controller-ID, for certificates "
          "without a node URI.");
  SETTING(std::chrono::milliseconds, reload_interval, "ssl.reload.interval.ms", kInt, "5000",
          "How often key stores and trust stores are checked for changes; 0: never.", .min = 0,
          .max = INT32_MAX);

  friend bool operator==(const TlsSettings&, const TlsSettings&) = default;
};

// Whether a port of a node uses TLS.
struct MetricsTlsKeys {
  SETTING_KEY(kMetricsProtocol, "metrics.security.protocol", kString, "PLAINTEXT",
              "SSL serves metrics and health over HTTPS, with the settings of the listener name "
              "METRICS. Controllers read it too.",
              .allowed = "PLAINTEXT,SSL");
};
struct ControllerTlsKeys {
  SETTING_KEY(kMixedProtocols, "controller.listener.mixed.protocols", kBool, "false",
              "Accepts both TLS and plaintext on the controller's port, while rolling restarts "
              "secure a cluster.");
};

// Applies one ssl.* setting, by its Java name or its librdkafka name. NotFound: `key` is no TLS
// setting. InvalidArgument: the message says what is allowed, and never contains a secret.
absl::Status apply_tls_setting(std::string_view key, std::string_view value, TlsSettings& settings);

}  // namespace barnabas
