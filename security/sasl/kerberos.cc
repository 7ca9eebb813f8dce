#include "security/sasl/kerberos.h"

#include <memory>

#include "common/status.h"
#include "security/sasl/gss_library.h"
#include "security/sasl/kerberos_rules.h"

namespace barnabas::sasl {
namespace {

// The set of security layers, and the largest message under one: "none" and 0.
constexpr std::string_view kNoSecurityLayer("\1\0\0\0", 4);

absl::StatusOr<GssLibrary::Credential> listener_credential(const KerberosSettings& listener) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  auto credential =
      gss->acquire(listener.principal, GSS_C_ACCEPT, {{"keytab", "FILE:" + listener.keytab}});
  if (!credential.ok()) return annotate(credential.status(), "the keytab " + listener.keytab);
  return credential;
}

// A client with a keytab keeps its tickets in memory, and leaves the user's ticket cache alone.
GssLibrary::Stores client_stores(const KerberosSettings& client) {
  if (!client.keytab.empty()) {
    return {{"ccache", "MEMORY:barnabas-" + client.principal},
            {"client_keytab", "FILE:" + client.keytab}};
  }
  if (client.ticket_cache.empty()) return {};
  return {{"ccache", client.ticket_cache}};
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
    ASSIGN_OR_RETURN(std::string user,
                     rules.apply(context_->client(), (*GssLibrary::load())->default_realm()));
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
  return listener_credential(listener).status();
}

SlowExchange accept_kerberos(const KerberosSettings& listener) {
  return std::bind_front(&KerberosAcceptor::take, std::make_shared<KerberosAcceptor>(listener));
}

absl::StatusOr<KerberosClient> initiate_kerberos(const KerberosSettings& client,
                                                 const std::string& host) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  ASSIGN_OR_RETURN(GssLibrary::Credential own,
                   gss->acquire(client.principal, GSS_C_INITIATE, client_stores(client)));
  ASSIGN_OR_RETURN(GssLibrary::Name server, gss->service_name(client.service + "@" + host));
  return KerberosClient(std::bind_front(
      &KerberosInitiator::take,
      std::make_shared<KerberosInitiator>(*gss, std::move(own), std::move(server))));
}

absl::StatusOr<std::vector<std::pair<std::string, std::string>>> kerberos_environment(
    const KerberosSettings& client) {
  ASSIGN_OR_RETURN(const GssLibrary* const gss, GssLibrary::load());
  const GssLibrary::Stores stores = client_stores(client);
  RETURN_IF_ERROR(gss->acquire(client.principal, GSS_C_INITIATE, stores).status());
  std::vector<std::pair<std::string, std::string>> variables;
  for (const auto& [key, place] : stores) {
    variables.emplace_back(std::string_view(key) == "ccache" ? "KRB5CCNAME" : "KRB5_CLIENT_KTNAME",
                           place);
  }
  return variables;
}

}  // namespace barnabas::sasl
