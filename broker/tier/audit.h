// Jobs that compare the store with a partition's committed tier. They only read.

#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/tier/objects/manifest.h"

namespace barnabas::tier {

// An object that the manifest lists and the store cannot supply.
struct Loss {
  std::string key;
  Offset first;
  Offset end;
  std::string error;
  bool needs_read = false;  // a listing does not show the loss
};

struct AuditScope {
  std::string folder;  // the partition's
  metadata::TierState tier;
  ManifestPtr manifest;  // null: it is lost
  // The job has failed so often that any error of an object counts, while the marker can be read.
  bool blames_objects = false;
};

struct Audit {
  std::vector<Loss> losses;   // ascending
  std::string lost_manifest;  // its key; empty: it is sound
  // The folder has objects of versions that the metadata does not know.
  bool store_is_ahead = false;
};

// Lists the objects, and reads the manifest. It reads the `suspects`, and the objects in `failed`
// or marked as unreadable until one of those fails again.
absl::StatusOr<Audit> audit(Store& store, const AuditScope& scope,
                            const std::set<std::string>& suspects,
                            const std::set<std::string>& failed);

struct Confirmation {
  Offset end;   // the store has the records below it
  Audit found;  // why it ends early, if that is known
};

// Reads the footers of the objects that hold [from, end), and with `reads_records` those records.
absl::StatusOr<Confirmation> confirm(Store& store, const AuditScope& scope, Offset from, Offset end,
                                     bool reads_records);

}  // namespace barnabas::tier
