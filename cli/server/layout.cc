#include "cli/server/layout.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <filesystem>

#include "cli/server/settings.h"
#include "client/connection/addresses.h"
#include "common/tls/config.h"
#include "common/uuid.h"

namespace barnabas::cli::server {
namespace {

constexpr size_t kMaxClusterIdBytes = 255;
constexpr uint16_t kDefaultKafkaPort = 9092;
constexpr uint16_t kDefaultControllerPort = 9640;

void read_roles(ConfigReader& reader, NodeLayout& layout) {
  const std::vector<std::string> roles = reader.list("process.roles");
  for (const std::string& role : roles) {
    layout.is_broker |= role == "broker";
    layout.is_controller |= role == "controller";
    if (role != "broker" && role != "controller") {
      reader.fail("process.roles", "must be broker, controller or broker,controller");
    }
  }
  if (!roles.empty()) return;
  layout.is_broker = !layout.static_voters.empty() || !layout.bootstrap_servers.empty();
  if (layout.is_broker) return;
  const std::string advice =
      "For a single node, write process.roles=broker,controller. For a cluster, also add "
      "CONTROLLER://:9093 to listeners, and write controller.listener.names=CONTROLLER and "
      "controller.quorum.voters=ID@HOST:9093,... with the id and host of each controller";
  if (reader.has("zookeeper.connect")) {
    reader.fail("zookeeper.connect",
                "Barnabas does not use ZooKeeper. Remove this line, and name an empty directory in "
                "log.dirs. " +
                    advice);
  } else {
    reader.fail_whole("process.roles is missing. " + advice);
  }
}

void read_node_id(ConfigReader& reader, NodeLayout& layout) {
  const char* const key = reader.has("node.id") ? "node.id" : "broker.id";
  if (!reader.has(key)) {
    return reader.fail_whole("node.id is missing: give each node its own number, as in node.id=1");
  }
  layout.id = static_cast<int32_t>(reader.number(key, 0, 0, INT32_MAX));
  layout.cluster_id = reader.text(kClusterIdKey, "");
  if (layout.cluster_id.empty()) return;
  if (const absl::Status status = check_cluster_id(layout.cluster_id); !status.ok()) {
    reader.fail(kClusterIdKey, std::string(status.message()));
  }
}

void read_quorum(ConfigReader& reader, NodeLayout& layout) {
  const auto take = [&](const char* key, auto parse, controller::VoterAddresses& into) {
    const auto voters = parse(reader.text(key, ""));
    if (!voters.ok()) return reader.fail(key, std::string(voters.status().message()));
    into = *voters;
  };
  take("controller.quorum.voters", controller::parse_voters, layout.static_voters);
  take(kInitialControllersKey, parse_initial_controllers, layout.initial_controllers);
  constexpr char kServers[] = "controller.quorum.bootstrap.servers";
  for (const std::string& address : client::split_addresses(reader.text(kServers, ""))) {
    const absl::StatusOr<Endpoint> endpoint = parse_endpoint(address);
    if (!endpoint.ok()) return reader.fail(kServers, std::string(endpoint.status().message()));
    layout.bootstrap_servers.push_back(*endpoint);
  }
}

std::string without_final_slashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

void read_directories(ConfigReader& reader, NodeLayout& layout) {
  const char* const key = reader.has("log.dirs") ? "log.dirs" : "log.dir";
  std::vector<std::string> directories = reader.list(key);
  if (directories.empty()) return reader.fail(key, "name the directory for the data");
  const std::string metadata = without_final_slashes(reader.text("metadata.log.dir", ""));
  for (std::string& directory : directories) directory = without_final_slashes(directory);
  if (layout.is_broker) layout.broker_directories = directories;
  if (!layout.is_controller) return;
  // The metadata stays where it is if log.dirs is reordered, or the node gives up its broker role.
  const auto has_metadata = [](const std::string& directory) {
    std::error_code error;
    return std::filesystem::exists(directory + kMetadataSubdirectory, error);
  };
  std::string& chosen = layout.controller_directory;
  const auto used = std::ranges::find_if(directories, has_metadata);
  const auto second =
      used == directories.end() ? used : std::find_if(used + 1, directories.end(), has_metadata);
  if (metadata.empty() && second != directories.end()) {
    reader.fail(key, absl::StrCat("both ", *used, " and ", *second,
                                  " contain __cluster_metadata. Move the outdated one away, or "
                                  "name the right directory in metadata.log.dir"));
  }
  chosen = used == directories.end() ? directories[0] : *used;
  if (!metadata.empty()) chosen = metadata;
  if (has_metadata(chosen) || std::ranges::count(layout.broker_directories, chosen) > 0) {
    chosen += kMetadataSubdirectory;
  }
}

std::vector<Listener> parse_listeners(ConfigReader& reader, const char* key) {
  std::vector<Listener> out;
  if (reader.text(key, "") == "auto") return out;
  for (const std::string& text : reader.list(key)) {
    const size_t scheme = text.find("://");
    const absl::StatusOr<Endpoint> endpoint =
        parse_endpoint(scheme == std::string::npos ? "" : text.substr(scheme + 3));
    if (scheme == 0 || !endpoint.ok()) {
      reader.fail(key, absl::StrCat("\"", text, "\" is not of the form NAME://host:port"));
      continue;
    }
    out.push_back({absl::AsciiStrToUpper(text.substr(0, scheme)), *endpoint});
  }
  return out;
}

// Moves the controller's entries out of both lists.
void take_controller_listener(ConfigReader& reader, NodeLayout& layout,
                              std::vector<Listener>& listeners, std::vector<Listener>& advertised) {
  std::vector<std::string> names = reader.list("controller.listener.names");
  for (std::string& name : names) absl::AsciiStrToUpper(&name);
  if (names.empty()) {
    names = {layout.is_broker || listeners.empty() ? "CONTROLLER" : listeners[0].name};
  }
  // The controller never sees the keys of a listener that is not secured.
  tls::check_controller_has_protocol(reader, names[0]);
  const auto bound = std::ranges::find(listeners, names[0], &Listener::name);
  const auto told = std::ranges::find(advertised, names[0], &Listener::name);
  const auto voter = layout.static_voters.find(ControllerId{layout.id});
  layout.controller_listener = {names[0], {"127.0.0.1", kDefaultControllerPort}};
  if (bound != listeners.end()) {
    layout.controller_listener = *bound;
  } else if (voter != layout.static_voters.end()) {
    layout.controller_listener.endpoint = voter->second;
  } else if (told != advertised.end()) {
    layout.controller_listener.endpoint = {"", told->endpoint.port};
  }
  if (told != advertised.end() && !told->endpoint.host.empty()) {
    layout.controller_advertised = told->endpoint;
  }
  const auto is_controllers = [&](const Listener& listener) {
    return std::ranges::count(names, listener.name) != 0;
  };
  if (std::erase_if(listeners, is_controllers) > 1 || (!layout.is_broker && !listeners.empty())) {
    reader.warn("listeners",
                absl::StrCat("a controller has one listener, so it opens only ", names[0]));
  }
  std::erase_if(advertised, is_controllers);
}

void read_addresses(ConfigReader& reader, NodeLayout& layout) {
  std::vector<Listener> listeners = parse_listeners(reader, "listeners");
  std::vector<Listener> advertised = parse_listeners(reader, "advertised.listeners");
  if (layout.is_controller) take_controller_listener(reader, layout, listeners, advertised);
  if (!layout.is_broker) return;
  // The images bind the advertised ports if there are no listeners.
  if (listeners.empty()) {
    for (const Listener& told : advertised)
      listeners.push_back({told.name, {"", told.endpoint.port}});
  }
  if (listeners.empty()) {
    const bool open = reader.boolean("allow.insecure.listener", false);
    listeners = {{"PLAINTEXT", {open ? "" : "127.0.0.1", kDefaultKafkaPort}}};
    layout.has_default_listener = true;
  }
  // Kafka lets a listener be missing from advertised.listeners; the broker needs them all.
  for (Listener listener : listeners) {
    if (advertised.empty() || std::ranges::count(advertised, listener.name, &Listener::name) != 0) {
      continue;
    }
    listener.endpoint.host.clear();
    advertised.push_back(std::move(listener));
  }
  layout.broker_listeners = std::move(listeners);
  layout.broker_advertised = std::move(advertised);
}

}  // namespace

std::string format_listeners(const std::vector<Listener>& listeners) {
  return absl::StrJoin(listeners, ",", [](std::string* out, const Listener& listener) {
    absl::StrAppend(out, listener.name, "://", to_string(listener.endpoint));
  });
}

std::string NodeLayout::roles() const {
  if (is_broker && is_controller) return "broker,controller";
  return is_broker ? "broker" : "controller";
}

NodeLayout read_layout(ConfigReader& reader) {
  NodeLayout layout;
  read_quorum(reader, layout);
  read_roles(reader, layout);
  read_node_id(reader, layout);
  read_directories(reader, layout);
  read_addresses(reader, layout);
  return layout;
}

absl::Status check_cluster_id(const std::string& id) {
  const bool plain = std::ranges::all_of(id, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("-_.+/=").find(c) != std::string_view::npos;
  });
  if (plain && !id.empty() && id.size() <= kMaxClusterIdBytes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("a cluster id has 1 to ", kMaxClusterIdBytes,
                   " letters, digits or -_.+/=; kafka-storage.sh random-uuid prints one"));
}

absl::StatusOr<controller::VoterAddresses> parse_initial_controllers(const std::string& text) {
  std::vector<std::string> voters = absl::StrSplit(text, ',', absl::SkipWhitespace());
  for (std::string& voter : voters) {
    absl::StripAsciiWhitespace(&voter);
    const size_t colon = voter.rfind(':');
    if (colon != std::string::npos && Uuid::parse(voter.substr(colon + 1)).ok())
      voter.resize(colon);
  }
  return controller::parse_voters(absl::StrJoin(voters, ","));
}

}  // namespace barnabas::cli::server
