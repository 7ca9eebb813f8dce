// The requests of Confluent's REST API.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/registry/registry_client.h"
#include "client/registry/schema_version.h"

namespace barnabas::client {

enum class Deleted { kHide, kShow };  // soft-deleted subjects and versions

// Of all contexts, sorted.
Result<std::vector<std::string>> list_subjects(RegistryClient& registry, Deleted deleted);
// Such as ":.staging:". Without the default context.
Result<std::vector<std::string>> list_contexts(RegistryClient& registry);
// Ascending.
Result<std::vector<int32_t>> list_version_numbers(RegistryClient& registry,
                                                  const std::string& subject, Deleted deleted);
// All versions of a subject, with `deleted` set even if the registry does not send that field.
Result<std::vector<SchemaVersion>> list_versions(RegistryClient& registry,
                                                 const std::string& subject, Deleted deleted);
// The same for a subject whose config has an alias, which hides them from list_versions().
Result<std::vector<SchemaVersion>> list_aliased_versions(RegistryClient& registry,
                                                         const std::string& subject);

// A number also finds a soft-deleted version. kLatestVersion finds the latest live one.
Result<SchemaVersion> get_version(RegistryClient& registry, const std::string& subject,
                                  int32_t version);
// `subject` selects the context, and may be empty. With `topic`, the brokers' registry takes the
// context in which that topic validates.
Result<SchemaVersion> get_by_id(RegistryClient& registry, int32_t id, const std::string& subject,
                                std::string_view topic = "");
Result<SchemaVersion> get_by_guid(RegistryClient& registry, const std::string& guid);
// The visible subjects that have or had a schema. `subject` and `topic` are as for get_by_id().
Result<std::vector<std::string>> subjects_of_id(RegistryClient& registry, int32_t id,
                                                const std::string& subject, std::string_view topic);
Result<std::vector<std::string>> subjects_of_guid(RegistryClient& registry,
                                                  const std::string& guid);

// Returns `version` with its id and number. It may have them already, in IMPORT mode. Only
// then does the brokers' registry store an `unchecked` text, which it does not parse.
Result<SchemaVersion> register_version(RegistryClient& registry, SchemaVersion version,
                                       bool normalize, bool unchecked = false);

struct Verdict {
  bool is_compatible = false;
  std::vector<std::string> messages;
};
// Against one version, or else against those that the subject's level covers.
Result<Verdict> test_compatibility(RegistryClient& registry, const SchemaVersion& candidate,
                                   std::optional<int32_t> version, bool normalize);

// Deletes a version, or else the subject. Returns the numbers. A permanent deletion includes the
// soft one that must precede it.
Result<std::vector<int32_t>> delete_versions(RegistryClient& registry, const VersionName& name,
                                             bool permanent);

// A scope is a subject, a context such as ":.staging:", or empty for the default context.
struct ScopeSettings {
  Json config = nullptr;  // null: the scope has none of its own
  std::string mode = {};  // empty: likewise

  std::string level() const;
  std::string alias() const;
  bool validates_new_schemas() const;
};
enum class Inherited { kNo, kYes };
Result<ScopeSettings> get_settings(RegistryClient& registry, const std::string& scope,
                                   Inherited inherited);
// Sets the fields that `config` has. Null removes the scope's config.
Result<void> set_config(RegistryClient& registry, const std::string& scope, Json config);
// An empty mode removes the scope's own. `force` allows IMPORT in a scope that has schemas.
Result<void> set_mode(RegistryClient& registry, const std::string& scope, const std::string& mode,
                      bool force);

}  // namespace barnabas::client
