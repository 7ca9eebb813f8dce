#include "security/sasl/kerberos.h"

#include <absl/strings/str_cat.h>
#include <sys/mman.h>

#include <memory>

#include "common/status.h"
#include "security/sasl/gss_library.h"
#include "security/sasl/kerberos_rules.h"

namespace barnabas::sasl {
namespace {

// The set of security layers, and the largest message under one: "none" and 0.
constexpr std::string_view kNoSecurityLayer("\1\0\0\0", 4);

std::string keytab_name(const KerberosSettings& settings) {
  return settings.keytab.starts_with("FILE:") ? settings.keytab : "FILE:" + settings.keytab;
}

// It is in memory, as Kafka's is. MIT's default is in /var/tmp, which may be read-only.
absl::StatusOr<std::string> replay_cache() {
  static const int file = memfd_create("kerberos-replays", MFD_CLOEXEC);
  if (file < 0) return absl::UnavailableError("cannot create Kerberos' replay cache");
  return absl::StrCat("file2:/proc/self/fd/", file);
}

// The realm in which the rule DEFAULT applies. Without a krb5.conf it is the listener's.
std::string home_realm(const KerberosSettings& listener) {
  std::string realm = (*GssLibrary::load())->default_realm();
  const size_t at = listener.principal.rfind('@');
  return !realm.empty() || at == std::string::npos ? realm : listener.principal.substr(at + 1);
}

absl::StatusOr<GssLibrary::Credential> listener_credential(const KerberosSettings& listener) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  ASSIGN_OR_RETURN(const std::string replays, replay_cache());
  auto credential = gss->acquire(listener.principal, GSS_C_ACCEPT,
                                 {{"keytab", keytab_name(listener)}, {"rcache", replays}});
  if (!credential.ok()) return annotate(credential.status(), "the keytab " + listener.keytab);
  return credential;
}

// A client with a keytab keeps its tickets in memory, and leaves the user's ticket cache alone.
GssLibrary::Stores client_stores(const KerberosSettings& client) {
  if (!client.keytab.empty()) {
    return {{"ccache", "MEMORY:barnabas-" + client.principal},
            {"client_keytab", keytab_name(client)}};
  }
  if (client.ticket_cache.empty()) return {};
  return {{"ccache", client.ticket_cache}};
}

absl::StatusOr<GssLibrary::Credential> client_credential(const KerberosSettings& client) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  auto credential = gss->acquire(client.principal, GSS_C_INITIATE, client_stores(client));
  if (credential.ok() || client.keytab.empty()) return credential;
  return annotate(credential.status(), "the keytab " + client.keytab);
}

class KerberosAcceptor {
 public:
  explicit KerberosAcceptor(const KerberosSettings& listener) : listener_(listener) {}

  Verdict take(std::string_view message) {
    if (!context_.has_value()) {
      absl::StatusOr<GssLibrary::Credential> own = listener_credential(listener_);
      if (!own.ok()) {
        return {.kind = Verdict::Kind::kUnavailable, .reason = std::string(own.status().message())};
      }
      credential_ = *std::move(own);
      context_.emplace(**GssLibrary::load());
    }
    absl::StatusOr<Verdict> verdict = has_offered_ ? finish(message) : advance(message);
    if (verdict.ok()) return *std::move(verdict);
    return {.kind = Verdict::Kind::kRejected,
            .user = context_->client(),
            .reason = std::string(verdict.status().message())};
  }

 private:
  absl::StatusOr<Verdict> advance(std::string_view message) {
    std::string reply;
    if (!context_->is_established()) {
      if (message.empty()) return absl::InvalidArgumentError("the message has no ticket");
      ASSIGN_OR_RETURN(reply, context_->accept(credential_, message));
    }
    // The client confirms the last token, if there is one, before the server makes its offer.
    if (context_->is_established() && reply.empty()) {
      ASSIGN_OR_RETURN(reply, context_->wrap(kNoSecurityLayer));
      has_offered_ = true;
    }
    return Verdict{.kind = Verdict::Kind::kContinue, .reply = std::move(reply)};
  }

  // Like Kafka, this ignores the authorization id: a client acts only as itself.
  absl::StatusOr<Verdict> finish(std::string_view message) const {
    ASSIGN_OR_RETURN(const std::string choice, context_->unwrap(message));
    if (choice.size() < kNoSecurityLayer.size() || choice[0] != kNoSecurityLayer[0]) {
      return absl::InvalidArgumentError("the client asks for a SASL security layer");
    }
    ASSIGN_OR_RETURN(const KerberosRules rules, KerberosRules::parse(listener_.name_rules));
    ASSIGN_OR_RETURN(std::string user, rules.apply(context_->client(), home_realm(listener_)));
    return Verdict{.kind = Verdict::Kind::kAccepted, .user = std::move(user)};
  }

  const KerberosSettings listener_;
  GssLibrary::Credential credential_;
  std::optional<GssLibrary::Context> context_;
  bool has_offered_ = false;
};

class KerberosInitiator {
 public:
  KerberosInitiator(const GssLibrary& gss, GssLibrary::Credential own, GssLibrary::Name server)
      : credential_(std::move(own)), server_(std::move(server)), context_(gss) {}

  absl::StatusOr<std::optional<std::string>> take(std::string_view reply) {
    std::optional<std::string> message;
    if (has_chosen_) return message;
    if (!context_.is_established()) {
      ASSIGN_OR_RETURN(message, context_.initiate(credential_, server_, reply));
      return message;
    }
    ASSIGN_OR_RETURN(const std::string offer, context_.unwrap(reply));
    if (offer.size() != kNoSecurityLayer.size() || offer[0] % 2 == 0) {
      return absl::UnauthenticatedError("the server requires a SASL security layer");
    }
    has_chosen_ = true;
    ASSIGN_OR_RETURN(message, context_.wrap(kNoSecurityLayer));
    return message;
  }

 private:
  const GssLibrary::Credential credential_;
  const GssLibrary::Name server_;
  GssLibrary::Context context_;
  bool has_chosen_ = false;
};

}  // namespace

absl::Status check_keytab(const KerberosSettings& listener) {
  RETURN_IF_ERROR(listener_credential(listener).status());
  // A RULE works without a default realm. A refused login names the missing one.
  if (listener.name_rules.find("RULE:") != std::string::npos || !home_realm(listener).empty()) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "the rule DEFAULT needs default_realm in krb5.conf, or a principal with its realm");
}

SlowExchange accept_kerberos(const KerberosSettings& listener) {
  return std::bind_front(&KerberosAcceptor::take, std::make_shared<KerberosAcceptor>(listener));
}

absl::StatusOr<KerberosClient> initiate_kerberos(const KerberosSettings& client,
                                                 const std::string& host) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  ASSIGN_OR_RETURN(GssLibrary::Credential own, client_credential(client));
  ASSIGN_OR_RETURN(GssLibrary::Name server, gss->service_name(client.service + "@" + host));
  return KerberosClient(std::bind_front(
      &KerberosInitiator::take,
      std::make_shared<KerberosInitiator>(*gss, std::move(own), std::move(server))));
}

absl::StatusOr<std::vector<std::pair<std::string, std::string>>> kerberos_environment(
    const KerberosSettings& client) {
  RETURN_IF_ERROR(client_credential(client).status());
  std::vector<std::pair<std::string, std::string>> variables;
  for (const auto& [key, place] : client_stores(client)) {
    variables.emplace_back(std::string_view(key) == "ccache" ? "KRB5CCNAME" : "KRB5_CLIENT_KTNAME",
                           place);
  }
  return variables;
}

}  // namespace barnabas::sasl
