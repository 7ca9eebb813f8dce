// The fields of an X.509 certificate that identify its holder.

#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::tls {

// kCombined: a process that is both the broker and the controller of its id.
enum class Role : uint8_t { kBroker, kController, kCombined };

inline bool may_act_as(Role certified, Role role) {
  return certified == role || certified == Role::kCombined;
}

// Brokers and controllers may share ids, so a node's name includes its role.
struct NodeName {
  Role role = Role::kBroker;
  int32_t id = 0;
  friend auto operator<=>(const NodeName&, const NodeName&) = default;
};
const char* role_name(Role role);
std::string node_text(const NodeName& node);  // "broker-1"
// Accepts only what node_text() returns.
std::optional<NodeName> parse_node(std::string_view text);

// A node's certificate has this URI, followed by node_text(), as a subject alternative name.
inline constexpr std::string_view kNodeUriPrefix = "urn:barnabas:node:";

// What a revocation list names.
struct CertificateId {
  std::string issuer;
  std::string serial;  // hexadecimal
  friend auto operator<=>(const CertificateId&, const CertificateId&) = default;
};

struct CertificateInfo {
  std::string subject;  // RFC 2253, as Java's X500Principal.getName() writes it
  std::string issuer;
  int64_t not_before = 0;  // seconds since 1970
  int64_t not_after = 0;
  std::vector<std::string> hosts;  // DNS names and IP addresses
  std::optional<NodeName> node;    // nullopt unless it has exactly one node URI
};

CertificateInfo describe(const X509* certificate);
std::optional<CertificateInfo> describe_pem(std::string_view pem);  // the first certificate
CertificateId id_of(const X509* certificate);
std::vector<CertificateId> ids_in_pem(std::string_view pem);
std::string format_date(int64_t seconds);  // "2027-03-01 12:00:00 UTC"

}  // namespace barnabas::tls
