#include "metadata/settings/tier_settings.h"

#include <absl/strings/str_cat.h>

#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/tiered_store.h"

namespace barnabas::metadata {
namespace {

absl::Status check_tiering_is_possible(const Image& image) {
  bool any = false;
  for (const auto& [id, broker] : image.brokers()) {
    any |= has_tiered_store(broker);
    if (broker.fenced || has_tiered_store(broker)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("Tiered storage is disabled on broker ", id.value(),
                     ". Set remote.log.storage.system.enable=true and remote.storage.url on every "
                     "broker, and restart them."));
  }
  return any ? absl::OkStatus() : absl::InvalidArgumentError("No broker has tiered storage.");
}

absl::Status check_local_limit(const char* unit, int64_t local, int64_t total, bool copy_disabled) {
  if (local == kAsTotalRetention || local == total) return absl::OkStatus();
  if (total >= 0 && (local < 0 || local > total)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "local.retention.", unit, " (", local, ") exceeds retention.", unit, " (", total, ")."));
  }
  if (!copy_disabled) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("With remote.log.copy.disable=true, local.retention.", unit,
                   " must be -2 or equal to retention.", unit, "."));
}

}  // namespace

absl::Status check_tier_settings(const Image& image, bool is_internal, const ConfigMap& before,
                                 const ConfigMap& after) {
  constexpr char kEnable[] = "remote.storage.enable";
  if (!before.contains(kEnable) && !after.contains(kEnable)) return absl::OkStatus();
  const ConfigMap defaults = cluster_defaults(image.all_configs());
  const bool was_tiered = topic_settings(before, defaults).tiered;
  const TopicSettings next = topic_settings(after, defaults);
  if (!next.tiered) {
    if (!was_tiered || next.delete_on_disable) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "Disabling tiered storage deletes the records that are only in the object store. To do "
        "that, also set remote.log.delete.on.disable=true. To keep them and stop uploading, set "
        "remote.storage.enable=true and remote.log.copy.disable=true.");
  }
  // Coordinators load only the local log.
  if (is_internal) return absl::InvalidArgumentError("An internal topic cannot be tiered.");
  if (!was_tiered) RETURN_IF_ERROR(check_tiering_is_possible(image));
  ConfigMap untiered = after;
  untiered.erase(kEnable);
  // A default that changed later must not block other changes.
  if (topic_settings(untiered, was_tiered ? ConfigMap() : defaults).compacted) {
    return absl::InvalidArgumentError(
        "A compacted topic cannot be tiered: remote.storage.enable=true needs "
        "cleanup.policy=delete.");
  }
  RETURN_IF_ERROR(
      check_local_limit("ms", next.local_retention_ms, next.retention_ms, next.copy_disabled));
  return check_local_limit("bytes", next.local_retention_bytes, next.retention_bytes,
                           next.copy_disabled);
}

}  // namespace barnabas::metadata
