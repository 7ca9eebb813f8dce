#include "client/registry/archive.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "client/registry/levels.h"
#include "common/status.h"

namespace barnabas::client {
namespace {

constexpr char kArchiveFormat[] = "barnabas-schemas-1";

absl::Status read_scope(const Json& item, RegistryArchive& archive) {
  if (!item.contains("scope") || !item["scope"].is_string() ||
      !item.value("config", Json::object()).is_object() ||
      !item.value("mode", Json("")).is_string()) {
    return absl::InvalidArgumentError("expected a scope, with a config or a mode");
  }
  const ScopeSettings own{item.value("config", Json()), item.value("mode", "")};
  if (own.config.contains("compatibilityLevel") &&
      std::ranges::count(compatibility_levels(), own.level()) == 0) {
    return absl::InvalidArgumentError("'" + own.level() + "' is not a compatibility level");
  }
  archive.settings[item["scope"].get<std::string>()] = own;
  return absl::OkStatus();
}

absl::Status read_archived_version(const Json& item, RegistryArchive& archive) {
  ASSIGN_OR_RETURN(SchemaVersion version, read_schema_version(item));
  if (version.subject.empty() || version.version <= 0 || version.id <= 0) {
    return absl::InvalidArgumentError("it needs a subject, a version and an id");
  }
  archive.versions.push_back(std::move(version));
  return absl::OkStatus();
}

absl::Status read_items(const Json& file, const char* key, RegistryArchive& archive,
                        absl::Status (*read)(const Json&, RegistryArchive&)) {
  if (!file.contains(key) || !file[key].is_array()) {
    return absl::InvalidArgumentError(absl::StrCat("the list \"", key, "\" is missing"));
  }
  size_t number = 0;
  for (const Json& item : file[key]) {
    RETURN_IF_ERROR(annotate(read(item, archive), absl::StrCat("item ", ++number, " of ", key)));
  }
  return absl::OkStatus();
}

}  // namespace

Result<RegistryArchive> read_registry(RegistryClient& registry,
                                      const std::vector<std::string>& more_scopes) {
  TRY_ASSIGN(const auto subjects, list_subjects(registry, Deleted::kShow));
  TRY_ASSIGN(const auto contexts, list_contexts(registry));
  std::set<std::string> scopes = {"", kGlobalScope};
  for (const auto* names : {&subjects, &contexts, &more_scopes}) {
    scopes.insert(names->begin(), names->end());
  }
  RegistryArchive archive;
  for (const std::string& scope : scopes) {
    TRY_ASSIGN(const auto own, get_settings(registry, scope, Inherited::kNo));
    if (own.config.is_null() && own.mode.empty()) continue;
    archive.settings[scope] = own;
  }
  size_t bytes = 0;
  for (const std::string& subject : subjects) {
    const auto own = archive.settings.find(subject);
    TRY_ASSIGN(auto versions, own != archive.settings.end() && !own->second.alias().empty()
                                  ? list_aliased_versions(registry, subject)
                                  : list_versions(registry, subject, Deleted::kShow));
    for (SchemaVersion& version : versions) {
      bytes += json_text(schema_version_json(version)).size();
      archive.versions.push_back(std::move(version));
    }
    if (bytes > kMaxArchiveBytes) {
      return Problem{ExitCode::kFailed, "read the whole registry",
                     absl::StrCat("its schemas exceed ", kMaxArchiveBytes >> 20, " MiB"),
                     "an export file has this limit", "copy the topic _schemas instead"};
    }
  }
  return archive;
}

std::string archive_text(const RegistryArchive& archive) {
  std::vector<std::string> scopes, versions;
  for (const auto& [scope, own] : archive.settings) {
    Json item{{"scope", scope}};
    if (!own.config.is_null()) item["config"] = own.config;
    if (!own.mode.empty()) item["mode"] = own.mode;
    scopes.push_back("\n" + json_text(item));
  }
  for (const SchemaVersion& version : archive.versions) {
    versions.push_back("\n" + json_text(schema_version_json(version)));
  }
  return absl::StrCat("{\"format\":\"", kArchiveFormat, "\",\"settings\":[",
                      absl::StrJoin(scopes, ","), "\n],\"versions\":[",
                      absl::StrJoin(versions, ","), "\n]}\n");
}

absl::StatusOr<RegistryArchive> parse_archive(const std::string& text) {
  ASSIGN_OR_RETURN(const Json file, parse_document(text));
  if (!file.contains("format") || file["format"] != kArchiveFormat) {
    return absl::InvalidArgumentError(absl::StrCat("its \"format\" is not ", kArchiveFormat));
  }
  RegistryArchive archive;
  RETURN_IF_ERROR(read_items(file, "settings", archive, read_scope));
  RETURN_IF_ERROR(read_items(file, "versions", archive, read_archived_version));
  return archive;
}

}  // namespace barnabas::client
