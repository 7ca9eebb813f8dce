#include "cli/framework/profiles.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "client/connection/security_settings.h"
#include "common/config/properties.h"
#include "common/config/providers.h"
#include "common/config/text_file.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/tls/authority.h"

namespace barnabas::cli {
namespace {

constexpr char kProfileExtension[] = ".properties";
constexpr size_t kMaxProfileName = 100;

bool is_profile_name(const std::string& name) {
  return !name.empty() && name.size() <= kMaxProfileName && name[0] != '.' && name[0] != '-' &&
         std::ranges::all_of(name, [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' ||
                  c == '.';
         });
}

absl::Status file_status(const std::string& path, const std::error_code& error) {
  return error ? absl::UnavailableError(absl::StrCat(path, ": ", error.message()))
               : absl::OkStatus();
}

}  // namespace

absl::StatusOr<ClientProperties> read_client_properties(const std::string& path) {
  ASSIGN_OR_RETURN(const barnabas::Properties file, load_client_settings(path));
  ClientProperties out;
  for (const auto& [key, entry] : file.entries()) out.emplace_back(key, entry.value);
  return out;
}

Profiles::Profiles(const Environment& environment) {
  if (const auto base = environment("XDG_CONFIG_HOME")) {
    directory_ = *base + "/barnabas";
  } else if (const auto home = environment("HOME")) {
    directory_ = *home + "/.config/barnabas";
  }
}

absl::StatusOr<std::string> Profiles::path_of(const std::string& name) const {
  if (directory_.empty()) {
    return absl::FailedPreconditionError("profiles need HOME or XDG_CONFIG_HOME to be set");
  }
  if (!is_profile_name(name)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "'", escape_text(name), "' is not a profile name: use letters, digits, '.', '_' and '-'"));
  }
  return absl::StrCat(directory_, "/profiles/", name, kProfileExtension);
}

std::vector<std::string> Profiles::names() const {
  std::vector<std::string> out;
  if (directory_.empty()) return out;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory_ + "/profiles", error), end;
       !error && at != end; at.increment(error)) {
    const std::string name = at->path().stem().string();
    if (at->path().extension() == kProfileExtension && is_profile_name(name)) out.push_back(name);
  }
  std::ranges::sort(out);
  return out;
}

std::string Profiles::current() const {
  std::string name;
  if (!directory_.empty()) std::getline(std::ifstream(directory_ + "/current"), name);
  return std::string(absl::StripAsciiWhitespace(decode_text(name, "current").value_or(name)));
}

absl::StatusOr<ClientProperties> Profiles::read(const std::string& name) const {
  ASSIGN_OR_RETURN(const std::string path, path_of(name));
  std::error_code error;
  if (!std::filesystem::exists(path, error))
    return absl::NotFoundError("no profile is named " + name);
  ASSIGN_OR_RETURN(ClientProperties properties, read_client_properties(path));
  if (properties.empty())
    std::cerr << "warning: profile " << name << " is empty: " << path << " has no settings\n";
  return properties;
}

absl::Status Profiles::write(const std::string& name, const ClientProperties& properties) const {
  ASSIGN_OR_RETURN(const std::string path, path_of(name));
  std::error_code error;
  if (name == kNoProfile && !std::filesystem::exists(path, error)) {
    return absl::InvalidArgumentError("'none' stands for no profile: choose another name");
  }
  std::filesystem::create_directories(directory_ + "/profiles", error);
  RETURN_IF_ERROR(file_status(directory_, error));
  std::string text;
  for (const auto& [key, value] : properties) text += client::properties_line(key, value);
  return tls::replace_file(path, text, 0600);
}

absl::Status Profiles::remove(const std::string& name) const {
  ASSIGN_OR_RETURN(const std::string path, path_of(name));
  if (current() == name) RETURN_IF_ERROR(use(""));
  std::error_code error;
  if (std::filesystem::remove(path, error) || error) return file_status(path, error);
  return absl::NotFoundError("no profile is named " + name);
}

absl::Status Profiles::use(const std::string& name) const {
  const std::string path = directory_ + "/current";
  if (name.empty()) {
    std::error_code error;
    if (!directory_.empty()) std::filesystem::remove(path, error);
    return file_status(path, error);
  }
  RETURN_IF_ERROR(read(name).status());
  return tls::replace_file(path, name + "\n", 0600);
}

absl::StatusOr<ChosenProperties> choose_client_properties(const std::string& command_config,
                                                          const std::string& profile,
                                                          const Environment& environment) {
  const Profiles profiles(environment);
  ChosenProperties out{.properties = {}, .by_flag = !command_config.empty() || !profile.empty()};
  const std::string file =
      out.by_flag ? command_config : environment("BARNABAS_CONFIG").value_or("");
  const std::string name =
      out.by_flag ? profile : environment("BARNABAS_PROFILE").value_or(profiles.current());
  if (!file.empty()) {
    ASSIGN_OR_RETURN(out.properties, read_client_properties(file));
    out.origin = "settings " + file;
  } else if (!name.empty()) {
    absl::StatusOr<ClientProperties> read = profiles.read(name);
    // An earlier release could save a profile of that name.
    if (!read.ok() && name == kNoProfile) return out;
    ASSIGN_OR_RETURN(out.properties, std::move(read));
    out.origin = "profile " + name;
  }
  return out;
}

}  // namespace barnabas::cli
