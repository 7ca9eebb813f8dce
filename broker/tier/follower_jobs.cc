#include "broker/tier/follower_jobs.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "broker/tier/rebuild.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

absl::Status add_committed_manifest(Store& store, AuditScope& scope) {
  ASSIGN_OR_RETURN(
      Manifest manifest,
      read_manifest(store, scope.tier.manifest, static_cast<uint64_t>(scope.tier.manifest_bytes)));
  scope.manifest = std::make_shared<const Manifest>(std::move(manifest));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Confirmation> confirm_as_follower(Store& store, AuditScope scope, Offset from,
                                                 Offset end, bool reads_records) {
  const absl::Status read = add_committed_manifest(store, scope);
  if (absl::IsDataLoss(read)) return Confirmation{from, {{}, scope.tier.manifest}};
  RETURN_IF_ERROR(read);
  return confirm(store, scope, from, end, reads_records);
}

absl::StatusOr<Written> upload_last_copies(Store& store, const broker::TierSettings& settings,
                                           const TierSource& replica, AuditScope scope,
                                           const NextManifest& next, const std::string& suspect,
                                           Offset below) {
  absl::Status outdated = absl::AbortedError("the tier has changed");
  const absl::Status read = add_committed_manifest(store, scope);
  if (absl::IsDataLoss(read)) return outdated;
  RETURN_IF_ERROR(read);
  ASSIGN_OR_RETURN(const Audit found, audit(store, scope, {suspect}, {}));
  if (found.store_is_ahead || !found.lost_manifest.empty()) return outdated;  // S76

  const Offset start = std::max(replica.work().local_start, scope.tier.start);
  const Offset end = replica.shared_end(*scope.manifest);
  std::set<std::string> keys;
  for (const Loss& loss : found.losses) {
    if (loss.end <= start) continue;
    if (loss.first >= below || std::ssize(keys) == kMaxObjectsPerCommit) break;
    if (const Offset first = std::max(loss.first, start); first >= end) {
      if (!keys.empty()) break;
      return absl::DataLossError(
          absl::StrCat("its records from offset ", first.value(),
                       " on are after an open transaction, or may differ from the tiered ones"));
    }
    keys.insert(loss.key);
  }
  if (keys.empty()) return outdated;
  reached("tier: a follower uploads its copy of a lost object");
  return rebuild_objects(store, settings, replica, *scope.manifest, next, keys, start, end);
}

}  // namespace barnabas::tier
