// The configs that DescribeConfigs returns for a topic, a group, a broker or the cluster: each key
// with its effective value, its source, and the values that it overrides (synonyms).
//
//   a topic's key    set on the topic > its broker-level key
//   a group's key    set on the group > its broker-level key
//   a broker's key   changed for this broker > changed for all > files > built in
//   a file's key     this broker's file > built in                               (read only)
//   advertised.listeners   changed for this broker > this broker's file > built in
//   a runtime key    changed for this broker > changed for all > this broker's file > built in
//
// metadata/default_layers.h says how the files of several nodes combine.
//
// Names are borrowed from static tables, the options and the image.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/api/config_resources.h"
#include "broker/api/services.h"
#include "broker/config/kafka_keys.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::api {

struct ConfigSynonym {
  std::string_view name;
  std::string value;
  ConfigSource source;
};

struct ConfigView {
  explicit ConfigView(const ConfigKey& of)
      : key(&of),
        name(of.name),
        type(broker::KafkaType{static_cast<int8_t>(metadata::kafka_type(of.type))}) {}
  ConfigView(std::string_view foreign_name, broker::KafkaType foreign_type)
      : name(foreign_name), type(foreign_type), read_only(true) {}

  // The value of an unknown key may be a secret.
  bool is_sensitive() const {
    return type == broker::KafkaType::kPassword || type == broker::KafkaType::kUnknown;
  }

  const ConfigKey* key = nullptr;  // null only for a broker key that our tables lack
  std::string_view name;
  broker::KafkaType type;
  std::optional<std::string> value;  // nullopt: not set, and there is no default
  ConfigSource source = ConfigSource::kDefault;
  bool read_only = false;
  std::vector<ConfigSynonym> synonyms;  // the first is the effective one
};

std::vector<ConfigView> topic_configs(const metadata::Image& image, std::string_view topic,
                                      const Options& options);
std::vector<ConfigView> group_configs(const metadata::Image& image, std::string_view group,
                                      const Options& options);
std::vector<ConfigView> broker_configs(const metadata::Image& image, const Options& options);
std::vector<ConfigView> client_metrics_configs(const metadata::Image& image, std::string_view name);
std::vector<ConfigView> logger_configs(const LogLevels& levels);
// Only the cluster-wide defaults that were set at run time.
std::vector<ConfigView> cluster_configs(const metadata::Image& image);

}  // namespace barnabas::api
