#include "storage/remote/s3/credential_sources.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/config/text_file.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/transport.h"
#include "storage/remote/s3/profile.h"
#include "storage/remote/s3/xml.h"

namespace barnabas::storage::s3 {
namespace {

constexpr char kEcsAddress[] = "169.254.170.2";
constexpr const char* kContainerAgents[] = {kEcsAddress, "169.254.170.23", "fd00:ec2::23"};
constexpr char kInstanceEndpoint[] = "http://169.254.169.254";
constexpr const char* kUnsupportedProfileKeys[] = {"role_arn", "credential_process", "sso_session",
                                                   "sso_start_url"};

absl::Status source_error(const std::string& message) {
  return absl::UnauthenticatedError(message);
}

absl::StatusOr<std::string> read_token(Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const std::string bytes, read_small_file(disk, path));
  ASSIGN_OR_RETURN(const std::string text, decode_text(bytes, path));
  std::string token(absl::StripAsciiWhitespace(text));
  if (token.empty()) return source_error(absl::StrCat(path, " is empty"));
  return token;
}

absl::StatusOr<Credentials> from_values(const std::map<std::string, std::string>& values,
                                        const std::string& id, const std::string& secret,
                                        const std::string& token) {
  for (const std::string& name : {id, secret}) {
    if (value_of(values, name).empty()) return source_error(absl::StrCat(name, " is missing"));
  }
  return Credentials{value_of(values, id), value_of(values, secret), value_of(values, token)};
}

// The fields of a response from STS or from a metadata service.
absl::StatusOr<Credentials> from_response(const std::map<std::string, std::string>& fields,
                                          const char* token) {
  ASSIGN_OR_RETURN(Credentials out, from_values(fields, "AccessKeyId", "SecretAccessKey", token));
  const std::string expiration = value_of(fields, "Expiration");
  if (expiration.empty()) return out;
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, expiration, &time, nullptr) ||
      time < absl::UnixEpoch() || time > absl::FromUnixSeconds(int64_t{1} << 40)) {
    return source_error("Expiration is not a time");
  }
  out.expires = WallTime(std::chrono::milliseconds(absl::ToUnixMillis(time)));
  return out;
}

absl::StatusOr<Credentials> from_json(const std::string& text) {
  const auto document = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) return source_error("the response is not a JSON object");
  std::map<std::string, std::string> fields;
  for (const auto& [name, value] : document.items()) {
    if (value.is_string()) fields[name] = value.get<std::string>();
  }
  if (const std::string code = value_of(fields, "Code", "Success"); code != "Success") {
    return source_error(quote_server(code, {}));
  }
  return from_response(fields, "Token");
}

class SourceReader {
 public:
  SourceReader(const Environment& environment, Disk& disk, web::Client& client)
      : environment_(environment), disk_(disk), client_(client) {}

  absl::StatusOr<Credentials> variables() const {
    return from_values(environment_, "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY",
                       "AWS_SESSION_TOKEN");
  }

  absl::StatusOr<Credentials> profile() const {
    ASSIGN_OR_RETURN(const Profile profile, read_profile(environment_, disk_));
    if (profile.empty()) return source_error("it is missing or empty");
    // With role_arn, the keys beside it are not the identity that the profile means.
    for (const char* key : kUnsupportedProfileKeys) {
      if (!profile.contains(key)) continue;
      return source_error(absl::StrCat(key, " is not supported; use keys or a web identity"));
    }
    return from_values(profile, "aws_access_key_id", "aws_secret_access_key", "aws_session_token");
  }

  absl::StatusOr<Credentials> web_identity(const std::string& sts) const {
    for (const char* name : {"AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"}) {
      if (variable(name).empty()) return source_error(absl::StrCat(name, " is missing"));
    }
    if (sts.empty() && variable("AWS_ENDPOINT_URL_STS").empty()) {
      return source_error("a store that is not Amazon's needs AWS_ENDPOINT_URL_STS");
    }
    ASSIGN_OR_RETURN(const std::string token,
                     read_token(disk_, variable("AWS_WEB_IDENTITY_TOKEN_FILE")));
    web::Request request{.method = "POST",
                         .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                         .time_limit = kCredentialRequestLimit};
    ASSIGN_OR_RETURN(request.url, url_in("AWS_ENDPOINT_URL_STS", sts));
    if (!request.url.secure && !is_loopback_address(request.url.host())) {
      return source_error("an endpoint on another machine must use https");
    }
    request.set_body(
        web::encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                           {"Version", "2011-06-15"},
                           {"RoleArn", variable("AWS_ROLE_ARN")},
                           {"RoleSessionName", variable("AWS_ROLE_SESSION_NAME", "barnabas")},
                           {"WebIdentityToken", token}}));
    ASSIGN_OR_RETURN(const web::Response response, client_.send(request));
    const Element root = parse_xml(response.body).value_or(Element{""});
    if (response.status != 200) {
      const Element& error = root["Error"];
      return source_error(absl::StrCat(
          "HTTP status ", response.status, ": ",
          quote_server(absl::StrCat(error["Code"].text, ": ", error["Message"].text), {token})));
    }
    std::map<std::string, std::string> fields;
    for (const Element& field : root["AssumeRoleWithWebIdentityResult"]["Credentials"].children) {
      fields[field.name] = field.text;
    }
    return from_response(fields, "SessionToken");
  }

  absl::StatusOr<Credentials> container() const {
    web::Url url;
    if (const std::string path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        !path.empty()) {
      ASSIGN_OR_RETURN(url, web::parse_url(absl::StrCat("http://", kEcsAddress,
                                                        path.starts_with('/') ? "" : "/", path)));
    } else {
      ASSIGN_OR_RETURN(url, url_in("AWS_CONTAINER_CREDENTIALS_FULL_URI", ""));
    }
    if (!url.secure && !is_loopback_address(url.host()) &&
        std::ranges::count(kContainerAgents, url.host()) == 0) {
      return source_error("an endpoint on another machine must use https");
    }
    std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string path = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        !path.empty()) {
      ASSIGN_OR_RETURN(token, read_token(disk_, path));
    }
    web::Headers headers;
    if (!token.empty()) headers["authorization"] = token;
    ASSIGN_OR_RETURN(const std::string document, ask_agent("GET", url, headers));
    return from_json(document);
  }

  // IMDSv2 only.
  absl::StatusOr<Credentials> instance() const {
    ASSIGN_OR_RETURN(web::Url url, url_in("AWS_EC2_METADATA_SERVICE_ENDPOINT", kInstanceEndpoint));
    url.target = "/latest/api/token";
    ASSIGN_OR_RETURN(const std::string token,
                     ask_agent("PUT", url, {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}));
    const web::Headers headers = {{"x-aws-ec2-metadata-token", token}};
    url.target = "/latest/meta-data/iam/security-credentials/";
    const absl::StatusOr<std::string> role = ask_agent("GET", url, headers);
    if (!role.ok()) return annotate(role.status(), "find the instance's role");
    url.target += web::percent_encode(*role, "+=,@");
    ASSIGN_OR_RETURN(const std::string document, ask_agent("GET", url, headers));
    return from_json(document);
  }

 private:
  std::string variable(const char* name, const std::string& otherwise = "") const {
    return value_of(environment_, name, otherwise);
  }

  absl::StatusOr<web::Url> url_in(const char* name, const std::string& otherwise) const {
    absl::StatusOr<web::Url> url = web::parse_url(variable(name, otherwise));
    if (!url.ok()) return annotate(url.status(), name);
    return url;
  }

  absl::StatusOr<std::string> ask_agent(const char* method, const web::Url& url,
                                        const web::Headers& headers) const {
    ASSIGN_OR_RETURN(const web::Response response,
                     client_.send({.method = method,
                                   .url = url,
                                   .headers = headers,
                                   .time_limit = kCredentialRequestLimit,
                                   .direct = !url.secure}));
    if (response.status != 200) return source_error(absl::StrCat("HTTP status ", response.status));
    return std::string(absl::StripAsciiWhitespace(response.body));
  }

  const Environment& environment_;
  Disk& disk_;
  web::Client& client_;
};

absl::StatusOr<Credentials> from_source(const std::string& source,
                                        absl::StatusOr<Credentials> loaded) {
  if (loaded.ok()) return loaded;
  const absl::Status& status = loaded.status();
  const bool is_passing = absl::IsUnavailable(status) || absl::IsCancelled(status);
  return absl::Status(
      is_passing ? status.code() : absl::StatusCode::kUnauthenticated,
      escape_text(absl::StrCat("cannot get credentials from ", source, ": ", status.message())));
}

}  // namespace

absl::StatusOr<Source> choose_source(const Environment& environment, Disk& disk) {
  const auto has = [&](const char* name) { return !value_of(environment, name).empty(); };
  if (has("AWS_ACCESS_KEY_ID") || has("AWS_SECRET_ACCESS_KEY")) return Source::kEnvironment;
  if (!value_of(with_profile(environment, disk), "AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    return Source::kWebIdentity;
  }
  const absl::StatusOr<Profile> profile = read_profile(environment, disk);
  const auto in_profile = [&](const char* key) { return profile->contains(key); };
  // A profile without keys may only set a region, but one that does not exist is a mistake.
  if (!profile.ok() || (has("AWS_PROFILE") && profile->empty()) ||
      in_profile("aws_access_key_id") || in_profile("aws_secret_access_key") ||
      std::ranges::any_of(kUnsupportedProfileKeys, in_profile)) {
    return Source::kProfile;
  }
  if (has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") || has("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
    return Source::kContainer;
  }
  if (is_true(environment, "AWS_EC2_METADATA_DISABLED")) {
    return source_error("no credentials are configured, and AWS_EC2_METADATA_DISABLED is true");
  }
  return Source::kInstance;
}

absl::StatusOr<Credentials> load_credentials(Source source, const Environment& environment,
                                             const std::string& sts, Disk& disk,
                                             web::Client& client) {
  const SourceReader reader(environment, disk, client);
  switch (source) {
    case Source::kEnvironment:
      return from_source("the environment", reader.variables());
    case Source::kWebIdentity:
      return from_source(
          "STS with a web identity",
          SourceReader(with_profile(environment, disk), disk, client).web_identity(sts));
    case Source::kProfile:
      return from_source("the profile " + value_of(environment, "AWS_PROFILE", "default"),
                         reader.profile());
    case Source::kContainer:
      return from_source("the container endpoint", reader.container());
    case Source::kInstance:
      break;
  }
  return from_source("the instance metadata service, and no other source is configured",
                     reader.instance());
}

}  // namespace barnabas::storage::s3
