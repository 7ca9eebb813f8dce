// The user's settings for a schema registry: its URLs, and credentials that are meant for it.

#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/connection/problem.h"
#include "common/tls_settings.h"
#include "security/web/url.h"

namespace barnabas::client {

struct RegistrySettings {
  std::vector<web::Url> urls = {};      // empty: ask the brokers
  std::string authorization = {};       // from basic.auth.user.info or bearer.auth.token
  std::optional<TlsSettings> tls = {};  // schema.registry.ssl.*
  // The cluster's own registry gets the cluster's login even if there are credentials above.
  bool prefers_cluster_login = false;
  // `urls` and the brokers both come from a weaker source than the controllers.
  bool may_be_another_clusters = false;
};

// `urls` is a comma-separated list that replaces schema.registry.url, or empty. Of two equal keys,
// the later wins. A problem never quotes a secret or a URL.
Result<RegistrySettings> read_registry_settings(
    const std::string& urls, const std::vector<std::pair<std::string, std::string>>& properties);

}  // namespace barnabas::client
