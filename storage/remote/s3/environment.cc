#include "storage/remote/s3/environment.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include "common/status.h"

namespace barnabas::storage::s3 {

std::string value_of(const std::map<std::string, std::string>& values, const std::string& name,
                     const std::string& otherwise) {
  const auto found = values.find(name);
  const std::string value(found == values.end() ? "" : absl::StripAsciiWhitespace(found->second));
  return value.empty() ? otherwise : value;
}

bool is_true(const Environment& environment, const std::string& name) {
  return absl::EqualsIgnoreCase(value_of(environment, name), "true");
}

absl::StatusOr<std::string> read_small_file(Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const FilePtr file, disk.open(path, OpenMode::kRead));
  if (file->size() > kMaxCredentialFileBytes) {
    return absl::OutOfRangeError(
        absl::StrCat(path, " is above ", kMaxCredentialFileBytes, " bytes"));
  }
  return read_file(disk, path);
}

absl::StatusOr<Profile> read_profile(const Environment& environment, Disk& disk) {
  const auto read = [&](const char* variable, const char* name) -> absl::StatusOr<std::string> {
    const std::string home = value_of(environment, "HOME");
    std::string path = value_of(environment, variable);
    if (path.starts_with("~/")) path.replace(0, 1, home);
    if (path.empty()) {
      path = absl::StrCat(home, "/.aws/", name);
      if (home.empty() || !disk.exists(path)) return "";
    }
    const absl::StatusOr<std::string> bytes = read_small_file(disk, path);
    if (absl::IsNotFound(bytes.status())) return "";
    RETURN_IF_ERROR(bytes.status());
    return decode_text(*bytes, path, kProfileComments);
  };
  ASSIGN_OR_RETURN(const std::string keys, read("AWS_SHARED_CREDENTIALS_FILE", "credentials"));
  ASSIGN_OR_RETURN(const std::string config, read("AWS_CONFIG_FILE", "config"));
  return parse_profile(value_of(environment, "AWS_PROFILE", "default"), keys, config);
}

Environment with_profile(Environment environment, Disk& disk) {
  const Profile profile = read_profile(environment, disk).value_or(Profile());
  const auto add = [&](const std::string& key) {
    const std::string name = "AWS_" + absl::AsciiStrToUpper(key);
    environment[name] = value_of(environment, name, value_of(profile, key));
  };
  for (const char* key : {"endpoint_url", "ignore_configured_endpoint_urls", "use_fips_endpoint",
                          "use_dualstack_endpoint", "ca_bundle"}) {
    add(key);
  }
  // Without a token, role_arn is a role to assume with other credentials.
  if (!profile.contains("web_identity_token_file")) return environment;
  add("role_arn");
  add("role_session_name");
  if (!value_of(environment, "AWS_ROLE_ARN").empty()) add("web_identity_token_file");
  return environment;
}

}  // namespace barnabas::storage::s3
