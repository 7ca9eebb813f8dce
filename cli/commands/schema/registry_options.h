// --registry, and the names of subjects on a command line.

#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cli/framework/command.h"
#include "client/registry/requests.h"
#include "client/registry/settings.h"

namespace barnabas::cli {

using client::RegistryClient;
using client::SchemaVersion;
using client::VersionName;

// Declares --registry. Returns its value, which is empty if it is not given.
const std::string& registry_option(Command& command);
// From `flag`, BARNABAS_REGISTRY or the client properties, in this order.
Result<client::RegistrySettings> registry_settings(const std::string& flag,
                                                   const CommonOptions& common);
// Asks the brokers if none of these names a registry.
Result<RegistryClient> open_registry(const Context& context, const std::string& flag);

// Declares --registry, and makes `run` the command's function.
void run_with_registry(Command& command, std::function<int(const Context&, RegistryClient&)> run);

Result<VersionName> version_name(const std::string& word);
// Declares an option whose value is SUBJECT[:VERSION]. Without it, the subject is empty.
Option& version_option(Command& command, const char* names, VersionName& name, const char* help);

}  // namespace barnabas::cli
