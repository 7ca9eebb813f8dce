#include "client/registry/settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "client/registry/keys.h"

namespace barnabas::client {
namespace {

Problem bad_setting(std::string came_back, std::string next) {
  return {ExitCode::kUsage, "read the schema registry's settings", std::move(came_back),
          "--registry, BARNABAS_REGISTRY or a client property has a wrong value", std::move(next)};
}

Result<std::vector<web::Url>> parse_registry_urls(const std::string& list) {
  std::vector<web::Url> urls;
  for (const absl::string_view word : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    auto url = web::parse_url(std::string(absl::StripAsciiWhitespace(word)));
    if (url.ok() && url->target.find('?') != std::string::npos) {
      url = absl::InvalidArgumentError("it cannot have a query");
    }
    if (!url.ok()) {
      return bad_setting(absl::StrCat("the registry's URL is not valid: ", url.status().message()),
                         "--registry http://HOST:8081, with any login in basic.auth.user.info");
    }
    while (url->target.ends_with('/')) url->target.pop_back();
    urls.push_back(*std::move(url));
  }
  return urls;
}

}  // namespace

Result<RegistrySettings> read_registry_settings(
    const std::string& urls, const std::vector<std::pair<std::string, std::string>>& properties) {
  RegistrySettings settings;
  std::string listed;
  for (const auto& [full_key, untrimmed] : properties) {
    if (!is_registry_key(full_key)) continue;
    const std::string key =
        full_key.substr(full_key.starts_with(kRegistryKeyPrefix) ? kRegistryKeyPrefix.size() : 0);
    const std::string value(absl::StripAsciiWhitespace(untrimmed));
    if (key == "url") {
      listed = value;
    } else if (key == "basic.auth.user.info") {
      if (!value.empty() && value.find(':') == std::string::npos) {
        return bad_setting(full_key + " has no colon", full_key + "=USER:PASSWORD");
      }
      settings.authorization = value.empty() ? "" : "Basic " + absl::Base64Escape(value);
    } else if (key == "bearer.auth.token") {
      settings.authorization = value.empty() ? "" : "Bearer " + value;
    } else if (key.starts_with("ssl.")) {
      TlsSettings tls = settings.tls.value_or(TlsSettings());
      const absl::Status status = apply_tls_setting(key, value, tls);
      if (absl::IsNotFound(status)) continue;
      if (!status.ok()) {
        return bad_setting(absl::StrCat(full_key, ": ", status.message()), "correct the setting");
      }
      settings.tls = std::move(tls);
    }
  }
  TRY_ASSIGN(settings.urls, parse_registry_urls(urls.empty() ? listed : urls));
  return settings;
}

}  // namespace barnabas::client
