#include "common/tls/authority.h"

#include <absl/strings/str_cat.h>
#include <arpa/inet.h>
#include <openssl/err.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <set>
#include <utility>

#include "common/escape.h"
#include "common/status.h"
#include "common/tls/openssl.h"
#include "common/tls/stores.h"

namespace barnabas::tls {
namespace {

constexpr int kCaDays = 3650;
constexpr int kBackdateSeconds = 3600;  // for clocks that are behind

struct KeyPair {
  Owned<EVP_PKEY> key;
  Owned<X509> certificate;
};

struct Subject {
  std::string common_name;
  std::optional<NodeName> node = {};
  std::set<std::string> hosts = {};
};

// An IP address in the form that describe() returns; nullopt for anything else.
std::optional<std::string> canonical_address(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr bytes{};
    char text[INET6_ADDRSTRLEN] = "";
    if (::inet_pton(family, host.c_str(), &bytes) == 1) {
      return ::inet_ntop(family, &bytes, text, sizeof text);
    }
  }
  return std::nullopt;
}

bool is_certificate_host(const std::string& host) {
  return canonical_address(host).has_value() ||
         (host.size() <= 253 && RE2::FullMatch(host, R"((\*\.)?[\w-]+(\.[\w-]+)*)"));
}

// Names go into file names and into OpenSSL's extension syntax.
absl::Status check_plan(const CertificatePlan& plan) {
  std::vector<std::string> hosts = plan.hosts;
  for (const NodeCertificate& node : plan.nodes) {
    hosts.insert(hosts.end(), node.hosts.begin(), node.hosts.end());
  }
  for (const std::string& host : hosts) {
    if (is_certificate_host(host)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("\"", escape_text(host), "\" is neither a host name nor an IP address"));
  }
  for (const std::string& client : plan.clients) {
    if (RE2::FullMatch(client, R"([\w.@-]{1,64})")) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the client name \"", escape_text(client),
                     "\" must have 1 to 64 letters, digits or . _ @ -"));
  }
  return absl::OkStatus();
}

std::vector<std::pair<int, std::string>> extensions_for(const Subject& subject, bool is_ca) {
  std::vector<std::pair<int, std::string>> extensions = {
      {NID_basic_constraints, is_ca ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE"},
      {NID_key_usage, is_ca ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature"},
      {NID_subject_key_identifier, "hash"}};
  if (is_ca) return extensions;
  extensions.emplace_back(NID_authority_key_identifier, "keyid");
  extensions.emplace_back(NID_ext_key_usage, subject.node ? "serverAuth,clientAuth" : "clientAuth");
  if (!subject.node.has_value()) return extensions;
  std::string names = absl::StrCat("URI:", std::string(kNodeUriPrefix), node_text(*subject.node));
  for (const std::string& host : subject.hosts) {
    absl::StrAppend(&names, canonical_address(host).has_value() ? ",IP:" : ",DNS:", host);
  }
  extensions.emplace_back(NID_subject_alt_name, names);
  return extensions;
}

bool add_attribute(X509* certificate, const char* type, const std::string& value) {
  return X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), type, MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1,
                                    0) == 1;
}

// Without `ca`, the result is a self-signed CA.
absl::StatusOr<KeyPair> issue(const Subject& subject, int days, const KeyPair* ca) {
  KeyPair made{Owned<EVP_PKEY>(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")),
               Owned<X509>(X509_new())};
  const KeyPair& signer = ca == nullptr ? made : *ca;
  X509* const certificate = made.certificate.get();
  const Owned<BIGNUM> serial(BN_new());
  bool ok =
      made.key != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
      BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
      X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdateSeconds) != nullptr &&
      X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr &&
      (!subject.node.has_value() || add_attribute(certificate, "OU", "nodes")) &&
      add_attribute(certificate, "CN", subject.common_name) &&
      X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get())) == 1 &&
      X509_set_pubkey(certificate, made.key.get()) == 1;
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer.certificate.get(), certificate, nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions_for(subject, ca == nullptr)) {
    if (!ok) break;
    const Owned<X509_EXTENSION> extension(
        X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
    ok = extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
  }
  if (ok && X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0) return made;
  return absl::InternalError(
      absl::StrCat("cannot create the certificate of ", subject.common_name, ": ", take_error()));
}

absl::StatusOr<KeyPair> read_key_pair(const std::string& path, const std::string& key_path) {
  TlsSettings settings;
  settings.keystore = {.location = path, .key_location = key_path};
  ASSIGN_OR_RETURN(const Credentials credentials, load_credentials(settings));
  return KeyPair{read_private_key(credentials.key),
                 std::move(read_certificates(credentials.chain).at(0))};
}

absl::StatusOr<KeyPair> open_ca(const CertificatePlan& plan, std::vector<IssuedFile>& files) {
  const std::string path = ca_path(plan.directory);
  const std::string key_path = plan.directory + "/ca.key";
  const bool exists = ::access(path.c_str(), F_OK) == 0;
  if (!exists && ::access(key_path.c_str(), F_OK) == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        key_path, " exists without ", path, ". Restore that file, or use another directory"));
  }
  // The time tells an old and a new CA apart while both are trusted.
  const Subject subject{absl::StrCat("Barnabas CA ", std::time(nullptr))};
  ASSIGN_OR_RETURN(KeyPair ca, exists ? read_key_pair(path, key_path)
                                      : issue(subject, std::max(kCaDays, plan.days), nullptr));
  if (!exists) {
    RETURN_IF_ERROR(replace_file(key_path, to_pem(ca.key.get()), 0600));
    RETURN_IF_ERROR(replace_file(path, to_pem(ca.certificate.get()), 0644));
  }
  files.push_back({path, describe(ca.certificate.get()), !exists});
  if (files.back().certificate.not_after < std::time(nullptr)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the CA ", path, " has expired. Create a new one in another directory"));
  }
  return ca;
}

absl::StatusOr<IssuedFile> ensure_certificate(const std::string& path, Subject subject,
                                              const CertificatePlan& plan, const KeyPair& ca) {
  if (const absl::StatusOr<KeyPair> old = read_key_pair(path, ""); old.ok()) {
    const CertificateInfo info = describe(old->certificate.get());
    const std::set<std::string> old_hosts(info.hosts.begin(), info.hosts.end());
    const bool signed_by_ca = X509_verify(old->certificate.get(), ca.key.get()) == 1;
    ERR_clear_error();
    const int64_t renew_at = info.not_after - (info.not_after - info.not_before) / 10;
    if (!plan.renew && signed_by_ca && info.node == subject.node && std::time(nullptr) < renew_at &&
        std::ranges::includes(old_hosts, subject.hosts)) {
      return IssuedFile{path, info, false};
    }
    for (const std::string& host : old_hosts) {
      if (is_certificate_host(host)) subject.hosts.insert(host);
    }
  }
  ASSIGN_OR_RETURN(const KeyPair made, issue(subject, plan.days, &ca));
  RETURN_IF_ERROR(
      replace_file(path, to_pem(made.key.get()) + to_pem(made.certificate.get()), 0600));
  return IssuedFile{path, describe(made.certificate.get()), true};
}

}  // namespace

std::string ca_path(const std::string& directory) { return directory + "/ca.pem"; }

std::string node_path(const std::string& directory, const NodeName& node) {
  return absl::StrCat(directory, "/", node_text(node), ".pem");
}

std::string client_path(const std::string& directory, const std::string& client) {
  return absl::StrCat(directory, "/client-", client, ".pem");
}

absl::Status replace_file(const std::string& path, const std::string& content, unsigned mode) {
  std::string temporary = path + ".XXXXXX";
  const int file = ::mkstemp(temporary.data());
  if (file >= 0) errno = ENOSPC;  // the reason of a short write
  const bool ok =
      file >= 0 && ::fchmod(file, mode) == 0 &&
      ::write(file, content.data(), content.size()) == static_cast<ssize_t>(content.size()) &&
      ::fsync(file) == 0 && ::rename(temporary.c_str(), path.c_str()) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (ok) return absl::OkStatus();
  if (file >= 0) ::unlink(temporary.c_str());
  return absl::UnavailableError(absl::StrCat("cannot write ", path, ": ", std::strerror(error)));
}

absl::StatusOr<std::vector<IssuedFile>> create_certificates(const CertificatePlan& plan) {
  RETURN_IF_ERROR(check_plan(plan));
  std::error_code error;
  if (std::filesystem::create_directories(plan.directory, error)) {
    std::filesystem::permissions(plan.directory, std::filesystem::perms::owner_all, error);
  }
  if (error) {
    return absl::UnavailableError(
        absl::StrCat("cannot create ", plan.directory, ": ", error.message()));
  }
  std::vector<IssuedFile> files;
  ASSIGN_OR_RETURN(const KeyPair ca, open_ca(plan, files));
  for (const NodeCertificate& node : plan.nodes) {
    Subject subject{node_text(node.node), node.node, {"localhost", "127.0.0.1", "::1"}};
    for (const std::vector<std::string>* hosts : {&plan.hosts, &node.hosts}) {
      for (const std::string& host : *hosts)
        subject.hosts.insert(canonical_address(host).value_or(host));
    }
    const std::string path = node_path(plan.directory, node.node);
    ASSIGN_OR_RETURN(IssuedFile file, ensure_certificate(path, std::move(subject), plan, ca));
    files.push_back(std::move(file));
  }
  for (const std::string& client : plan.clients) {
    const std::string path = client_path(plan.directory, client);
    ASSIGN_OR_RETURN(IssuedFile file, ensure_certificate(path, {client}, plan, ca));
    files.push_back(std::move(file));
  }
  return files;
}

}  // namespace barnabas::tls
