#include "common/tls/certificate.h"

#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/time/time.h>
#include <arpa/inet.h>

#include <ctime>

#include "common/tls/openssl.h"

namespace barnabas::tls {
namespace {

std::string bytes_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<size_t>(ASN1_STRING_length(text))};
}

// Java has keywords for these attribute types only.
const char* rfc2253_keyword(int nid) {
  switch (nid) {
    case NID_commonName:
    case NID_countryName:
    case NID_localityName:
    case NID_stateOrProvinceName:
    case NID_organizationName:
    case NID_organizationalUnitName:
    case NID_domainComponent:
    case NID_userId:
      return OBJ_nid2sn(nid);
    case NID_streetAddress:
      return "STREET";
    default:
      return nullptr;
  }
}

std::string escape_attribute(std::string_view value) {
  const size_t first = value.find_first_not_of(" \r");
  const size_t last = value.find_last_not_of(" \r");
  std::string out;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      out += "\\00";
      continue;
    }
    const bool special = std::string_view(",=+<>#;\"\\").find(value[i]) != std::string_view::npos;
    if (special || i < first || i > last) out += '\\';
    out += value[i];
  }
  return out;
}

// "CN=alice", or "1.2.840.113549.1.9.1=#1603614062" for a type without a keyword.
std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* const value = X509_NAME_ENTRY_get_data(entry);
  const char* const keyword = rfc2253_keyword(OBJ_obj2nid(type));
  unsigned char* bytes = nullptr;
  int size = keyword == nullptr ? -1 : ASN1_STRING_to_UTF8(&bytes, value);
  const bool is_text = size >= 0;
  if (!is_text) size = i2d_ASN1_PRINTABLE(value, &bytes);
  const std::string raw = size > 0 ? std::string(bytes, bytes + size) : std::string();
  OPENSSL_free(bytes);
  if (is_text) return absl::StrCat(keyword, "=", escape_attribute(raw));
  char oid[256] = "";
  OBJ_obj2txt(oid, sizeof oid, type, /*no_name=*/1);
  return absl::StrCat(keyword == nullptr ? oid : keyword, "=#", absl::BytesToHexString(raw));
}

// The last RDN comes first. Attributes within one RDN keep their order.
std::string name_text(const X509_NAME* name) {
  std::vector<std::string> rdns;
  int previous_set = -1;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(name, i);
    const int set = X509_NAME_ENTRY_set(entry);
    if (set != previous_set || rdns.empty()) rdns.emplace_back();
    absl::StrAppend(&rdns.back(), rdns.back().empty() ? "" : "+", attribute_text(entry));
    previous_set = set;
  }
  return absl::StrJoin(rdns.rbegin(), rdns.rend(), ",");
}

int64_t seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

void read_alternative_names(const X509* certificate, CertificateInfo& info) {
  const Owned<GENERAL_NAMES> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  int node_uris = 0;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* const value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type != GEN_DNS && type != GEN_IPADD && type != GEN_URI) continue;
    const std::string bytes = bytes_of(static_cast<const ASN1_STRING*>(value));
    if (type == GEN_DNS) info.hosts.push_back(bytes);
    if (type == GEN_IPADD && (bytes.size() == 4 || bytes.size() == 16)) {
      char text[INET6_ADDRSTRLEN] = "";
      ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
      info.hosts.emplace_back(text);
    }
    if (type == GEN_URI && bytes.starts_with(kNodeUriPrefix)) {
      ++node_uris;
      info.node = parse_node(bytes.substr(kNodeUriPrefix.size()));
    }
  }
  if (node_uris != 1) info.node.reset();
}

}  // namespace

const char* role_name(Role role) {
  if (role == Role::kCombined) return "combined";
  return role == Role::kBroker ? "broker" : "controller";
}

std::string node_text(const NodeName& node) {
  return absl::StrCat(role_name(node.role), "-", node.id);
}

std::optional<NodeName> parse_node(std::string_view text) {
  NodeName node{text.starts_with("broker") ? Role::kBroker : Role::kController};
  if (text.starts_with("combined")) node.role = Role::kCombined;
  const std::string id(text.substr(text.find('-') + 1));
  if (!absl::SimpleAtoi(id, &node.id) || node.id < 0 || node_text(node) != text) {
    return std::nullopt;
  }
  return node;
}

CertificateInfo describe(const X509* certificate) {
  CertificateInfo info;
  info.subject = name_text(X509_get_subject_name(certificate));
  info.issuer = name_text(X509_get_issuer_name(certificate));
  info.not_before = seconds_of(X509_get0_notBefore(certificate));
  info.not_after = seconds_of(X509_get0_notAfter(certificate));
  read_alternative_names(certificate, info);
  return info;
}

std::optional<CertificateInfo> describe_pem(std::string_view pem) {
  const Certificates found = read_certificates(pem);
  if (found.empty()) return std::nullopt;
  return describe(found.front().get());
}

CertificateId id_of(const X509* certificate) {
  return {name_text(X509_get_issuer_name(certificate)),
          serial_text(X509_get0_serialNumber(certificate))};
}

std::vector<CertificateId> ids_in_pem(std::string_view pem) {
  std::vector<CertificateId> ids;
  for (const Owned<X509>& one : read_certificates(pem)) ids.push_back(id_of(one.get()));
  return ids;
}

std::string format_date(int64_t seconds) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", absl::FromUnixSeconds(seconds),
                          absl::UTCTimeZone());
}

}  // namespace barnabas::tls
