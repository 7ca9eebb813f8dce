#include "security/sasl/authenticator_threads.h"

#include "common/status.h"
#include "security/sasl/fetch_url.h"
#include "security/sasl/kerberos.h"

namespace barnabas::sasl {
namespace {

std::set<std::string> jwks_urls(const ServerSettings& settings) {
  std::set<std::string> urls = {settings.header.tokens.jwks_url};
  for (const auto& [name, listener] : settings.listeners) urls.insert(listener.tokens.jwks_url);
  urls.erase("");
  return urls;
}

absl::Status check_jwks(const std::string& text) {
  ASSIGN_OR_RETURN(const KeySet keys, parse_jwks(text));
  return keys.empty() ? absl::InvalidArgumentError(kNoUsableKey) : absl::OkStatus();
}

}  // namespace

absl::Status AuthenticatorThreads::start(const ServerSettings& settings, AuditLog& audit,
                                         int check_threads) {
  for (const std::string& url : jwks_urls(settings)) {
    if (!is_file_url(url)) continue;
    const absl::StatusOr<std::string> text = fetch_url(url, {});
    const absl::Status status = text.ok() ? annotate(check_jwks(*text), url) : text.status();
    RETURN_IF_ERROR(annotate(status, "sasl.oauthbearer.jwks.endpoint.url"));
  }
  for (const auto& [name, listener] : settings.listeners) {
    if (listener.kerberos.keytab.empty()) continue;
    RETURN_IF_ERROR(annotate(check_keytab(listener.kerberos), "GSSAPI on the listener " + name));
  }
  EventLoop& checks = checks_.emplace_back("logins-0").loop();
  std::vector<Executor*> more_checks;
  for (int i = 1; i < check_threads; ++i) {
    more_checks.push_back(&checks_.emplace_back("logins-" + std::to_string(i)).loop());
  }
  if (!jwks_urls(settings).empty()) fetches_.emplace("jwks");
  const auto fetch_keys = [this](const TokenSettings& tokens) {
    return fetch_url(tokens.jwks_url, {.tls = {.truststore = {.location = tokens.jwks_ca_file}},
                                       .cancelled = &stopping_});
  };
  EventLoop& fetches = fetches_.has_value() ? fetches_->loop() : checks;
  authenticator_.emplace(
      settings, Authenticator::Seams{checks, fetches, fetch_keys, audit, std::move(more_checks)});
  checks.post([this] { authenticator_->watch_keytabs(); });
  return absl::OkStatus();
}

void AuthenticatorThreads::stop() {
  stopping_ = true;
  if (fetches_.has_value()) fetches_->stop();
  for (LoopThread& thread : checks_) thread.stop();
}

}  // namespace barnabas::sasl
