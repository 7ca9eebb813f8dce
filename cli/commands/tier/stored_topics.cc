#include "cli/commands/tier/stored_topics.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/tier/closing_markers.h"
#include "broker/tier/objects/manifest.h"
#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "cli/commands/tier/store_access.h"
#include "common/status.h"
#include "metadata/tiered_store.h"

namespace barnabas::cli {
namespace {

// The owner may still be running, and delete a manifest or an object between two of our requests.
constexpr int kMaxFolderReads = 2;

using NewestManifest = absl::StatusOr<std::optional<tier::FoundManifest>>;

absl::StatusOr<std::set<int32_t>> list_partitions(tier::Store& store, const std::string& folder) {
  ASSIGN_OR_RETURN(const std::vector<std::string> folders, store.folders(folder));
  std::set<int32_t> out;
  for (const std::string& one : folders) {
    const std::string rest = one.substr(folder.size());
    int32_t index = 0;
    if (absl::SimpleAtoi(rest.substr(0, rest.size() - 1), &index) && index >= 0 &&
        index < INT32_MAX && rest == absl::StrCat(index, "/")) {
      out.insert(index);
    }
  }
  return out;
}

// The end that the name of the newest manifest states, whether that one is usable or not.
int64_t newest_named_end(const std::vector<storage::ObjectEntry>& listing) {
  tier::ObjectName newest;
  for (const storage::ObjectEntry& entry : listing) {
    if (!entry.key.ends_with(tier::kManifestSuffix)) continue;
    newest = std::max(newest, tier::ObjectName::parse(entry.key).value_or(tier::ObjectName()));
  }
  return newest.offset.value();
}

NewestManifest read_newest_manifest(tier::Store& store, const std::string& folder,
                                    int64_t& named_end, bool& has_records) {
  for (int reads = 1;; ++reads) {
    ASSIGN_OR_RETURN(const auto listing, list_objects(store, folder));
    named_end = newest_named_end(listing);
    has_records = std::ranges::any_of(listing, [](const storage::ObjectEntry& entry) {
      return entry.key.ends_with(tier::kRecordsSuffix);
    });
    NewestManifest found = tier::find_newest_manifest(store, listing);
    const bool suspect =
        found.ok() ? found->has_value() && (!(*found)->missing.empty() ||
                                            tier::end_of((*found)->manifest).value() < named_end)
                   : absl::IsDataLoss(found.status());
    if (!suspect || reads == kMaxFolderReads) return found;
  }
}

// find_newest_manifest() does not look for the objects that the owner itself had imported.
absl::Status add_missing_imports(tier::Store& store, tier::FoundManifest& found) {
  const tier::Manifest& manifest = found.manifest;
  const std::string own = tier::folder_of(manifest.key());
  std::string listed;
  ObjectSizes sizes;
  for (int i = 0; i < manifest.objects_size(); ++i) {
    const std::string key = tier::key_of(manifest, manifest.objects(i));
    if (key.starts_with(own)) continue;
    if (const std::string folder = tier::folder_of(key); folder != listed) {
      absl::StatusOr<ObjectSizes> listing = list_object_sizes(store, folder);
      // Its owner has neither a marker nor any object.
      if (absl::IsFailedPrecondition(listing.status())) listing = ObjectSizes();
      ASSIGN_OR_RETURN(sizes, std::move(listing));
      listed = folder;
    }
    const auto size = sizes.find(key);
    if (size == sizes.end() || size->second != manifest.objects(i).size()) {
      found.missing.push_back(i);
    }
  }
  std::ranges::sort(found.missing);
  return absl::OkStatus();
}

void add_stored_partition(int32_t index, const tier::FoundManifest& found, StoredTopic& topic) {
  const tier::Manifest& manifest = found.manifest;
  if (topic.name.empty() || manifest.written_ms() > topic.written_ms) {
    topic.name = manifest.topic();
    topic.cluster_id = manifest.cluster_id();
    topic.replication_factor = manifest.replication_factor();
    topic.written_ms = manifest.written_ms();
    topic.configs.clear();
    for (const auto& config : manifest.configs()) topic.configs[config.key()] = config.value();
  }
  topic.partitions = std::max(topic.partitions, manifest.partitions());
  topic.missing_objects += std::ssize(found.missing);
  for (const int i : found.missing) {
    if (topic.missing.size() == kMaxListedMissingObjects) break;
    const proto::TierObject& object = manifest.objects(i);
    topic.missing.push_back({index, std::max(object.first(), manifest.start()), object.end(),
                             tier::key_of(manifest, object)});
  }
  if (manifest.objects().empty()) return;
  const metadata::TierState state = tier::state_of(manifest, /*manifest_bytes=*/0);
  topic.offsets += std::min(state.end.value() - state.start.value(), INT64_MAX - topic.offsets);
  topic.bytes += std::min(state.bytes, INT64_MAX - topic.bytes);
  topic.ranges[index] = {state.start.value(), state.end.value()};
  for (const proto::TierObject& object : manifest.objects()) {
    topic.object_folders.insert(topic_folder_of(tier::key_of(manifest, object)));
  }
  const proto::TierObject& first = manifest.objects(0);
  topic.oldest_object_ms = std::min(topic.oldest_object_ms, tier::newest_ms(first));
  topic.bytes_after_first_object = std::max(
      topic.bytes_after_first_object, state.bytes - static_cast<int64_t>(first.record_bytes()));
}

absl::Status describe_end(tier::Store& store, int32_t index, const tier::Manifest& manifest,
                          int64_t named_end, StoredTopic& topic) {
  const int64_t end = tier::end_of(manifest).value();
  if (end < named_end) topic.left_out[index] = {end, named_end};
  const absl::StatusOr<bool> is_cut = tier::may_end_in_transaction(store, manifest);
  // An unreadable last object returns none of its records.
  if (absl::IsDataLoss(is_cut.status())) return absl::OkStatus();
  if (is_cut.value_or(false)) topic.transactional.push_back(index);
  return is_cut.status();
}

absl::Status add_derived_partition(tier::Store& store, int32_t index, StoredTopic& topic) {
  ASSIGN_OR_RETURN(const auto listing, list_objects(store, absl::StrCat(topic.folder, index, "/")));
  const NewestManifest found = tier::derive_manifest(store, listing);
  if (absl::IsDataLoss(found.status())) {
    topic.derive_error = std::string(found.status().message());
    return absl::OkStatus();
  }
  if (!found.ok() || !found->has_value()) return found.status();
  add_stored_partition(index, **found, topic);
  topic.partitions = std::max(topic.partitions, index + 1);
  return describe_end(store, index, (*found)->manifest, /*named_end=*/0, topic);
}

// False if the topic is not wanted, or has just been deleted.
absl::StatusOr<bool> read_stored_topic(tier::Store& store, const std::set<int32_t>& partitions,
                                       absl::FunctionRef<bool(const std::string&)> is_wanted,
                                       StoredTopic& topic) {
  for (const int32_t index : partitions) {
    int64_t named_end = 0;
    bool has_records = false;
    NewestManifest found =
        read_newest_manifest(store, absl::StrCat(topic.folder, index, "/"), named_end, has_records);
    if (absl::IsDataLoss(found.status())) {
      topic.damaged.push_back(index);
    } else {
      RETURN_IF_ERROR(found.status());
      if (!found->has_value()) {
        if (has_records) topic.manifest_lost.push_back(index);
        continue;
      }
      if (!is_wanted((*found)->manifest.topic())) return false;
      RETURN_IF_ERROR(add_missing_imports(store, **found));
      add_stored_partition(index, **found, topic);
      RETURN_IF_ERROR(describe_end(store, index, (*found)->manifest, named_end, topic));
    }
    topic.with_manifest.insert(index);
    topic.partitions = std::max(topic.partitions, index + 1);
  }
  // Only a manifest has the topic's name and settings.
  if (topic.name.empty()) return !topic.with_manifest.empty() || !topic.manifest_lost.empty();
  for (const int32_t index : topic.manifest_lost) {
    RETURN_IF_ERROR(add_derived_partition(store, index, topic));
  }
  return true;
}

}  // namespace

std::string topic_folder_of(const std::string& key) {
  return key.substr(0, key.find('/', key.find('/') + 1) + 1);
}

absl::StatusOr<std::vector<StoredTopic>> find_stored_topics(
    tier::Store& store, const std::string& owner,
    absl::FunctionRef<bool(const std::string& name)> is_wanted) {
  ASSIGN_OR_RETURN(const std::vector<std::string> folders, store.folders(owner + "/"));
  std::vector<StoredTopic> out;
  size_t all_partitions = 0;
  for (const std::string& folder : folders) {
    if (!metadata::is_topic_tier_folder(folder)) continue;
    ASSIGN_OR_RETURN(const std::set<int32_t> partitions, list_partitions(store, folder));
    all_partitions += partitions.size();
    if (all_partitions > kMaxStoredPartitions) {
      return absl::ResourceExhaustedError(
          absl::StrCat("owner ", owner, " has over ", kMaxStoredPartitions, " partitions"));
    }
    StoredTopic topic;
    topic.owner = owner;
    topic.folder = folder;
    ASSIGN_OR_RETURN(const bool wanted, read_stored_topic(store, partitions, is_wanted, topic));
    if (wanted) out.push_back(std::move(topic));
  }
  return out;
}

}  // namespace barnabas::cli
