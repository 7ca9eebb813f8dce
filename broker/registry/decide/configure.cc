#include "broker/registry/decide/configure.h"

#include <array>

#include "broker/registry/decide/checks.h"
#include "broker/registry/decide/errors.h"
#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

// The widest first.
std::array<std::string, 3> scopes_of(const std::string& subject) {
  return {name_of_context(kGlobalContext), name_of_context(context_of(subject)), subject};
}

bool has_defaults(const std::string& subject) {
  return subject.empty() || subject == name_of_context(kGlobalContext);
}

absl::Status check_new_setting(const Environment& env, const std::string& subject) {
  RETURN_IF_ERROR(check_name(env, subject));
  // A full registry must still be able to become read-only.
  if (has_defaults(subject)) return absl::OkStatus();
  return check_limit("configs and modes", env.store.totals().settings + 1, env.limits.settings);
}

bool has_live_versions(const Store& store, const std::string& scope) {
  if (!is_context(scope)) return store.latest_live(scope) != nullptr;
  bool found = false;
  store.for_each_subject(context_of(scope) == kGlobalContext ? kAnyContext : scope,
                         [&](const std::string& subject, const Versions&) {
                           found = found || store.latest_live(subject) != nullptr;
                         });
  return found;
}

template <class Setting>
absl::StatusOr<Decision<Setting>> delete_setting(const Environment& env, const Key& key,
                                                 absl::StatusOr<Setting> old) {
  if (!old.ok()) return unknown_subject(key.subject);
  Decision<Setting> decision{*std::move(old)};
  env.store.add_tombstones(key, decision.records);
  RETURN_IF_ERROR(check_batch(env.limits, decision.records));
  return decision;
}

}  // namespace

Config effective_config(const Store& store, const std::string& subject) {
  Config config;
  for (const std::string& scope : scopes_of(subject)) {
    if (const Config* own = store.config(scope)) config.update(*own);
  }
  return config;
}

Mode effective_mode(const Store& store, const std::string& subject) {
  Mode mode = Mode::kReadWrite;
  for (const std::string& scope : scopes_of(subject)) {
    const Mode* own = store.mode(scope);
    if (own != nullptr && mode != Mode::kReadOnlyOverride) mode = *own;
  }
  return mode;
}

absl::StatusOr<Config> get_config(const Store& store, const std::string& subject, bool inherit) {
  const Config* own = store.config(subject);
  if (own == nullptr && !inherit && !has_defaults(subject)) {
    return refuse(Error::kNoConfig, "Subject ", quote(subject), " has no config of its own");
  }
  const Config effective = effective_config(store, subject);
  Config config = own == nullptr || inherit ? effective : *own;
  config.set_level(effective.level());  // clients expect the field
  return config;
}

absl::StatusOr<Mode> get_mode(const Store& store, const std::string& subject, bool inherit) {
  const Mode effective = effective_mode(store, subject);
  if (store.mode(subject) == nullptr && !inherit && !has_defaults(subject)) {
    return refuse(Error::kNoMode, "Subject ", quote(subject), " has no mode of its own");
  }
  return effective;
}

absl::StatusOr<Records> update_config(const Environment& env, const std::string& subject,
                                      const Config& changes) {
  RETURN_IF_ERROR(check_not_read_only(env.store, subject));
  const Config* old = env.store.config(subject);
  if (old == nullptr) RETURN_IF_ERROR(check_new_setting(env, subject));
  Config config = old == nullptr ? Config() : *old;
  const size_t old_bytes = config.bytes();
  config.update(changes);
  if (config.bytes() > old_bytes) {
    RETURN_IF_ERROR(check_limit("bytes in a config", config.bytes(), env.limits.contract_bytes));
    RETURN_IF_ERROR(check_total_bytes(env, config.bytes() - old_bytes));
  }
  Records records{config_record(subject, config)};
  RETURN_IF_ERROR(check_batch(env.limits, records));
  return records;
}

absl::StatusOr<Records> set_mode(const Environment& env, const std::string& subject, Mode mode,
                                 bool force) {
  if (env.store.mode(subject) == nullptr) RETURN_IF_ERROR(check_new_setting(env, subject));
  if (mode == Mode::kImport && !force && effective_mode(env.store, subject) != Mode::kImport &&
      has_live_versions(env.store, subject)) {
    return refuse(Error::kNotPermitted,
                  "Cannot start an import where schemas exist: delete them, or pass force=true");
  }
  return Records{mode_record(subject, mode)};
}

absl::StatusOr<Decision<Config>> delete_config(const Environment& env, const std::string& subject) {
  RETURN_IF_ERROR(check_not_read_only(env.store, subject));
  return delete_setting(env, {KeyType::kConfig, subject}, get_config(env.store, subject, false));
}

absl::StatusOr<Decision<Mode>> delete_mode(const Environment& env, const std::string& subject) {
  return delete_setting(env, {KeyType::kMode, subject}, get_mode(env.store, subject, false));
}

}  // namespace barnabas::registry
