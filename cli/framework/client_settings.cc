#include "cli/framework/client_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/framework/profiles.h"
#include "client/broker_relay.h"
#include "client/connection/addresses.h"
#include "client/connection/security_settings.h"
#include "client/registry/keys.h"

namespace barnabas::cli {
namespace {

// Where an address comes from, the weakest source first. Addresses from one source belong to one
// cluster. An address from a weaker source may belong to another.
enum class Rank { kAbsent, kOtherFile, kVariable, kNamedFile, kFlag };

struct RankedAddresses {
  std::string list;  // HOST:PORT,...
  Rank rank = Rank::kAbsent;
};

struct AddressNames {
  const char* property;
  const char* variable;
};
constexpr AddressNames kControllerNames{"bootstrap.controllers", "BARNABAS_CONTROLLERS"};
constexpr AddressNames kBrokerNames{"bootstrap.servers", "BARNABAS_BROKERS"};

// The sources of addresses other than flags.
struct AddressSources {
  const ChosenProperties& file;
  const Environment& environment;

  Rank file_rank() const { return file.by_flag ? Rank::kNamedFile : Rank::kOtherFile; }

  // The list that the source of this rank has; empty if it has none.
  std::string at(Rank rank, const AddressNames& names) const {
    if (rank == Rank::kVariable) return environment(names.variable).value_or("");
    const auto found =
        std::ranges::find(file.properties, names.property, &ClientProperties::value_type::first);
    return rank == file_rank() && found != file.properties.end() ? found->second : "";
  }

  RankedAddresses strongest(const std::string& flag, const AddressNames& names) const {
    if (!flag.empty()) return {flag, Rank::kFlag};
    for (const Rank rank : {Rank::kNamedFile, Rank::kVariable, Rank::kOtherFile}) {
      if (std::string list = at(rank, names); !list.empty()) return {std::move(list), rank};
    }
    return {};
  }
};

// librdkafka prefers these properties to any other address, so they count as --bootstrap.
std::string bootstrap_flag(const ClientFlags& flags, const CommandLine& line) {
  if (!flags.bootstrap.empty() || !line.command->takes_properties) return flags.bootstrap;
  for (const auto& [key, value] : line.common.properties) {
    if (!value.empty() && (key == "bootstrap.servers" || key == "metadata.broker.list")) {
      return value;
    }
  }
  return "";
}

bool lists_all(std::string_view list, std::string_view addresses) {
  const std::vector<std::string> listed = client::split_addresses(list);
  return std::ranges::all_of(client::split_addresses(addresses), [&](const std::string& address) {
    return std::ranges::contains(listed, address);
  });
}

// The stronger of the two lists decides which cluster the command stays in.
void choose_cluster(const AddressSources& sources, const RankedAddresses& controllers,
                    const RankedAddresses& brokers, CommonOptions& common) {
  ConnectionSettings& connection = common.connection;
  connection.controllers_are_guessed =
      controllers.rank == Rank::kAbsent || controllers.rank < brokers.rank;
  if (brokers.rank != Rank::kAbsent && controllers.rank > brokers.rank) {
    connection.controllers_name_the_cluster = true;
    connection.brokers_need_no_controller =
        lists_all(sources.at(brokers.rank, kControllerNames), controllers.list);
  }
  constexpr std::string_view kProfile = "profile ";
  if (std::max(controllers.rank, brokers.rank) == sources.file_rank() &&
      common.origin.starts_with(kProfile)) {
    common.profile_of_cluster = common.origin.substr(kProfile.size());
  }
}

bool has_registry_url(const ClientProperties& properties) {
  return std::ranges::any_of(properties, [](const auto& property) {
    return property.first == "schema.registry.url" && !property.second.empty();
  });
}

void choose_registry(const AddressSources& sources, Rank controllers, Rank brokers,
                     CommonOptions& common) {
  Rank registry = Rank::kAbsent;
  if (has_registry_url(sources.file.properties)) registry = sources.file_rank();
  if (has_registry_url(common.properties)) registry = Rank::kFlag;
  // BARNABAS_REGISTRY comes before the property, unless the environment describes one cluster and
  // the property belongs to addresses that outrank it.
  const Rank cluster = brokers > Rank::kVariable ? brokers : controllers;
  const bool property_wins = sources.environment(kBrokerNames.variable).has_value() &&
                             cluster > Rank::kVariable && registry >= cluster;
  if (!property_wins)
    common.registry_variable = sources.environment("BARNABAS_REGISTRY").value_or("");
  if (!common.registry_variable.empty()) registry = Rank::kVariable;
  if (common.connection.controllers_name_the_cluster && registry != Rank::kAbsent &&
      controllers > registry) {
    common.brokers_of_registry = common.connection.bootstrap;
  }
}

// The file's properties, then the address flags, then -X. A later one overrides an earlier one.
void merge_properties(const ChosenProperties& file, const RankedAddresses& controllers,
                      const RankedAddresses& brokers, CommonOptions& common) {
  ClientProperties& all = common.given_properties = file.properties;
  if (controllers.rank == Rank::kFlag)
    all.emplace_back(kControllerNames.property, controllers.list);
  if (brokers.rank == Rank::kFlag) all.emplace_back(kBrokerNames.property, brokers.list);
  all.insert(all.end(), common.properties.begin(), common.properties.end());
  for (const auto& [key, value] : all) {
    if (key == "client.id") common.connection.client_id = value;
  }
}

Problem settings_problem(const absl::Status& status) {
  return {ExitCode::kUsage, "read the client settings", std::string(status.message()),
          "--command-config, BARNABAS_CONFIG, a profile or -X has a wrong path or value",
          "correct it; barnabas profile list shows the profiles"};
}

// Sets TLS and the login. Of the -X properties, only those for librdkafka remain.
Result<void> apply_security(CommonOptions& common) {
  ClientProperties others = common.given_properties;
  const absl::Status status = client::take_security_settings(others, common.connection);
  if (!status.ok()) return settings_problem(status);
  std::erase_if(common.properties, [&](const auto& typed) {
    return client::is_registry_key(typed.first) || !std::ranges::contains(others, typed);
  });
  return {};
}

Result<std::vector<std::string>> parse_controllers(const std::string& list) {
  std::vector<std::string> endpoints = client::split_addresses(list);
  for (const std::string& endpoint : endpoints) {
    const size_t colon = endpoint.rfind(':');
    int port = 0;
    if (colon == std::string::npos || colon == 0 ||
        !absl::SimpleAtoi(endpoint.substr(colon + 1), &port) || port < 1 || port > 65535) {
      return usage_problem(absl::StrCat("'", endpoint, "' is not HOST:PORT"),
                           "--controllers or BARNABAS_CONTROLLERS names a controller without its "
                           "port, or with one beyond 65535",
                           "--controllers 127.0.0.1:9640");
    }
  }
  if (!endpoints.empty()) return endpoints;
  return usage_problem("no controller is named", "--controllers or BARNABAS_CONTROLLERS is empty",
                       "--controllers 127.0.0.1:9640");
}

}  // namespace

Result<void> read_client_settings(const ClientFlags& flags, const Environment& environment,
                                  CommandLine& line) {
  CommonOptions& common = line.common;
  TRY(parse_pairs("-X", flags.properties, common.properties));
  // A damaged profile must not stop the commands that need no cluster.
  const bool connects = line.command->run != nullptr || line.path == "doctor";
  // The console reads the files, but takes no credentials from them.
  const bool reads_files = connects || line.path == "console" || !flags.profile.empty();
  const Environment none = [](const std::string&) { return std::nullopt; };
  const auto file = choose_client_properties(flags.command_config, flags.profile,
                                             reads_files ? environment : none);
  if (!file.ok()) return settings_problem(file.status());
  common.origin = file->origin;

  const AddressSources sources{*file, environment};
  const RankedAddresses controllers = sources.strongest(flags.controllers, kControllerNames);
  const RankedAddresses brokers = sources.strongest(bootstrap_flag(flags, line), kBrokerNames);
  common.connection.bootstrap = client::normalize_addresses(brokers.list);
  choose_cluster(sources, controllers, brokers, common);
  choose_registry(sources, controllers.rank, brokers.rank, common);
  merge_properties(*file, controllers, brokers, common);
  if (connects) {
    TRY(apply_security(common));
    // Only brokers can check this login, and those from the same source are in the same cluster.
    if (controllers.rank == brokers.rank && client::needs_relay(common.connection)) {
      common.connection.controllers_are_guessed = true;
    }
  }
  TRY_ASSIGN(common.connection.controllers,
             parse_controllers(controllers.list.empty() ? kDefaultControllers : controllers.list));
  return {};
}

}  // namespace barnabas::cli
