// The environment variables of the Apache, Confluent and Bitnami container images.

#pragma once

#include <map>
#include <string>

#include "cli/server/settings.h"

namespace barnabas::cli::server {

class ImageVariables {
 public:
  explicit ImageVariables(const Sources& sources);

  // KAFKA_KEY, and then Bitnami's KAFKA_CFG_KEY. Both replace lines of the file.
  void add_settings(NodeSettings& settings) const;
  // The variables that are not named after a setting. They never replace a setting.
  void add_defaults(NodeSettings& settings) const;

 private:
  std::string get(const std::string& name) const;            // empty if it is not set
  std::string java_property(const std::string& name) const;  // from KAFKA_OPTS
  void add_default(NodeSettings& settings, const std::string& key, const std::string& name) const;
  void add_secret_files(NodeSettings& settings) const;
  void add_bitnami_tls(NodeSettings& settings) const;
  void add_bitnami_logins(NodeSettings& settings) const;
  void add_bitnami_users(NodeSettings& settings) const;
  void add_jaas_file(NodeSettings& settings) const;

  const Sources& sources_;
  std::map<std::string, std::string> variables_;
};

}  // namespace barnabas::cli::server
