// A certificate authority in a directory, for one cluster. All keys are ECDSA P-256.
//
//   ca.pem             the trust store of every node and client
//   ca.key             signs certificates; nodes do not need it
//   broker-1.pem       a key store: private key and certificate
//   controller-1.pem
//   client-alice.pem   for the principal User:CN=alice

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "common/tls/certificate.h"

namespace barnabas::tls {

struct NodeCertificate {
  NodeName node;
  std::vector<std::string> hosts = {};  // besides those of the plan
};

struct CertificatePlan {
  std::string directory;
  std::vector<NodeCertificate> nodes = {};
  std::vector<std::string> clients = {};
  std::vector<std::string> hosts = {};  // for every node, besides localhost, 127.0.0.1 and ::1
  int32_t days = 825;
  bool renew = false;  // also replaces certificates that are still good
};

struct IssuedFile {
  std::string path;
  CertificateInfo certificate;
  bool written = false;  // false: the existing file was kept
};

// Creates what is missing, and returns the CA, the nodes and the clients in that order. An existing
// CA is never replaced. A certificate is replaced if it lacks a host or is in the last tenth of its
// life; it keeps its hosts. Files are replaced atomically, and only their owner can read keys.
absl::StatusOr<std::vector<IssuedFile>> create_certificates(const CertificatePlan& plan);

std::string ca_path(const std::string& directory);
std::string node_path(const std::string& directory, const NodeName& node);
std::string client_path(const std::string& directory, const std::string& client);

// Writes a file atomically and durably, with these permissions from the start.
absl::Status replace_file(const std::string& path, const std::string& content, unsigned mode);

}  // namespace barnabas::tls
