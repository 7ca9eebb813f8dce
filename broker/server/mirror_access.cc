#include "broker/server/mirror_access.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <filesystem>

#include "common/config/providers.h"
#include "common/net/tcp.h"
#include "common/status.h"
#include "common/tls/context.h"
#include "security/sasl/client_config.h"
#include "security/sasl/client_security.h"

namespace barnabas::broker {
namespace {

// Above the largest batch that Kafka's default request limit lets in, with a full response.
constexpr size_t kMaxSourceResponseBytes = size_t{128} << 20;

// As in Kafka's clients, "NAME://HOST:PORT/" stands for HOST:PORT.
std::vector<Endpoint> listed_endpoints(const std::string& list) {
  std::vector<std::string> addresses = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (std::string& address : addresses) {
    absl::StripAsciiWhitespace(&address);
    if (const size_t at = address.find("://"); at != std::string::npos) address.erase(0, at + 3);
    if (address.ends_with('/')) address.pop_back();
  }
  return metadata::parse_bootstrap(absl::StrJoin(addresses, ",")).value_or(std::vector<Endpoint>());
}

// The mirror's address must not send these credentials anywhere else.
absl::Status check_destination(const Properties& file, const metadata::MirrorLink& link) {
  for (const char* key : {"node.id", "broker.id", "process.roles", "log.dirs", "log.dir"}) {
    if (file.find(key) != nullptr) return absl::PermissionDeniedError("it is a node's own file");
  }
  const Properties::Entry* pinned = file.find("bootstrap.servers");
  if (pinned == nullptr) return absl::OkStatus();
  const std::vector<Endpoint> allowed = listed_endpoints(pinned->value);
  if (std::ranges::all_of(link.endpoints, [&](const Endpoint& at) {
        return std::ranges::count(allowed, at) > 0;
      })) {
    return absl::OkStatus();
  }
  return absl::PermissionDeniedError("its bootstrap.servers does not list the mirror's source");
}

absl::StatusOr<sasl::ClientSecurity> read_source_security(const metadata::MirrorLink& link) {
  sasl::ClientSecurity security;
  if (link.source_config.empty()) return security;
  std::error_code error;
  if (!std::filesystem::is_regular_file(link.source_config, error)) {
    return absl::NotFoundError("this broker has no such file; every broker needs it");
  }
  const absl::StatusOr<Properties> file = load_client_settings(link.source_config);
  if (!file.ok()) {
    return absl::InvalidArgumentError(
        "this broker may not read it, or it is not a valid properties file");
  }
  RETURN_IF_ERROR(check_destination(*file, link));
  std::vector<std::pair<std::string, std::string>> properties;
  for (const auto& [key, entry] : file->entries()) properties.emplace_back(key, entry.value);
  RETURN_IF_ERROR(sasl::take_client_security(properties, security));
  if (security.sasl.mechanism == sasl::Mechanism::kGssapi || security.sasl.is_delegation_token) {
    return absl::InvalidArgumentError("a mirror cannot log in with Kerberos or a delegation token");
  }
  return security;
}

absl::StatusOr<mirror::Access> open_access(const metadata::MirrorLink& link, Executor& blocking) {
  ASSIGN_OR_RETURN(const sasl::ClientSecurity security, read_source_security(link));
  TcpOptions tcp;
  tcp.max_response_bytes = kMaxSourceResponseBytes;
  tcp.connect_timeout = std::chrono::seconds(5);
  if (uses_tls(security.protocol)) {
    ASSIGN_OR_RETURN(tcp.dial_tls, tls::Context::create(security.tls));
  }
  mirror::Access access{{new TcpTransport(std::move(tcp)), [&blocking](Transport* unused) {
                           blocking.post([last = std::unique_ptr<Transport>(unused)] {});
                         }}};
  if (!uses_sasl(security.protocol)) return access;
  ASSIGN_OR_RETURN(std::string secret, sasl::client_secret(security.sasl));
  access.login = {*security.sasl.mechanism, security.sasl.username, std::move(secret)};
  access.extensions = security.sasl.token.extensions;
  return access;
}

}  // namespace

absl::StatusOr<mirror::Access> open_mirror_access(const metadata::MirrorLink& link,
                                                  Executor& blocking) {
  absl::StatusOr<mirror::Access> access = open_access(link, blocking);
  if (!access.ok()) return annotate(access.status(), link.source_config);
  return access;
}

}  // namespace barnabas::broker
