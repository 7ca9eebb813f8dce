#include "controller/server/bootstrap.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <utility>
#include <vector>

#include "common/status.h"
#include "common/tls/authority.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"
#include "storage/directory/checkpoint_text.h"

namespace barnabas::controller {
namespace {

constexpr char kBootstrapFile[] = "/bootstrap.properties";

// Mechanism number, iterations, and in base64: user, salt, stored key and server key.
std::string credential_line(const std::string& user, ScramHash hash,
                            const ScramCredential& credential) {
  std::string line = absl::StrCat(static_cast<int>(hash), ",", credential.iterations);
  for (const std::string* field :
       {&user, &credential.salt, &credential.stored_key, &credential.server_key}) {
    absl::StrAppend(&line, ",", absl::Base64Escape(*field));
  }
  return line;
}

bool read_credential_line(const std::string& line, ScramUsers& users) {
  const std::vector<std::string> fields = absl::StrSplit(line, ',');
  int mechanism = 0;
  std::string user;
  ScramCredential credential;
  const bool parsed = fields.size() == 6 && absl::SimpleAtoi(fields[0], &mechanism) &&
                      absl::SimpleAtoi(fields[1], &credential.iterations) &&
                      absl::Base64Unescape(fields[2], &user) &&
                      absl::Base64Unescape(fields[3], &credential.salt) &&
                      absl::Base64Unescape(fields[4], &credential.stored_key) &&
                      absl::Base64Unescape(fields[5], &credential.server_key);
  const std::optional<ScramHash> hash = sasl::hash_of_number(mechanism);
  if (!parsed || !hash.has_value() || credential.iterations < sasl::kMinIterations ||
      credential.iterations > sasl::kMaxIterations ||
      credential.stored_key.size() != sasl::digest_size(*hash) ||
      credential.server_key.size() != sasl::digest_size(*hash)) {
    return false;
  }
  users[user][*hash] = std::move(credential);
  return true;
}

absl::StatusOr<Bootstrap> parse_bootstrap(const std::string& text) {
  absl::StatusOr<storage::Properties> parsed = storage::parse_properties(text);
  // The parser's error would quote a line, which may hold a credential.
  if (!parsed.ok()) return absl::DataLossError("the file is damaged");
  storage::Properties& properties = *parsed;
  if (properties["version"] != "1") return absl::DataLossError("it must hold version=1");
  Bootstrap out{.cluster_id = properties["cluster.id"], .joins = properties["joins"] == "true"};
  ASSIGN_OR_RETURN(out.voters, parse_voters(properties["voters"]));
  for (const auto& [key, value] : properties) {
    if (key.starts_with("scram.") && !read_credential_line(value, out.users)) {
      return absl::DataLossError(absl::StrCat(key, " is damaged"));
    }
  }
  return out;
}

}  // namespace

absl::StatusOr<Bootstrap> read_bootstrap(storage::Disk& disk, const std::string& directory) {
  const std::string path = directory + kBootstrapFile;
  if (!disk.exists(path)) return Bootstrap();
  ASSIGN_OR_RETURN(const std::string text, storage::read_file(disk, path));
  absl::StatusOr<Bootstrap> bootstrap = parse_bootstrap(text);
  if (!bootstrap.ok()) return annotate(bootstrap.status(), "read " + path);
  return bootstrap;
}

absl::Status write_bootstrap(storage::Disk& disk, const std::string& directory,
                             const Bootstrap& bootstrap) {
  storage::Properties properties = {{"version", "1"},
                                    {"cluster.id", bootstrap.cluster_id},
                                    {"voters", format_voters(bootstrap.voters)},
                                    {"joins", bootstrap.joins ? "true" : "false"}};
  int count = 0;
  for (const auto& [name, user] : bootstrap.users) {
    for (const auto& [hash, credential] : user) {
      properties[absl::StrCat("scram.", ++count)] = credential_line(name, hash, credential);
    }
  }
  RETURN_IF_ERROR(disk.make_directories(directory));
  RETURN_IF_ERROR(
      tls::replace_file(directory + kBootstrapFile, storage::properties_text(properties), 0600));
  return disk.sync_and_wait(
      {.files = {}, .directories = {directory, storage::parent_directory(directory)}});
}

std::string format_voters(const VoterAddresses& voters) {
  return absl::StrJoin(voters, ",", [](std::string* out, const auto& voter) {
    absl::StrAppend(out, voter.first.value(), "@", to_string(voter.second));
  });
}

absl::StatusOr<VoterAddresses> parse_voters(const std::string& text) {
  VoterAddresses voters;
  for (const absl::string_view part : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::vector<std::string> halves = absl::StrSplit(absl::StripAsciiWhitespace(part), '@');
    int32_t id = -1;
    if (halves.size() != 2 || !absl::SimpleAtoi(halves[0], &id) || id < 0) {
      return absl::InvalidArgumentError(absl::StrCat("'", part, "' is not ID@HOST:PORT"));
    }
    ASSIGN_OR_RETURN(const Endpoint endpoint, parse_endpoint(halves[1]));
    if (!voters.emplace(ControllerId{id}, endpoint).second) {
      return absl::InvalidArgumentError(absl::StrCat("controller ", id, " is named twice"));
    }
  }
  return voters;
}

}  // namespace barnabas::controller
