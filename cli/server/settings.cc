#include "cli/server/settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <span>

#include "broker/config/registry_settings.h"
#include "cli/server/image_variables.h"
#include "common/config/listener_keys.h"
#include "common/config/providers.h"

namespace barnabas::cli::server {
namespace {

bool path_exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// Where users of the Apache and Bitnami images mount a file.
std::string mounted_file(const std::string& root) {
  for (const char* directory : {"/mnt/shared/config", "/bitnami/kafka/config"}) {
    std::string path = absl::StrCat(root, directory, "/server.properties");
    if (path_exists(path)) return path;
  }
  return "";
}

std::set<std::string> mount_points(const std::string& root) {
  std::set<std::string> points;
  std::ifstream mounts(root + "/proc/self/mounts");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    if (fields.size() > 1) points.insert(fields[1]);
  }
  return points;
}

struct ImageVolume {
  const char* top;  // a volume is mounted here, at `data`, or between them
  const char* data;
};
constexpr ImageVolume kOwnVolume{"/var/lib/barnabas", "/var/lib/barnabas/data"};
// Ours is last: the image declares it, so it is a mount point even if the user has named another.
constexpr ImageVolume kImageVolumes[] = {
    {"/bitnami", "/bitnami/kafka/data"}, {"/var/lib/kafka", "/var/lib/kafka/data"}, kOwnVolume};

bool holds_data(const std::string& directory) {
  return std::ranges::any_of(
      std::array{"/meta.properties", "/meta.properties.copy", "/__cluster_metadata"},
      [&](const char* name) { return path_exists(directory + name); });
}

// The image has the directories of Bitnami, Confluent and Apache, so that their volumes are
// writable. A volume of theirs must get the data, even if writing there fails.
std::string default_directory(const NodeSettings& settings, const std::string& root) {
  for (const ImageVolume& volume : kImageVolumes) {
    if (holds_data(root + volume.data)) return root + volume.data;
  }
  std::string local =
      "barnabas-data/node-" + settings.text(settings.has("node.id") ? "node.id" : "broker.id");
  if (holds_data(local)) return local;
  const std::set<std::string> mounted = mount_points(root);
  for (const ImageVolume& volume : std::span(kImageVolumes).first(2)) {
    for (std::filesystem::path at = volume.data; at.native().starts_with(volume.top);
         at = at.parent_path()) {
      if (mounted.contains(at) && path_exists(root + at.native())) return root + volume.data;
    }
  }
  if (access((root + kOwnVolume.top).c_str(), W_OK) == 0) return root + kOwnVolume.data;
  if (path_exists(root + "/bitnami/kafka")) return root + "/bitnami/kafka/data";
  if (path_exists(root + "/var/lib/kafka/data")) return root + "/var/lib/kafka/data";
  return local;
}

void default_to_single_node(NodeSettings& settings) {
  for (const char* key : {"process.roles", "controller.quorum.voters",
                          "controller.quorum.bootstrap.servers", "zookeeper.connect"}) {
    if (settings.has(key)) return;
  }
  settings.set_default("process.roles", "broker,controller");
  if (!settings.has("broker.id")) settings.set_default("node.id", "1");
  for (const char* key :
       {"offsets.topic.replication.factor", "transaction.state.log.replication.factor",
        "transaction.state.log.min.isr", "share.coordinator.state.topic.replication.factor",
        "share.coordinator.state.topic.min.isr"}) {
    settings.set_default(key, "1");
  }
}

// GSSAPI is Kafka's default mechanism, so its files for Kerberos often do not name it.
void default_to_kerberos(NodeSettings& settings) {
  bool has_kerberos_key = false;
  for (const auto& [key, entry] : settings.properties.entries()) {
    if (key.ends_with("sasl.enabled.mechanisms")) return;
    has_kerberos_key |= is_kerberos_key(key);
  }
  if (has_kerberos_key && any_listener_uses(settings.properties, "SASL")) {
    settings.set_default("sasl.enabled.mechanisms", "GSSAPI");
  }
}

}  // namespace

std::string NodeSettings::text(const std::string& key) const {
  const Properties::Entry* const entry = properties.find(key);
  return entry == nullptr ? "" : std::string(absl::StripAsciiWhitespace(entry->value));
}

void NodeSettings::set_default(const std::string& key, const std::string& value,
                               const std::string& origin) {
  if (has(key)) return;
  properties.put(key,
                 {value, 0, absl::StrCat(key, "=", is_secret(key) ? "[hidden]" : value), origin});
}

void rewrite(Properties& properties, const std::string& key, const std::string& value) {
  const Properties::Entry* const written = properties.find(key);
  Properties::Entry entry =
      written != nullptr ? *written : Properties::Entry{"", 0, key + "=" + value, "default"};
  entry.value = value;
  properties.put(key, std::move(entry));
}

bool any_listener_uses(const Properties& properties, const char* word) {
  const ConfigReader reader(properties);
  const auto uses = [&](const std::string& listener) {
    const std::string protocol =
        listener_protocol(reader.text(kProtocolMapKey, ""), listener.substr(0, listener.find(':')));
    return absl::StrContains(absl::AsciiStrToUpper(protocol), word);
  };
  for (const char* key : {"listeners", "advertised.listeners", "controller.listener.names"}) {
    if (std::ranges::any_of(reader.list(key), uses)) return true;
  }
  if (absl::StrContains(absl::AsciiStrToUpper(reader.text(broker::kRegistryProtocolKey, "")),
                        word)) {
    return true;
  }
  return reader.list("controller.listener.names").empty() && uses("CONTROLLER");
}

bool is_kerberos_key(const std::string& key) {
  return absl::StrContains(key, "sasl.kerberos.") || absl::StrContains(key, "gssapi.sasl.");
}

NodeSettings read_node_settings(const Sources& sources) {
  NodeSettings settings{.properties = Properties("the environment")};
  const std::string file = sources.file.empty() ? mounted_file(sources.root) : sources.file;
  if (!file.empty()) {
    const std::string text = read_whole_file(file, settings.findings);
    if (!settings.findings.empty()) return settings;
    settings.properties = Properties::parse_all(text, file, settings.findings);
  }
  // Scripts for Confluent's image format with this file, and then start the node without it.
  const bool runs_as_image =
      sources.file.empty() || (sources.file == sources.root + "/etc/kafka/kafka.properties" &&
                               settings.properties.entries().empty());
  const ImageVariables variables(sources);
  variables.add_settings(settings);
  for (const auto& [key, value] : sources.overrides) settings.properties.set(key, value);
  resolve_providers(settings.properties, settings.findings);
  variables.add_defaults(settings);
  default_to_kerberos(settings);
  if (sources.file.empty()) default_to_single_node(settings);
  if (!settings.has("log.dir")) {
    settings.set_default(
        "log.dirs", runs_as_image ? default_directory(settings, sources.root) : "/tmp/kafka-logs");
  }
  return settings;
}

}  // namespace barnabas::cli::server
