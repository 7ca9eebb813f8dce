// Finds the topics in an object store without any metadata. It holds one partition's manifest at a
// time, and chooses it as the partition's leader will for its import.

#pragma once

#include <absl/functional/function_ref.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/tier/objects/store.h"

namespace barnabas::cli {

// Named limits: of one owner's partitions, and of the missing objects listed for one topic.
inline constexpr size_t kMaxStoredPartitions = 1'000'000;
inline constexpr size_t kMaxListedMissingObjects = 20;

// One topic folder. Its text comes from manifests, and is untrusted.
struct StoredTopic {
  struct MissingObject {
    int32_t partition = 0;
    int64_t first = 0;
    int64_t end = 0;
    std::string key;
  };

  struct Range {
    int64_t first = 0;
    int64_t end = 0;
  };

  std::string owner;
  std::string folder;  // OWNER/TOPIC_ID-GENERATION/
  // From the manifest that was written last. The name is empty if none is readable.
  std::string name;
  std::string cluster_id;
  int32_t replication_factor = 0;
  std::map<std::string, std::string> configs;
  int64_t written_ms = -1;

  int32_t partitions = 0;
  std::set<int32_t> with_manifest;     // readable or not
  std::vector<int32_t> damaged;        // none of their manifests is readable
  std::vector<int32_t> manifest_lost;  // they have records, but no manifest
  std::string derive_error;            // why the objects of one of those cannot be imported
  std::map<int32_t, Range> ranges;     // of the partitions that have records
  // Offsets after a partition's range that only a damaged or incomplete manifest lists.
  std::map<int32_t, Range> left_out;
  std::vector<int32_t> transactional;  // a transaction may span the end of their ranges
  int64_t offsets = 0;
  int64_t bytes = 0;
  int64_t missing_objects = 0;
  std::vector<MissingObject> missing;    // the first of them
  std::set<std::string> object_folders;  // the topic folders that hold its objects
  // Retention deletes an object once one of these exceeds its limit.
  int64_t oldest_object_ms = INT64_MAX;
  int64_t bytes_after_first_object = -1;  // the largest of any partition
};

// "OWNER/TOPIC_ID-GENERATION/" of a key or a partition's folder.
std::string topic_folder_of(const std::string& key);

// Only folders whose topic name `is_wanted` are read to their end and returned, and those that have
// objects but no readable manifest.
absl::StatusOr<std::vector<StoredTopic>> find_stored_topics(
    tier::Store& store, const std::string& owner,
    absl::FunctionRef<bool(const std::string& name)> is_wanted);

}  // namespace barnabas::cli
