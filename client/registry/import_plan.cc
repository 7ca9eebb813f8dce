#include "client/registry/import_plan.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "client/registry/loader.h"

namespace barnabas::client {
namespace {

using NameAndNumber = std::pair<std::string, int32_t>;
using VersionIndex = std::map<NameAndNumber, const SchemaVersion*>;

const SchemaVersion* find_in(const VersionIndex& index, const NameAndNumber& key) {
  const auto found = index.find(key);
  return found == index.end() ? nullptr : found->second;
}

ScopeSettings settings_in(const RegistryArchive& archive, const std::string& scope) {
  const auto found = archive.settings.find(scope);
  return found == archive.settings.end() ? ScopeSettings() : found->second;
}

// Registries differ in the order of keys, and in whether they print empty fields.
Json without_empty_fields(const Json& json) {
  if (!json.is_structured()) return json;
  std::map<std::string, Json> sorted;
  for (const auto& [key, value] : json.items()) {
    if (Json kept = without_empty_fields(value); !kept.is_null()) sorted[key] = std::move(kept);
  }
  return sorted.empty() ? Json() : Json(sorted);
}

bool is_same_json(const Json& a, const Json& b) {
  return without_empty_fields(a) == without_empty_fields(b);
}

bool has_fields_of(const Json& config, const Json& wanted) {
  for (const auto& [key, value] : wanted.items()) {
    if (!is_same_json(value, config.contains(key) ? config[key] : Json())) return false;
  }
  return true;
}

// 0 for a subject, 1 for a context, and 2 for the scope above all contexts.
int width_of(const std::string& scope) {
  return scope == kGlobalScope ? 2 : context_prefix(scope) == scope ? 1 : 0;
}

class ImportPlanner {
 public:
  ImportPlanner(const RegistryArchive& wanted, const RegistryArchive& present,
                bool takes_unreadable)
      : wanted_(wanted), present_(present), takes_unreadable_(takes_unreadable) {
    for (const SchemaVersion& version : present.versions) {
      stored_[{version.subject, version.version}] = &version;
      by_id_.emplace(NameAndNumber(context_prefix(version.subject), version.id), &version);
    }
    for (const SchemaVersion& version : wanted.versions) {
      if (!exported_.emplace(NameAndNumber(version.subject, version.version), &version).second) {
        conflict(version.name(), "the file has this version twice");
      }
    }
  }

  ImportPlan plan() && {
    for (const auto& [key, version] : exported_) check(*version);
    if (!plan_.conflicts.empty()) return std::move(plan_);
    for (const auto& [key, version] : exported_) add_in_order(*version);
    plan_versions();
    plan_configs();
    for (const std::string& subject : opened_) check_writable(subject);
    plan_modes();
    std::ranges::stable_sort(plan_.steps, {}, &ImportStep::kind);
    return std::move(plan_);
  }

 private:
  using enum ImportStep::Kind;

  void conflict(const std::string& name, const std::string& why) {
    plan_.conflicts.push_back(absl::StrCat(name, ": ", why));
  }

  Result<LoadedSchema> load(const SchemaVersion& version) const {
    return load_schema(version, [&](const std::string& subject, int32_t number) {
      const SchemaVersion* found = find_in(exported_, {subject, number});
      if (found == nullptr) found = find_in(stored_, {subject, number});
      if (found != nullptr) return Result<SchemaVersion>(*found);
      return Result<SchemaVersion>(Problem{
          ExitCode::kNotFound, "",
          absl::StrCat("it refers to ", subject, ":", number, ", which is missing"), "", ""});
    });
  }

  // The registry may print a text differently than the source did.
  bool is_same_schema(const SchemaVersion& a, const SchemaVersion& b) const {
    if (a.type != b.type || !std::ranges::is_permutation(a.references, b.references) ||
        !is_same_json(a.metadata, b.metadata) || !is_same_json(a.rule_set, b.rule_set)) {
      return false;
    }
    if (a.text == b.text) return true;
    const auto left = load(a), right = load(b);
    return left.has_value() && right.has_value() &&
           left.value().parsed->normalized_text() == right.value().parsed->normalized_text();
  }

  void check(const SchemaVersion& version) {
    const SchemaVersion* stored = find_in(stored_, {version.subject, version.version});
    const SchemaVersion* holder =
        by_id_.emplace(NameAndNumber(context_prefix(version.subject), version.id), &version)
            .first->second;
    if (stored != nullptr && stored->id != version.id) {
      conflict(version.name(), absl::StrCat("it has id ", version.id, " in the file, but id ",
                                            stored->id, " in the registry"));
    } else if (!is_same_schema(version, *holder)) {
      conflict(version.name(),
               absl::StrCat("its id ", version.id, " belongs to another schema, ", holder->name()));
    } else if (stored == nullptr) {
      const auto loaded = load(version);
      if (loaded) return;
      unreadable_.insert(&version);
      if (!version.deleted && !takes_unreadable_)
        conflict(version.name(), loaded.error().came_back);
    }
  }

  // check() has bounded the depth of the versions that are not stored yet.
  void add_in_order(const SchemaVersion& version, size_t depth = 0) {
    if (depth > kMaxReferenceDepth || !visited_.insert(&version).second) return;
    for (const SchemaReference& reference : version.references) {
      const SchemaVersion* target = find_in(
          exported_, {referenced_subject(version.subject, reference.subject), reference.version});
      if (target != nullptr) add_in_order(*target, depth + 1);
    }
    ordered_.push_back(&version);
  }

  void add_step(ImportStep step) {
    if (width_of(step.scope) == 0 && opened_.insert(step.scope).second &&
        settings_in(present_, step.scope).mode != "IMPORT") {
      plan_.steps.push_back({kOpen, step.scope, nullptr, {.mode = "IMPORT"}});
    }
    plan_.steps.push_back(std::move(step));
  }

  void plan_versions() {
    std::vector<const SchemaVersion*> to_delete;
    for (const SchemaVersion* version : ordered_) {
      const SchemaVersion* stored = find_in(stored_, {version->subject, version->version});
      const bool adds = stored == nullptr || (stored->deleted && !version->deleted);
      const bool deletes = version->deleted && (stored == nullptr || !stored->deleted);
      if (adds) add_step({kAdd, version->subject, version, {}, unreadable_.contains(version)});
      if (deletes) to_delete.push_back(version);
      if ((adds || deletes) && !settings_in(present_, version->subject).alias().empty()) {
        conflict(version->name(), "the subject is an alias in the registry");
      }
    }
    for (auto at = to_delete.rbegin(); at != to_delete.rend(); ++at) {
      add_step({kDelete, (*at)->subject, *at});
    }
  }

  void plan_configs() {
    for (const auto& [scope, own] : wanted_.settings) {
      if (own.config.is_null() || has_fields_of(settings_in(present_, scope).config, own.config)) {
        continue;
      }
      add_step({kConfig, scope, nullptr, own});
      if (width_of(scope) > 0 && settings_in(present_, scope).mode.starts_with("READONLY")) {
        conflict(scope.empty() ? "the registry" : scope, "its config differs, but it is read-only");
      }
    }
  }

  void check_writable(const std::string& subject) {
    for (const std::string& scope : {std::string(kGlobalScope), context_prefix(subject)}) {
      if (settings_in(present_, scope).mode != "READONLY_OVERRIDE") continue;
      return conflict(subject, "the registry's mode is READONLY_OVERRIDE");
    }
  }

  void plan_modes() {
    std::set<std::pair<int, std::string>> scopes;
    for (const auto& [scope, own] : wanted_.settings) scopes.emplace(width_of(scope), scope);
    for (const SchemaVersion& version : wanted_.versions) scopes.emplace(0, version.subject);
    for (const auto& [width, scope] : scopes) {
      const ScopeSettings own = settings_in(wanted_, scope);
      const std::string now =
          opened_.contains(scope) ? "IMPORT" : settings_in(present_, scope).mode;
      if (own.mode != now && (width == 0 || !own.mode.empty())) {
        plan_.steps.push_back({kMode, scope, nullptr, own});
      }
    }
  }

  const RegistryArchive& wanted_;
  const RegistryArchive& present_;
  const bool takes_unreadable_;
  VersionIndex exported_, stored_;  // by subject and version
  VersionIndex by_id_;              // by context and id
  std::set<const SchemaVersion*> visited_, unreadable_;
  std::vector<const SchemaVersion*> ordered_;
  std::set<std::string> opened_;
  ImportPlan plan_;
};

}  // namespace

ImportPlan plan_import(const RegistryArchive& wanted, const RegistryArchive& present,
                       bool takes_unreadable) {
  return ImportPlanner(wanted, present, takes_unreadable).plan();
}

Result<void> run_import_step(RegistryClient& registry, const ImportStep& step) {
  using enum ImportStep::Kind;
  if (step.kind == kConfig) return set_config(registry, step.scope, step.settings.config);
  if (step.kind == kAdd) {
    TRY_ASSIGN(const auto added,
               register_version(registry, *step.version, /*normalize=*/false, step.is_unchecked));
    if (added.id == step.version->id) return {};
    return Problem{ExitCode::kFailed, "import " + step.version->name(),
                   absl::StrCat("it got id ", added.id, " instead of ", step.version->id),
                   "the registry ignores IMPORT mode", "import into another registry"};
  }
  if (step.kind == kDelete) {
    TRY(delete_versions(registry, {step.scope, step.version->version}, false));
    return {};
  }
  return set_mode(registry, step.scope, step.settings.mode, /*force=*/true);
}

}  // namespace barnabas::client
