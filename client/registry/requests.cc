#include "client/registry/requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::client {
namespace {

constexpr int kSubjectSoftDeleted = 40404;
constexpr int kVersionSoftDeleted = 40406;
constexpr size_t kMaxContextsOfGuid = 16;

std::string path_segment(const std::string& name) {
  // libcurl would resolve these as in a file's path.
  if (name == "." || name == "..") return name == "." ? "/%2E" : "/%2E%2E";
  return name.empty() ? "" : "/" + web::percent_encode(name);
}

std::string subject_path(const std::string& subject) { return "/subjects" + path_segment(subject); }

std::string version_path(const std::string& subject, std::optional<int32_t> version) {
  std::string path = subject_path(subject) + "/versions";
  if (!version.has_value()) return path;
  return version == kLatestVersion ? path + "/latest" : absl::StrCat(path, "/", *version);
}

const char* deleted_query(Deleted deleted) {
  return deleted == Deleted::kShow ? "?deleted=true" : "";
}

std::string id_context_query(const std::string& subject, std::string_view topic) {
  return absl::StrCat(subject.empty() ? "" : "&subject=", web::percent_encode(subject),
                      topic.empty() ? "" : "&topic=", web::percent_encode(topic));
}

std::string scope_text(const std::string& scope) { return scope.empty() ? "the registry" : scope; }

// The thing does not exist, or the server lacks the whole endpoint.
bool is_absent(const Problem& problem) {
  return problem.exit == ExitCode::kNotFound || problem.registry_code == 404;
}

std::string string_field(const Json& object, const char* key) {
  return object.contains(key) && object[key].is_string() ? object[key].get<std::string>() : "";
}

Problem unexpected_response(const std::string& tried, const std::string& detail) {
  return {ExitCode::kFailed, tried, "the response is not one of a schema registry: " + detail,
          "another kind of server has this URL", "--registry URL (or BARNABAS_REGISTRY)"};
}

template <class Item>
Result<std::vector<Item>> sorted_list(const Result<Json>& response, const std::string& tried) {
  if (!response) return response.error();
  if (!response.value().is_array()) return unexpected_response(tried, "it is not a list");
  std::vector<Item> items;
  for (const Json& item : response.value()) {
    if (std::is_integral_v<Item> ? !item.is_number_integer() : !item.is_string()) {
      return unexpected_response(tried, "an item has the wrong type");
    }
    items.push_back(item.get<Item>());
  }
  std::ranges::sort(items);
  return items;
}

Result<SchemaVersion> version_in(const Result<Json>& response, const std::string& tried) {
  if (!response) return response.error();
  auto version = read_schema_version(response.value());
  if (!version.ok()) return unexpected_response(tried, std::string(version.status().message()));
  return *std::move(version);
}

Json submission_json(const SchemaVersion& version) {
  Json body = schema_version_json(version);
  body.erase("subject");
  body.erase("deleted");
  return body;
}

Result<void> check_response(const Result<Json>& response, bool may_be_absent) {
  if (response || (may_be_absent && response.error().exit == ExitCode::kNotFound)) {
    return {};
  }
  return response.error();
}

}  // namespace

Result<std::vector<std::string>> list_subjects(RegistryClient& registry, Deleted deleted) {
  const std::string tried = "list subjects";
  return sorted_list<std::string>(
      registry.call("GET", absl::StrCat("/subjects", deleted_query(deleted)), tried), tried);
}

Result<std::vector<std::string>> list_contexts(RegistryClient& registry) {
  const std::string tried = "list contexts";
  auto names = sorted_list<std::string>(registry.call("GET", "/contexts", tried), tried);
  if (!names) return is_absent(names.error()) ? std::vector<std::string>() : names;
  std::erase(names.value(), ".");
  for (std::string& name : names.value()) name = absl::StrCat(":", name, ":");
  return names;
}

Result<std::vector<int32_t>> list_version_numbers(RegistryClient& registry,
                                                  const std::string& subject, Deleted deleted) {
  const std::string tried = "list the versions of " + subject;
  return sorted_list<int32_t>(
      registry.call("GET", version_path(subject, {}) + deleted_query(deleted), tried), tried);
}

Result<std::vector<SchemaVersion>> list_versions(RegistryClient& registry,
                                                 const std::string& subject, Deleted deleted) {
  const auto numbers = list_version_numbers(registry, subject, deleted);
  if (!numbers) return numbers.error();
  const auto live =
      deleted == Deleted::kHide ? numbers : list_version_numbers(registry, subject, Deleted::kHide);
  if (!live && live.error().exit != ExitCode::kNotFound) return live.error();
  std::vector<SchemaVersion> versions;
  for (const int32_t number : numbers.value()) {
    TRY_ASSIGN(auto version, get_version(registry, subject, number));
    version.deleted = !live || !std::ranges::binary_search(live.value(), number);
    versions.push_back(std::move(version));
  }
  return versions;
}

Result<std::vector<SchemaVersion>> list_aliased_versions(RegistryClient& registry,
                                                         const std::string& subject) {
  const std::string tried = "list the versions of " + subject;
  TRY_ASSIGN(
      const auto listed,
      registry.call("GET", "/schemas?deleted=true&subjectPrefix=" + web::percent_encode(subject),
                    tried));
  std::vector<SchemaVersion> versions;
  for (const Json& item : listed) {
    TRY_ASSIGN(auto version, version_in(item, tried));
    if (version.subject == subject) versions.push_back(std::move(version));
  }
  return versions;
}

Result<SchemaVersion> get_version(RegistryClient& registry, const std::string& subject,
                                  int32_t version) {
  const bool is_latest = version == kLatestVersion;
  const std::string tried =
      absl::StrCat("get schema ", subject, is_latest ? "" : absl::StrCat(":", version));
  const std::string path =
      version_path(subject, version) + deleted_query(is_latest ? Deleted::kHide : Deleted::kShow);
  return version_in(registry.call("GET", path, tried), tried);
}

Result<SchemaVersion> get_by_id(RegistryClient& registry, int32_t id, const std::string& subject,
                                std::string_view topic) {
  const std::string tried = absl::StrCat("get the schema with id ", id);
  // The response does not say which context has the id, so its references must.
  const std::string path = absl::StrCat("/schemas/ids/", id, "?referenceFormat=qualified",
                                        id_context_query(subject, topic));
  auto version = version_in(registry.call("GET", path, tried), tried);
  if (version) version.value().id = id;
  return version;
}

Result<SchemaVersion> get_by_guid(RegistryClient& registry, const std::string& guid) {
  const std::string tried = "get the schema with GUID " + guid;
  const std::string path = "/schemas/guids" + path_segment(guid) + "?referenceFormat=qualified";
  return version_in(registry.call("GET", path, tried), tried);
}

Result<std::vector<std::string>> subjects_of_id(RegistryClient& registry, int32_t id,
                                                const std::string& subject,
                                                std::string_view topic) {
  const std::string tried = absl::StrCat("list the subjects of schema ", id);
  const std::string path =
      absl::StrCat("/schemas/ids/", id, "/subjects?deleted=true", id_context_query(subject, topic));
  return sorted_list<std::string>(registry.call("GET", path, tried), tried);
}

Result<std::vector<std::string>> subjects_of_guid(RegistryClient& registry,
                                                  const std::string& guid) {
  const std::string tried = "list the subjects of schema " + guid;
  TRY_ASSIGN(const auto ids,
             registry.call("GET", "/schemas/guids" + path_segment(guid) + "/ids", tried));
  if (ids.size() > kMaxContextsOfGuid) {
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("more than ", kMaxContextsOfGuid, " contexts have it"), "", ""};
  }
  std::vector<std::string> all;
  for (const Json& entry : ids) {
    if (!entry.contains("id") || !entry["id"].is_number_integer()) {
      return unexpected_response(tried, "an item has no id");
    }
    const std::string context = string_field(entry, "context");
    auto subjects = subjects_of_id(registry, entry["id"].get<int32_t>(),
                                   context.size() > 1 ? ":" + context + ":" : "", "");
    if (!subjects) return subjects;
    all.insert(all.end(), subjects.value().begin(), subjects.value().end());
  }
  return all;
}

Result<SchemaVersion> register_version(RegistryClient& registry, SchemaVersion version,
                                       bool normalize, bool unchecked) {
  const std::string tried = "register a schema in " + version.subject;
  const std::string query = normalize ? "?normalize=true" : (unchecked ? "?unchecked=true" : "");
  const Json body = submission_json(version);
  auto response = registry.call("POST", version_path(version.subject, {}) + query, tried, body);
  // Older registries return only the id.
  if (response && version.version == 0 && !response.value().contains("version")) {
    response = registry.call("POST", subject_path(version.subject) + query, tried, body);
  }
  if (!response) return response.error();
  if (!response.value().contains("id")) return unexpected_response(tried, "it has no id");
  Json stored = schema_version_json(version);
  for (const char* key : {"id", "version", "guid"}) {
    if (response.value().contains(key)) stored[key] = response.value()[key];
  }
  return version_in(stored, tried);
}

Result<Verdict> test_compatibility(RegistryClient& registry, const SchemaVersion& candidate,
                                   std::optional<int32_t> version, bool normalize) {
  const std::string tried = "check a schema against " + candidate.subject;
  const std::string path = absl::StrCat("/compatibility", version_path(candidate.subject, version),
                                        "?verbose=true", normalize ? "&normalize=true" : "");
  TRY_ASSIGN(const Json json, registry.call("POST", path, tried, submission_json(candidate)));
  if (!json.contains("is_compatible") || !json["is_compatible"].is_boolean()) {
    return unexpected_response(tried, "it has no verdict");
  }
  Verdict verdict{json["is_compatible"].get<bool>(), {}};
  for (const Json& message : json.value("messages", Json::array())) {
    if (message.is_string()) verdict.messages.push_back(message.get<std::string>());
  }
  return verdict;
}

Result<std::vector<int32_t>> delete_versions(RegistryClient& registry, const VersionName& name,
                                             bool permanent) {
  std::optional<int32_t> number = name.version;
  // A repeated request for "latest" would delete another version.
  if (number == kLatestVersion) {
    const auto numbers = list_version_numbers(registry, name.subject, Deleted::kHide);
    if (!numbers || numbers.value().empty()) return numbers;
    number = numbers.value().back();
  }
  const std::string tried =
      absl::StrCat("delete ", name.subject, number ? absl::StrCat(":", *number) : "");
  const std::string path = number ? version_path(name.subject, number) : subject_path(name.subject);
  auto response = registry.call("DELETE", path, tried);
  const int code = response.has_value() ? 0 : response.error().registry_code;
  if (permanent &&
      (response.has_value() || code == kSubjectSoftDeleted || code == kVersionSoftDeleted)) {
    response = registry.call("DELETE", path + "?permanent=true", tried);
  }
  if (response && number.has_value()) return std::vector{*number};
  return sorted_list<int32_t>(response, tried);
}

std::string ScopeSettings::level() const { return string_field(config, "compatibilityLevel"); }
bool ScopeSettings::validates_new_schemas() const {
  const auto found = config.find("validateNewSchemas");
  return found == config.end() || *found != false;
}

std::string ScopeSettings::alias() const { return string_field(config, "alias"); }

Result<ScopeSettings> get_settings(RegistryClient& registry, const std::string& scope,
                                   Inherited inherited) {
  const std::string tried = "read the settings of " + scope_text(scope);
  const std::string rest =
      path_segment(scope) + (inherited == Inherited::kYes ? "?defaultToGlobal=true" : "");
  ScopeSettings settings;
  const auto config = registry.call("GET", "/config" + rest, tried);
  // Every registry has a config of its own, so its absence shows a wrong URL.
  if (!config && (scope.empty() || !is_absent(config.error()))) return config.error();
  if (config && config.value().is_object()) settings.config = config.value();
  const auto mode = registry.call("GET", "/mode" + rest, tried);
  if (!mode && !is_absent(mode.error())) return mode.error();
  if (mode) settings.mode = string_field(mode.value(), "mode");
  return settings;
}

Result<void> set_config(RegistryClient& registry, const std::string& scope, Json config) {
  // The level has another name in requests than in responses.
  if (config.contains("compatibilityLevel")) {
    const Json level = config["compatibilityLevel"];
    config.erase("compatibilityLevel");
    config["compatibility"] = level;
  }
  return check_response(
      registry.call(config.is_null() ? "DELETE" : "PUT", "/config" + path_segment(scope),
                    "change the config of " + scope_text(scope), config),
      config.is_null());
}

Result<void> set_mode(RegistryClient& registry, const std::string& scope, const std::string& mode,
                      bool force) {
  const std::string tried = "change the mode of " + scope_text(scope);
  const std::string path = "/mode" + path_segment(scope);
  if (mode.empty()) return check_response(registry.call("DELETE", path, tried), true);
  return check_response(
      registry.call("PUT", force ? path + "?force=true" : path, tried, {{"mode", mode}}), false);
}

}  // namespace barnabas::client
