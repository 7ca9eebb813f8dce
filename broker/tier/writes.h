// The steps of the jobs that write a new version of a partition's tier.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/config/tier_settings.h"
#include "broker/tier/objects/manifest.h"
#include "broker/tier/replica/tier_source.h"
#include "common/random.h"

namespace barnabas::tier {

// Named limit: one commit adds at most this many objects.
inline constexpr int kMaxObjectsPerCommit = 8;

// The manifest that a leader is about to write.
struct NextManifest {
  std::string folder;  // the partition's
  int64_t version = 0;
  LeaderEpoch epoch;
  Manifest head;      // the fields that describe the topic, the time and the start
  uint64_t seed = 0;  // for the random part of names
  // Gets each key before its PUT, for discard_attempt().
  std::shared_ptr<std::vector<std::string>> attempted =
      std::make_shared<std::vector<std::string>>();
};

struct Written {
  ManifestPtr manifest;
  size_t manifest_bytes = 0;
};

// Gives `into` the objects of `from` that end after the start of `into`.
void take_objects(const Manifest& from, Manifest& into);
// For a `.log` object that begins at `first`.
std::string new_records_key(const NextManifest& next, Offset first, Random& random);
absl::Status put_object(Store& store, const NextManifest& next, const std::string& key,
                        const std::string& bytes);

struct RecordsToWrite {
  Offset from;
  Offset end;
  size_t max_bytes = 0;
  bool is_first = false;  // of its manifest, so that its first batch may begin before `from`
  bool is_whole = false;  // fail, rather than end early at a damaged local batch
};
struct WrittenRecords {
  std::string key;
  ObjectBuilder::Built object;
};
// Uploads one object from the local log. It may end early.
absl::StatusOr<WrittenRecords> write_records(Store& store, const broker::TierSettings& settings,
                                             const TierSource& replica, const NextManifest& next,
                                             const RecordsToWrite& records, Random& random);
// The entry of an object that does not exist, so that reads of its offsets fail (S45).
ObjectBuilder::Built absent_object(Offset first, Offset end, int64_t newest_ms);
absl::StatusOr<Written> write_manifest(Store& store, const NextManifest& next, Manifest manifest,
                                       Random& random);

// Deletes the objects of a failed job, and clears `keys`. An error: they can be neither deleted nor
// read, so another attempt would only add to them.
absl::Status discard_attempt(Store& store, std::vector<std::string>& keys);

}  // namespace barnabas::tier
