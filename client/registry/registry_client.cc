#include "client/registry/registry_client.h"

#include <absl/strings/str_cat.h>

#include "common/status.h"
#include "schema/json_value.h"

namespace barnabas::client {
namespace {

constexpr char kRegistryMediaType[] = "application/vnd.schemaregistry.v1+json";
constexpr std::chrono::milliseconds kRetryPause{100};

struct RegistryAdvice {
  int code;  // an error code, or the HTTP status of several
  ExitCode exit;
  const char* cause;
  const char* next;
};

constexpr RegistryAdvice kRegistryAdvice[] = {
    {42205, ExitCode::kPrecondition,
     "the mode is READONLY or IMPORT, or the id belongs to another schema",
     "barnabas schema config SUBJECT"},
    {42206, ExitCode::kPrecondition, "another schema refers to this one",
     "delete that schema first"},
    {401, ExitCode::kUnauthorised,
     "the login is wrong or missing. The cluster's login goes only to a URL that its brokers "
     "announce, and only over HTTPS",
     "set basic.auth.user.info or bearer.auth.token in the client properties"},
    {403, ExitCode::kUnauthorised,
     "the subjects T-key and T-value follow the ACLs of topic T: Describe to read, Write to "
     "register, Delete to delete",
     "barnabas acl list"},
    {404, ExitCode::kNotFound, "the name or the number is wrong, or it was deleted",
     "barnabas schema list --deleted"},
    {409, kIncompatibleSchema, "the change breaks the subject's compatibility level",
     "barnabas schema check SUBJECT FILE   explains each break"},
    {422, ExitCode::kFailed, "the schema, a reference or a setting is not valid",
     "correct it; --reference names the schemas that a schema imports"},
};

Problem not_a_registry(const std::string& tried, std::string came_back, int status) {
  return {.tried = tried,
          .came_back = std::move(came_back),
          .cause = "the URL has a wrong port or path, or the server lacks this part of the API",
          .next = "--registry URL (or BARNABAS_REGISTRY)",
          .registry_code = status};
}

Problem refusal_of(const web::Response& response, const std::string& url,
                   const std::string& tried) {
  Problem problem =
      not_a_registry(tried, absl::StrCat("HTTP ", response.status, " from ", url), response.status);
  const Json body = parse_document(response.body).value_or(Json());
  if (body.contains("error_code") && body["error_code"].is_number_integer()) {
    problem.registry_code = body["error_code"].get<int>();
    const bool has_message = body.contains("message") && body["message"].is_string();
    problem.came_back = absl::StrCat(problem.registry_code, ": ",
                                     has_message ? body["message"].get<std::string>() : "");
  }
  if (response.status >= 500) {
    problem.exit = ExitCode::kTimedOut;
    problem.cause = "the registry is loading or overloaded, or its topic has no leader";
    problem.next = "try again later; barnabas status";
  }
  if (problem.registry_code == 404) return problem;  // of the path, not of a subject
  for (const RegistryAdvice& advice : kRegistryAdvice) {
    if (advice.code != problem.registry_code && advice.code != response.status) continue;
    problem.exit = advice.exit;
    problem.cause = advice.cause;
    problem.next = advice.next;
    break;
  }
  return problem;
}

Problem no_response(const absl::Status& status, const std::string& url, const std::string& tried) {
  const std::string came_back = absl::StrCat(url, ": ", status.message());
  if (!absl::IsUnavailable(status)) {
    return {ExitCode::kFailed, tried, came_back,
            "the response is too large, or the credentials cannot be used",
            "check the URL and the client properties"};
  }
  return {
      ExitCode::kUnreachable, tried, came_back,
      "the registry is not running, listens elsewhere, or has a certificate that is not trusted",
      "--registry URL (or BARNABAS_REGISTRY); schema.registry.ssl.truststore.location"};
}

}  // namespace

absl::StatusOr<Json> parse_document(const std::string& text) {
  RETURN_IF_ERROR(schema::parse_json(text).status());
  Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return absl::InvalidArgumentError("a number is out of range");
  return absl::StatusOr<Json>(absl::in_place, std::move(json));
}

RegistryClient::RegistryClient(std::shared_ptr<web::Client> http,
                               std::vector<RegistryServer> servers, RegistryLogin login,
                               RegistryTiming timing)
    : http_(std::move(http)),
      servers_(std::move(servers)),
      login_(std::move(login)),
      timing_(std::move(timing)) {}

absl::StatusOr<web::Response> RegistryClient::send(web::Request request) {
  if (!servers_[current_].gets_login) return http_->send(request);
  if (!authorization_.empty()) {
    request.headers["authorization"] = authorization_;
    auto response = http_->send(request);
    if (!response.ok() || response->status != 401) return response;
    ASSIGN_OR_RETURN(authorization_, login_());
    if (authorization_ == request.headers["authorization"]) return response;
  } else {
    ASSIGN_OR_RETURN(authorization_, login_());
  }
  request.headers["authorization"] = authorization_;
  return http_->send(request);
}

Result<Json> RegistryClient::call(const char* method, const std::string& path,
                                  const std::string& tried, const Json& body) {
  web::Request request{
      .method = method,
      .headers = {{"accept", std::string(kRegistryMediaType) + ", application/json"}},
      .max_response_bytes = kMaxRegistryResponseBytes,
      .may_stall = true};
  if (!body.is_null()) {
    request.headers["content-type"] = kRegistryMediaType;
    request.set_body(json_text(body));
  }
  const Instant deadline = now() + timing_.timeout;
  Problem problem;
  for (;;) {
    bool is_busy = false;
    for (size_t left = servers_.size(); left > 0; --left) {
      request.url = servers_[current_].url;
      request.url.target += path;
      // A silent server must leave time for the others.
      request.time_limit = std::max<Duration>((deadline - now()) / (left > 1 ? 2 : 1), kRetryPause);
      const absl::StatusOr<web::Response> response = send(request);
      if (!response.ok()) {
        if (problem.registry_code == 0) problem = no_response(response.status(), url(), tried);
        if (!absl::IsUnavailable(response.status())) return problem;
      } else if (response->status / 100 == 2) {
        absl::StatusOr<Json> json = parse_document(response->body.empty() ? "{}" : response->body);
        if (json.ok()) return *std::move(json);
        return not_a_registry(tried, url() + " did not respond with JSON", 0);
      } else {
        problem = refusal_of(*response, url(), tried);
        if (response->status < 500) return problem;
        is_busy = true;
      }
      current_ = (current_ + 1) % servers_.size();
    }
    if (!is_busy || !timing_.retries || now() + kRetryPause >= deadline) return problem;
    timing_.wait(kRetryPause);
  }
}

}  // namespace barnabas::client
