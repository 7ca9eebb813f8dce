// The certificates and rules of one listener or client, for both accepted and dialled connections.
//
// reload() replaces them only with files that pass every check. Open sessions keep the version
// that they began with. Thread-safe.

#pragma once

#include <absl/status/statusor.h>
#include <openssl/types.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "common/audit_log.h"
#include "common/mutex.h"
#include "common/principal.h"
#include "common/tls/certificate.h"
#include "common/tls/name_rules.h"
#include "common/tls/stores.h"
#include "common/transport.h"

namespace barnabas::tls {

// How a context is used, beyond its settings. The default is for a client of the cluster.
struct Usage {
  std::string name = "client";  // of the listener, for logs and metrics
  // The node that runs it. A certificate that names another node is refused.
  std::optional<NodeName> self = {};
  bool needs_node_certificate = false;  // its own certificate must name `self`
  // Accepted peers with a certificate of this role become nodes, if its own certificate names
  // `self` and its trust store has the CA of that certificate. It then asks for a client
  // certificate even with ssl.client.auth=none.
  std::optional<Role> accepts_nodes = {};
  // Dialled peers must be nodes of this role, which replaces the check of the host name.
  std::optional<Role> dials_nodes = {};
  bool names_clients = true;  // false on SASL listeners, where the login names the client
  // With ssl.client.auth=required, the handshake still succeeds, and the server must check.
  bool admits_without_certificate = false;
  AuditLog* audit = &no_audit_log();  // gets missing and refused client certificates
};

// One version of the key store and trust store.
struct Loaded {
  Credentials credentials;
  std::shared_ptr<SSL_CTX> ssl;
  std::optional<CertificateInfo> certificate;
  int64_t chain_expiry = 0;   // the earliest in its chain, in seconds since 1970
  int64_t ca_expiry = 0;      // of the trusted CA that signed it; 0: there is none
  bool is_node = false;       // the certificate names Usage::self
  bool accepts_nodes = true;  // false: Usage::accepts_nodes does not hold for this trust store
};

// The part of the settings that can be replaced while a context is in use.
struct Stores {
  KeyStore keystore;
  TrustStore truststore;
  bool accepts_nodes = true;
  friend bool operator==(const Stores&, const Stores&) = default;
};

class Context {
 public:
  static absl::StatusOr<std::shared_ptr<Context>> create(TlsSettings settings, Usage usage = {});

  // Whether the key store's certificate names `self`. False if it does not load.
  static bool names_node(const TlsSettings& settings, NodeName self) {
    const auto trial = create(settings, {.self = self});
    return trial.ok() && (*trial)->loaded()->is_node;
  }

  const TlsSettings& settings() const { return settings_; }
  const Usage& usage() const { return usage_; }
  std::shared_ptr<const Loaded> loaded() const EXCLUDES(mutex_);

  // True: the files had changed, and new handshakes use them. After an error the old ones stay in
  // use.
  absl::StatusOr<bool> reload() EXCLUDES(mutex_);
  // Loads these stores, and reloads them from now on. settings() keeps the first ones. Nothing
  // changes with `validate_only`, and after an error the old ones stay.
  absl::Status replace_stores(const Stores& stores, bool validate_only) EXCLUDES(mutex_);
  // False while the first trust store is in use only because its replacement does not load. It may
  // have a CA that was removed since, so no client's certificate counts.
  bool trusts_clients() const { return trusts_clients_; }

  // The node that a certificate names, by its URI or by ssl.node.mapping.rules.
  std::optional<NodeName> node_of(const CertificateInfo& certificate) const;
  // The principal of a verified certificate. A node is never locked out by the mapping rules.
  absl::StatusOr<Principal> principal_of(const CertificateInfo& certificate, bool is_node) const;

  // Whether the revocation lists in force name a certificate of this chain.
  bool is_revoked(const std::vector<CertificateId>& chain) const;

  struct Counters {
    std::atomic<uint64_t> handshakes{0};  // accepted connections only
    std::atomic<uint64_t> failed_handshakes{0};
    std::atomic<uint64_t> reloads{0};
    std::atomic<bool> reload_fails{false};
  };
  Counters& counters() const { return counters_; }

 private:
  Context(TlsSettings settings, Usage usage)
      : settings_(std::move(settings)),
        usage_(std::move(usage)),
        stores_{settings_.keystore, settings_.truststore} {}
  absl::StatusOr<bool> switch_to(const Stores& stores, bool validate_only) REQUIRES(reload_mutex_);
  absl::StatusOr<std::shared_ptr<Loaded>> load(const TlsSettings& settings,
                                               const StoreBytes& bytes) const;
  absl::Status check_own_certificate(Loaded& next) const;

  const TlsSettings settings_;
  const Usage usage_;
  NameRules principal_rules_;
  NameRules node_rules_;
  Mutex reload_mutex_;  // taken before mutex_
  Stores stores_ GUARDED_BY(reload_mutex_);
  StoreBytes bytes_ GUARDED_BY(reload_mutex_);  // of loaded_
  mutable Counters counters_;
  std::atomic<bool> trusts_clients_ = true;
  mutable Mutex mutex_;
  std::shared_ptr<const Loaded> loaded_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::tls
