#include "broker/registry/rest/operation.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>

#include <algorithm>

#include "broker/registry/rest/bodies.h"
#include "broker/registry/rest/routes.h"
#include "broker/registry/state/names.h"
#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::registry {
namespace {

constexpr char kContentType[] = "application/vnd.schemaregistry.v1+json";
constexpr size_t kMaxMessageBytes = 64 << 10;

using Segments = std::span<const std::string>;
// By the names in the route's pattern, with their braces.
using PathArguments = std::map<std::string_view, std::string>;

std::string context_named(std::string_view name) {
  if (name.starts_with(":.")) return std::string(context_of(qualify(kDefaultContext, name)));
  return (name.starts_with('.') ? "" : ".") + std::string(name);
}

// Clients join their base URL and the path with too many slashes.
Segments without_outer_slashes(Segments path) {
  while (!path.empty() && path.front().empty()) path = path.subspan(1);
  while (!path.empty() && path.back().empty()) path = path.first(path.size() - 1);
  return path;
}

bool matches(std::string_view pattern, Segments path, PathArguments& arguments) {
  arguments.clear();
  for (const std::string& segment : path) {
    if (pattern.empty() || segment.empty()) return false;
    const std::string_view part = pattern.substr(1, pattern.find('/', 1) - 1);
    pattern.remove_prefix(1 + part.size());
    if (part.starts_with('{')) {
      arguments[part] = segment;
    } else if (part != segment) {
      return false;
    }
  }
  return pattern.empty();
}

absl::StatusOr<const Route*> find_route(const http::Request& request, Segments path,
                                        PathArguments& arguments) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  bool is_known_path = false;
  for (const Route& route : routes()) {
    if (!matches(route.pattern, path, arguments)) continue;
    if (method == route.method) return &route;
    is_known_path = true;
  }
  if (!is_known_path)
    return refuse(Error::kUnknownPath, "Path ", quote(request.path), " not found");
  return refuse(Error::kUnknownMethod, "Method ", quote(method), " is not allowed for ",
                quote(request.path));
}

absl::Status read_path(PathArguments& path, Arguments& arguments) {
  if (const std::string& text = path["{version}"]; !text.empty()) {
    int32_t number = kLatest;
    if (!absl::EqualsIgnoreCase(text, "latest") &&
        (!absl::SimpleAtoi(text, &number) || (number < 1 && number != kLatest))) {
      return refuse(Error::kInvalidVersion, "The specified version ", quote(text),
                    " is not a valid version id: use a positive 32-bit number or \"latest\"");
    }
    arguments.version = number;
  }
  if (const std::string& text = path["{id}"];
      !text.empty() && !absl::SimpleAtoi(text, &arguments.id)) {
    return refuse(Error::kUnknownSchema, "Schema ", quote(text), " not found");
  }
  arguments.guid = absl::AsciiStrToLower(path["{guid}"]);
  return absl::OkStatus();
}

class Query {
 public:
  explicit Query(const http::Request& request) : request_(request) {}

  std::string text(const char* name, std::string_view absent = "") const {
    const auto found = request_.query.find(name);
    return found == request_.query.end() ? std::string(absent) : found->second;
  }
  // Python sends "True".
  bool is(const char* name, const char* value = "true") const {
    return absl::EqualsIgnoreCase(text(name), value);
  }
  // A negative number leaves `count` as it is.
  absl::Status read_count(const char* name, size_t& count) const {
    int64_t number = -1;
    if (!text(name).empty() && !absl::SimpleAtoi(text(name), &number)) {
      return refuse(Error::kBadRequest, "The parameter \"", name, "\" must be an integer");
    }
    if (number >= 0) count = number;
    return absl::OkStatus();
  }
  // The first `key` goes with the first `value`, and so on.
  Properties properties() const {
    std::vector<std::string> keys, values;
    for (const auto& [name, value] : request_.parameters) {
      if (name == "key") keys.push_back(value);
      if (name == "value") values.push_back(value);
    }
    values.resize(keys.size());
    Properties properties;
    for (size_t i = 0; i < keys.size(); ++i) properties[keys[i]] = values[i];
    return properties;
  }

 private:
  const http::Request& request_;
};

absl::Status read_query(const Query& query, Arguments& arguments) {
  arguments.deleted_only = query.is("deletedOnly") || query.is("deleted_only");
  arguments.deleted = query.is("deleted") || arguments.deleted_only;
  arguments.latest_only = query.is("latestOnly");
  arguments.permanent = query.is("permanent");
  arguments.force = query.is("force");
  arguments.inherit = query.is("defaultToGlobal");
  arguments.verbose = query.is("verbose");
  arguments.serialized = query.is("format", "serialized");
  arguments.qualified_references =
      query.is("referenceFormat", "qualified") || query.is("reference_format", "qualified");
  arguments.with_highest_id = query.is("fetchMaxId");
  arguments.submission.normalize = query.is("normalize");
  arguments.context_prefix = query.text("contextPrefix");
  arguments.properties = query.properties();
  RETURN_IF_ERROR(query.read_count("offset", arguments.page.offset));
  return query.read_count("limit", arguments.page.limit);
}

std::string subject_prefix(const Query& query, const Route& route, const std::string& context) {
  const bool lists_all = route.handler == handle_list_subjects && context == kDefaultContext;
  const std::string prefix = query.text("subjectPrefix", lists_all ? kAnyContext : "");
  return prefix.starts_with(kAnyContext) ? prefix : qualify(context, prefix);
}

Scope scope_of(const Route& route, bool names_subject, const std::string& subject) {
  if (!names_subject && route.access == Access::kRead) return Scope::kVisibleSubjects;
  return is_context(subject) ? Scope::kRegistry : Scope::kSubject;
}

}  // namespace

absl::StatusOr<Operation> parse_operation(const http::Request& request, const Limits& limits) {
  Segments path = without_outer_slashes(request.segments);
  std::string context = kDefaultContext;
  if (path.size() > 2 && path[0] == "contexts") {
    context = context_named(path[1]);
    path = without_outer_slashes(path.subspan(2));
  }
  PathArguments named;
  ASSIGN_OR_RETURN(const Route* route, find_route(request, path, named));
  if (named.contains("{context}")) context = context_named(named["{context}"]);
  if (absl::StrContains(context, ':')) {
    return refuse(Error::kInvalidSubject, "Invalid context ", quote(context), ": it has a colon");
  }

  const Query query(request);
  const bool names_subject = named.contains("{subject}");
  const std::string subject =
      qualify(context, named.contains("{id}") ? query.text("subject") : named["{subject}"]);
  Operation operation{
      .name = route->name,
      .writes = route->access != Access::kRead && route->access != Access::kReadSettings,
      .access = route->access,
      .scope = scope_of(*route, names_subject, subject),
      .age = route->age,
      .subject = subject,
      .arguments = {},
      .route = route};
  operation.arguments.subject_prefix = subject_prefix(query, *route, context);
  RETURN_IF_ERROR(read_path(named, operation.arguments));
  RETURN_IF_ERROR(read_query(query, operation.arguments));
  RETURN_IF_ERROR(read_body(route->body, request.body, limits, operation.arguments));
  operation.arguments.submission.is_unchecked =
      route->handler == handle_register && query.is("unchecked");
  return operation;
}

absl::StatusOr<Operation> parse_operation(std::string_view method, std::string_view target,
                                          std::string_view body, const Limits& limits) {
  http::Request request = http::parse_target(target);
  request.method = method;
  request.body = body;
  return parse_operation(request, limits);
}

void follow_alias(const Store& store, Operation& operation) {
  if (operation.access == Access::kReadSettings || operation.access == Access::kChangeSettings) {
    return;
  }
  const Config* config = is_context(operation.subject) ? nullptr : store.config(operation.subject);
  if (config == nullptr) return;
  std::string target = qualify(context_of(operation.subject), config->alias());
  if (!is_context(target)) operation.subject = std::move(target);
}

Outcome failure(const absl::Status& status) {
  return {.response = error_response(status), .error = error_of(status)};
}

Outcome execute(const Environment& env, const Operation& operation) {
  Reply reply = operation.route->handler(env, operation);
  if (!reply.ok()) return failure(reply.status());
  const int status = reply->result.empty() ? 204 : 200;
  return {{status, kContentType, std::move(reply->result)}, std::move(reply->records)};
}

http::Response error_response(const absl::Status& status) {
  const int code = static_cast<int>(error_of(status));
  const std::string message(status.message());
  return {code < 1000 ? code : code / 100, kContentType,
          JsonObject()
              .number("error_code", code)
              .string("message", readable_utf8(cut_utf8(message, kMaxMessageBytes)))
              .text()};
}

}  // namespace barnabas::registry
