// barnabas profile list, add, use, show, delete.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "cli/commands/table.h"
#include "cli/commands/user/password_input.h"
#include "cli/framework/profiles.h"
#include "cli/output/json_text.h"
#include "client/connection/security_settings.h"
#include "client/registry/keys.h"
#include "common/config/properties.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using ProfileValues = std::map<std::string, std::string>;

Profiles own_profiles() { return Profiles(environment_variable); }

int fail_profile(const Output& output, const std::string& tried, const absl::Status& status) {
  Problem problem{ExitCode::kFailed, tried, std::string(status.message()),
                  "the file is damaged or cannot be written", "barnabas profile list"};
  if (absl::IsNotFound(status)) {
    problem.exit = ExitCode::kNotFound;
    problem.cause = "the name is misspelt";
  } else if (absl::IsInvalidArgument(status)) {
    problem.exit = ExitCode::kUsage;
    problem.cause = "a name or a setting is not valid";
  }
  return output.fail(problem);
}

// In JSON, what a change was applied to; for people, a note.
int profile_changed(const Output& output, const std::string& name, const std::string& note) {
  if (output.data()) output.print_data(Json{{"name", name}});
  output.note(note);
  return 0;
}

struct NewProfile {
  std::string name;
  std::string user;
  std::string password_file;
  std::string ca;
  bool replace = false;
  bool use = false;
  ProfileValues values;
};

Result<void> gather_profile(const CommonOptions& common, NewProfile& profile) {
  ProfileValues& values = profile.values;
  for (const auto& [key, value] : common.given_properties) values[key] = value;
  if (!profile.ca.empty()) values["ssl.truststore.location"] = profile.ca;
  if (!profile.user.empty()) {
    TRY_ASSIGN(auto password, read_password(profile.password_file, /*confirm=*/false));
    values.erase("sasl.jaas.config");
    values["sasl.username"] = profile.user;
    values["sasl.password"] = password;
    values.emplace("sasl.mechanism", "SCRAM-SHA-512");
    values.emplace("security.protocol", "SASL_SSL");
  }
  if (!profile.ca.empty()) values.emplace("security.protocol", "SSL");
  // A profile is used from any directory.
  for (auto& [key, value] : values) {
    std::error_code error;
    if (key.ends_with(".location") && std::filesystem::exists(value, error)) {
      value = std::filesystem::absolute(value, error).lexically_normal().string();
    }
  }
  if (!values.empty()) return {};
  return usage_problem("the profile would be empty", "it saves the options of this command",
                       "barnabas profile add NAME --command-config FILE");
}

int add_profile(const Output& output, const NewProfile& profile) {
  const std::string tried = "add profile " + profile.name;
  const Profiles profiles = own_profiles();
  const std::vector<std::string> names = profiles.names();
  if (!profile.replace && std::ranges::find(names, profile.name) != names.end()) {
    return output.fail({ExitCode::kExists, tried, "it exists already", "it was added before",
                        "repeat the command with --replace"});
  }
  const ClientProperties properties(profile.values.begin(), profile.values.end());
  ClientProperties unchecked = properties;
  client::ConnectionSettings settings;
  absl::Status status = client::take_security_settings(unchecked, settings);
  if (status.ok()) status = profiles.write(profile.name, properties);
  if (status.ok() && profile.use) status = profiles.use(profile.name);
  if (!status.ok()) return fail_profile(output, tried, status);
  return profile_changed(
      output, profile.name,
      absl::StrCat("added profile ", profile.name,
                   profile.use ? ", which is now in use"
                               : "; select it with --profile or barnabas profile use"));
}

}  // namespace

void define_profile_add(Command& command) {
  auto& profile = command.store<NewProfile>();
  command.option("name", profile.name, "Profile name").required();
  command.option("--ca", profile.ca, "PEM file with the cluster's CA; turns TLS on");
  command.option("--user", profile.user, "User name; turns SASL on, and reads the password");
  command.option("--password-file", profile.password_file,
                 "Read the password from the first line of this file (default: stdin)");
  command.option("--replace", profile.replace, "Replace a profile of that name");
  command.option("--use", profile.use, "Also make it the current profile");
  command.validate([&](const Input& input) { return gather_profile(input.common, profile); });
  command.run_local = [&](const Output& output) { return add_profile(output, profile); };
}

void define_profile_list(Command& command) {
  command.run_local = [](const Output& output) {
    const Profiles profiles = own_profiles();
    Table table({{"profile"}, {"current"}, {"protocol"}, {"brokers"}, {"controllers"}});
    std::vector<Json> rows;
    for (const std::string& name : profiles.names()) {
      const ClientProperties properties = profiles.read(name).value_or(ClientProperties());
      ProfileValues values(properties.begin(), properties.end());
      values.emplace("security.protocol", "PLAINTEXT");
      const bool current = name == profiles.current();
      table.add({name, current ? "yes" : "", values["security.protocol"],
                 values["bootstrap.servers"], values["bootstrap.controllers"]});
      rows.push_back(Json{{"name", name},
                          {"current", current},
                          {"protocol", values["security.protocol"]},
                          {"brokers", values["bootstrap.servers"]},
                          {"controllers", values["bootstrap.controllers"]}});
      if (output.quiet && !output.data()) output.out << name << '\n';
    }
    if (output.data()) {
      output.print_data(Json{{"profiles", rows}}, "profiles");
    } else if (!output.quiet) {
      output.print(table);
    }
    return 0;
  };
}

void define_profile_use(Command& command) {
  auto& name = command.store<std::string>();
  auto& none = command.store<bool>();
  command.option("name", name, "Profile name");
  command.option("--none", none, "Use no profile");
  command.validate([&](const Input&) -> Result<void> {
    if (name.empty() == none) return {};
    return usage_problem("give a profile's name or --none", "one profile can be in use",
                         "barnabas profile list");
  });
  command.run_local = [&](const Output& output) {
    const absl::Status status = own_profiles().use(name);
    if (!status.ok()) return fail_profile(output, "select the profile", status);
    return profile_changed(output, name, none ? "no profile is in use" : "using profile " + name);
  };
}

void define_profile_show(Command& command) {
  auto& name = command.store<std::string>();
  command.option("name", name, "Profile name (default: the current profile)");
  command.run_local = [&](const Output& output) {
    const Profiles profiles = own_profiles();
    if (name.empty()) name = profiles.current();
    const absl::StatusOr<ClientProperties> properties =
        name.empty() ? absl::NotFoundError("no profile is in use") : profiles.read(name);
    if (!properties.ok()) return fail_profile(output, "show the profile", properties.status());
    Json values = Json::object();
    for (const auto& [key, value] : *properties) {
      const bool hides = is_secret(key) || client::is_registry_secret(key, value);
      const std::string shown = hides ? "[hidden]" : value;
      values[key] = shown;
      if (!output.data()) output.out << escape_text(key + "=" + shown) << '\n';
    }
    if (output.data()) {
      output.print_data(Json{{"name", name}, {"properties", values}});
    }
    return 0;
  };
}

void define_profile_delete(Command& command) {
  auto& name = command.store<std::string>();
  command.option("name", name, "Profile name").required();
  command.run_local = [&](const Output& output) {
    const absl::Status status = own_profiles().remove(name);
    if (!status.ok()) return fail_profile(output, "delete the profile", status);
    return profile_changed(output, name, "deleted profile " + name);
  };
}

}  // namespace barnabas::cli
