#include "common/tls/stores.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include "common/config/text_file.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/tls/java_key_store.h"
#include "common/tls/openssl.h"

namespace barnabas::tls {
namespace {

// Named limit: about twenty times a system's whole CA bundle.
constexpr size_t kMaxStoreBytes = size_t{4} << 20;
// Also all text outside the blocks, where OpenSSL writes names in ISO-8859-1.
constexpr Comments kPemComments = {R"(-----BEGIN (?s:.*?)(?:-----END |\z)|(^[ \t]*#.*|[^-\n]+))"};

struct Store {
  Owned<EVP_PKEY> key;
  Certificates certificates;
};

// Where a store comes from, for messages.
struct StoreSource {
  std::string name;  // a path or a setting
  std::string password;
  const char* password_key;
  std::optional<std::string> key_password = {};  // set if the key is wanted
};

absl::Status store_error(const std::string& name, const std::string& why) {
  return absl::InvalidArgumentError(absl::StrCat(name, " ", why));
}

bool is_pem(const std::string& bytes) { return bytes.find("-----BEGIN ") != std::string::npos; }

// Removes indentation, empty lines and comments. A certificate in a comment must stay untrusted.
std::string trimmed_pem_lines(std::string_view text) {
  const std::vector<std::string_view> lines = split_lines(text);
  std::string out;
  for (std::string_view line : lines) {
    line = without_leading_blanks(without_trailing_blanks(line));
    if (line.empty() || (line.starts_with('#') && lines.size() > 1)) continue;
    out.append(line).append(line.starts_with("DEK-Info:") ? "\n\n" : "\n");
  }
  return out;
}

// Java ignores the layout of PEM, and OpenSSL needs its lines: a properties file joins them, and
// YAML indents them. Binary stores are unchanged, and a damaged block stays damaged.
absl::StatusOr<std::string> restore_pem_lines(const std::string& bytes, const std::string& name) {
  static const RE2& block = *new RE2(
      R"((?s)(.*?)(-----BEGIN [A-Z0-9 ]+-----)([A-Za-z0-9+/=\\\s]*)(-----END [A-Z0-9 ]+-----))",
      RE2::Latin1);
  if (is_java_key_store(bytes)) return bytes;
  ASSIGN_OR_RETURN(const std::string decoded, decode_text(bytes, name, kPemComments));
  const std::string text = trimmed_pem_lines(decoded);
  if (!is_pem(text)) return bytes;
  constexpr size_t kLineLength = 64;
  std::string out, before, begin, body, end;
  re2::StringPiece rest(text);
  while (RE2::Consume(&rest, block, &before, &begin, &body, &end)) {
    absl::StrReplaceAll({{" ", ""}, {"\t", ""}, {"\n", ""}, {"\\n", ""}, {"\\r", ""}}, &body);
    absl::StrAppend(&out, before, "\n", begin, "\n");
    for (size_t at = 0; at < body.size(); at += kLineLength) {
      absl::StrAppend(&out, body.substr(at, kLineLength), "\n");
    }
    absl::StrAppend(&out, end, "\n");
  }
  return out.append(rest.data(), rest.size());
}

absl::Status conversion_advice(const std::string& path, const char* problem) {
  const std::string stem = path.ends_with(".jks") ? path.substr(0, path.size() - 4) : path;
  return store_error(path, absl::StrCat(problem,
                                        ". Convert it, and use the new file: keytool "
                                        "-importkeystore -srckeystore ",
                                        shell_quote(path), " -destkeystore ",
                                        shell_quote(stem + ".p12"), " -deststoretype PKCS12"));
}

absl::StatusOr<Store> parse_pkcs12(const std::string& bytes, const StoreSource& source) {
  ERR_clear_error();
  const Owned<PKCS12> file(d2i_PKCS12_bio(reading_bio(bytes).get(), nullptr));
  if (file == nullptr) {
    ERR_clear_error();
    const absl::Status as_text = decode_text(bytes, source.name).status();
    return store_error(source.name,
                       absl::StrCat("is not PEM, PKCS#12 or JKS",
                                    as_text.ok() ? "" : ". If it is PEM: ", as_text.message()));
  }
  EVP_PKEY* key = nullptr;
  X509* leaf = nullptr;
  STACK_OF(X509)* others = nullptr;
  const bool parsed = PKCS12_parse(file.get(), source.password.c_str(), &key, &leaf, &others) == 1;
  const int reason = ERR_GET_REASON(ERR_peek_error());
  ERR_clear_error();
  Store store{Owned<EVP_PKEY>(key), {}};
  if (leaf != nullptr) store.certificates.emplace_back(leaf);
  while (sk_X509_num(others) > 0) store.certificates.emplace_back(sk_X509_shift(others));
  sk_X509_free(others);
  if (parsed) return store;
  if (reason == ERR_R_UNSUPPORTED) {
    return conversion_advice(source.name, "is encrypted with an obsolete cipher such as RC2");
  }
  return store_error(source.name,
                     absl::StrCat("cannot be opened: ", source.password_key,
                                  source.password.empty() ? " is missing" : " is wrong"));
}

// As in Java, a key store gives its first key, and a trust store the first certificate of each
// entry.
absl::StatusOr<Store> parse_jks(const std::string& bytes, const StoreSource& source) {
  absl::StatusOr<std::vector<JavaKeyEntry>> entries = read_java_key_store(bytes, source.password);
  if (absl::IsUnauthenticated(entries.status())) {
    return store_error(source.name, absl::StrCat("cannot be opened: ", source.password_key,
                                                 " is wrong, or the file is damaged"));
  }
  if (!entries.ok()) {
    return store_error(source.name,
                       absl::StrCat("is a damaged JKS file: ", entries.status().message()));
  }
  Store store;
  for (JavaKeyEntry& entry : *entries) {
    if (!source.key_password.has_value()) {
      store.certificates.push_back(std::move(entry.chain[0]));
    } else if (!entry.protected_key.empty()) {
      store = {recover_java_key(entry.protected_key, *source.key_password), std::move(entry.chain)};
      if (store.key != nullptr) return store;
      return store_error(source.name,
                         "has an encrypted key, and ssl.key.password is missing or wrong");
    }
  }
  if (source.key_password.has_value()) return store_error(source.name, "has no private key");
  return store;
}

absl::StatusOr<Store> parse_store(const std::string& bytes, const StoreSource& source) {
  if (bytes.starts_with("\xCE\xCE\xCE\xCE")) {
    return conversion_advice(source.name, "is a JCEKS key store, which Barnabas cannot read");
  }
  Store store;
  if (is_java_key_store(bytes)) {
    ASSIGN_OR_RETURN(store, parse_jks(bytes, source));
  } else if (is_pem(bytes)) {
    store.certificates = read_certificates(bytes);
  } else {
    ASSIGN_OR_RETURN(store, parse_pkcs12(bytes, source));
  }
  if (store.certificates.empty()) {
    return store_error(source.name, "has no certificate, or a damaged one");
  }
  return store;
}

const std::string& key_password_of(const KeyStore& settings) {
  return settings.key_password.empty() ? settings.password : settings.key_password;
}

absl::StatusOr<Owned<EVP_PKEY>> parse_key(const std::string& pem, const std::string& name,
                                          const KeyStore& settings) {
  if (pem.find("PRIVATE KEY-----") == std::string::npos) {
    return store_error(name,
                       "has no private key. Add the key to it, or set ssl.keystore.key.location");
  }
  Owned<EVP_PKEY> key = read_private_key(pem, key_password_of(settings));
  if (key != nullptr) return key;
  if (pem.find("ENCRYPTED") == std::string::npos) return store_error(name, "has a damaged key");
  return store_error(name, "has an encrypted key, and ssl.key.password is missing or wrong");
}

absl::Status parse_keystore(const KeyStore& settings, const StoreBytes& bytes, Credentials& into) {
  const std::string name =
      settings.certificate_chain.empty() ? settings.location : "ssl.keystore.certificate.chain";
  ASSIGN_OR_RETURN(Store store,
                   parse_store(bytes.keystore, {name, settings.password, "ssl.keystore.password",
                                                key_password_of(settings)}));
  if (!settings.key.empty() || !settings.key_location.empty()) {
    const std::string key_name = settings.key.empty() ? settings.key_location : "ssl.keystore.key";
    ASSIGN_OR_RETURN(store.key, parse_key(bytes.key, key_name, settings));
  } else if (store.key == nullptr) {
    ASSIGN_OR_RETURN(store.key, parse_key(bytes.keystore, name, settings));
  }
  const auto leaf = std::ranges::find_if(store.certificates, [&](const Owned<X509>& certificate) {
    return X509_check_private_key(certificate.get(), store.key.get()) == 1;
  });
  ERR_clear_error();
  if (leaf == store.certificates.end()) {
    return store_error(name, "has no certificate that matches the private key");
  }
  std::rotate(store.certificates.begin(), leaf, leaf + 1);
  into.key = to_pem(store.key.get());
  for (const Owned<X509>& certificate : store.certificates) into.chain += to_pem(certificate.get());
  return absl::OkStatus();
}

// Inline text wins over a file.
absl::StatusOr<std::string> read_one_store(const std::string& text, const std::string& path) {
  if (!text.empty()) return restore_pem_lines(text, "the PEM text");
  if (path.empty()) return std::string();
  ASSIGN_OR_RETURN(const std::string bytes, read_store_file(path));
  return restore_pem_lines(bytes, path);
}

// The certificates in a directory's PEM files, in the order of their names.
absl::StatusOr<std::string> read_ca_directory(const std::string& path) {
  std::set<std::filesystem::path> files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code dangling;
    if (at->is_regular_file(dangling)) files.insert(std::filesystem::canonical(*at, dangling));
  }
  if (error) return store_error(path, "cannot be listed: " + error.message());
  std::string bytes;
  for (const std::filesystem::path& file : files) {
    ASSIGN_OR_RETURN(const std::string text, read_one_store("", file));
    if (text.find("-----BEGIN CERTIFICATE-----") != std::string::npos) bytes += text + "\n";
    if (bytes.size() > kMaxStoreBytes) return store_error(path, "holds more than 4 MiB");
  }
  if (bytes.empty()) return store_error(path, "is a directory without a certificate in PEM");
  return bytes;
}

absl::Status parse_truststore(const TrustStore& trust, const std::string& bytes,
                              Credentials& into) {
  const std::string name =
      trust.certificates.empty() ? trust.location : "ssl.truststore.certificates";
  ASSIGN_OR_RETURN(const Store store,
                   parse_store(bytes, {name, trust.password, "ssl.truststore.password"}));
  for (const Owned<X509>& certificate : store.certificates) {
    into.trust += to_pem(certificate.get());
    into.anchors += to_anchor_pem(certificate.get());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> read_store_file(const std::string& path) {
  // O_NONBLOCK: a named pipe must not hang the caller.
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  ssize_t got = file < 0 ? -1 : 1;
  std::string bytes;
  char piece[8192];
  while (got > 0 && bytes.size() <= kMaxStoreBytes) {
    got = ::read(file, piece, sizeof piece);
    if (got > 0) bytes.append(piece, static_cast<size_t>(got));
  }
  const int error = errno;
  if (file >= 0) ::close(file);
  if (got < 0) {
    return absl::Status(
        error == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kInvalidArgument,
        absl::StrCat("cannot read ", path, ": ", std::strerror(error)));
  }
  if (got > 0) return store_error(path, "is larger than 4 MiB");
  return bytes;
}

absl::StatusOr<StoreBytes> read_stores(const TlsSettings& settings) {
  const KeyStore& own = settings.keystore;
  const TrustStore& trust = settings.truststore;
  StoreBytes bytes;
  ASSIGN_OR_RETURN(bytes.keystore, read_one_store(own.certificate_chain, own.location));
  ASSIGN_OR_RETURN(bytes.key, read_one_store(own.key, own.key_location));
  std::error_code missing;
  ASSIGN_OR_RETURN(bytes.truststore, trust.certificates.empty() &&
                                             std::filesystem::is_directory(trust.location, missing)
                                         ? read_ca_directory(trust.location)
                                         : read_one_store(trust.certificates, trust.location));
  ASSIGN_OR_RETURN(bytes.revocations, read_one_store("", settings.crl_location));
  return bytes;
}

absl::StatusOr<Credentials> parse_stores(const TlsSettings& settings, const StoreBytes& bytes) {
  Credentials credentials;
  if (!settings.keystore.empty()) {
    RETURN_IF_ERROR(parse_keystore(settings.keystore, bytes, credentials));
  }
  if (!settings.truststore.empty()) {
    RETURN_IF_ERROR(parse_truststore(settings.truststore, bytes.truststore, credentials));
  }
  if (settings.crl_location.empty()) return credentials;
  auto revocations = Revocations::parse(bytes.revocations, credentials.trust + credentials.chain);
  if (!revocations.ok()) {
    return store_error(settings.crl_location, std::string(revocations.status().message()));
  }
  credentials.revocations = *std::move(revocations);
  return credentials;
}

absl::StatusOr<Credentials> load_credentials(const TlsSettings& settings) {
  ASSIGN_OR_RETURN(const StoreBytes bytes, read_stores(settings));
  return parse_stores(settings, bytes);
}

}  // namespace barnabas::tls
