#include "cli/commands/tier/restore_plan.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/time/time.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/tier/objects/manifest.h"
#include "cli/commands/tier/store_access.h"
#include "cli/output/duration.h"
#include "client/operations/tiers.h"
#include "client/operations/topics.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::cli {
namespace {

constexpr size_t kMaxNamedPartitions = 10;  // in one message

// The topics of the cluster that is being restored.
struct TargetCluster {
  std::map<std::string, proto::TopicView> topics;  // with partitions only if tiered
  std::set<std::string> ids;                       // as text
  std::string owner;                               // empty: it has none, or it is not known

  void add(const proto::TopicView& topic) {
    proto::TopicView& kept = topics[topic.name()];
    if (!client::is_tiered(topic)) return;
    kept = topic;
    ids.insert(Uuid::from_bytes(topic.id()).value_or(Uuid()).text());
  }

  // Also true for its folder from before a disaster recovery, and for an upload not yet committed.
  bool has_topic_of(const StoredTopic& stored) const {
    return ids.contains(stored.folder.substr(stored.owner.size() + 1, Uuid().text().size()));
  }
};

using FoldersByName = std::map<std::string, std::vector<StoredTopic>>;  // the newest first

Result<std::vector<std::string>> choose_owners(tier::Store& store, const TargetCluster& cluster,
                                               const std::string& wanted) {
  const absl::StatusOr<std::vector<Uuid>> all = store.owners();
  if (!all.ok()) return store_problem(store, all.status());
  std::vector<std::string> others;
  for (const Uuid& owner : *all) {
    if (owner.text() != cluster.owner) others.push_back(owner.text());
  }
  if (wanted.empty()) return others;
  if (std::ranges::count(others, wanted) > 0) return std::vector{wanted};
  return Problem{
      ExitCode::kNotFound, kRestoreTried,
      wanted == cluster.owner ? absl::StrCat("owner ", wanted, " is this cluster")
                              : absl::StrCat(store.url(), " has no owner ", escape_text(wanted)),
      "the store's other owners are: " + (others.empty() ? "none" : absl::StrJoin(others, ", ")),
      "barnabas tier restore --dry-run without --owner shows their topics"};
}

Result<FoldersByName> find_folders(tier::Store& store, const TargetCluster& cluster,
                                   const RestoreOptions& options, RestorePlan& plan) {
  TRY_ASSIGN(const auto owners, choose_owners(store, cluster, options.owner));
  FoldersByName out;
  for (const std::string& owner : owners) {
    auto found = find_stored_topics(store, owner, [&](const std::string& name) {
      return options.topics.empty() || std::ranges::count(options.topics, name) > 0;
    });
    if (!found.ok()) return store_problem(store, found.status());
    for (StoredTopic& topic : *found) {
      // After a recovery, such a folder may have records that the topic lacks.
      if (options.prefix.empty() && cluster.has_topic_of(topic)) continue;
      if (topic.name.empty()) {
        plan.skipped_folders.push_back(topic.folder);
        plan.warnings.push_back(absl::StrCat(
            topic.folder, " is skipped: ",
            topic.damaged.empty() ? "it has records but no manifest. Put a manifest back, unless "
                                    "its topic was deleted or its first upload failed"
                                  : "all its manifests are damaged"));
      } else {
        out[topic.name].push_back(std::move(topic));
      }
    }
  }
  for (auto& [name, folders] : out) {
    std::ranges::stable_sort(folders, std::greater(), &StoredTopic::written_ms);
  }
  return out;
}

Result<void> check_one_owner(const std::vector<StoredTopic>& folders) {
  std::set<std::string> seen;
  std::vector<std::string> owners;
  for (const StoredTopic& one : folders) {
    if (!seen.insert(one.owner).second) continue;
    owners.push_back(absl::StrCat(one.owner, " (cluster ", escape_text(one.cluster_id),
                                  ", last wrote it ", written_text(one.written_ms), ")"));
  }
  if (owners.size() == 1) return {};
  return Problem{ExitCode::kUsage, kRestoreTried,
                 absl::StrCat("several owners have a topic ", escape_text(folders[0].name), ": ",
                              absl::StrJoin(owners, ", ")),
                 "several clusters share the store, or one was restored or recovered",
                 "choose one with --owner ID"};
}

// These name brokers or damaged ranges of the other cluster.
bool is_cluster_specific(const std::string& key) {
  return key == metadata::kLeaderThrottledReplicas || key == metadata::kFollowerThrottledReplicas ||
         key == "discard.damaged.offsets";
}

void define_new_topic(const RestoreOptions& options, PlannedRestore& planned) {
  const StoredTopic& stored = planned.stored;
  proto::NewTopic& topic = planned.topic;
  topic.set_name(escape_text(options.prefix + stored.name));
  topic.set_partitions(stored.partitions);
  topic.set_replication_factor(options.replication_factor.value_or(stored.replication_factor));
  std::map<std::string, std::string> configs;
  for (const auto& [key, value] : stored.configs) {
    if (is_cluster_specific(key)) continue;
    if (const absl::Status status = metadata::check_topic_config(key, value); !status.ok()) {
      planned.warnings.push_back(absl::StrCat("a config is not copied: ", status.message()));
    } else {
      configs[key] = value;
    }
  }
  configs["remote.storage.enable"] = "true";
  for (const auto& [key, value] : options.configs) configs[key] = value;
  for (const auto& [key, value] : configs) {
    proto::ConfigEntry& entry = *topic.add_configs();
    entry.set_key(key);
    entry.set_value(value);
  }
}

// "partitions 1, 2 and 7 more". `some` has the first of `count`.
std::string partitions_text(std::vector<int32_t> some, int64_t count) {
  some.resize(std::min(some.size(), kMaxNamedPartitions));
  const int64_t more = count - std::ssize(some);
  return absl::StrCat(count == 1 ? "partition " : "partitions ", absl::StrJoin(some, ", "),
                      more > 0 ? absl::StrCat(" and ", more, " more") : "");
}

void warn_of_gaps(PlannedRestore& planned) {
  const StoredTopic& stored = planned.stored;
  std::vector<int32_t> empty;
  for (int32_t i = 0; i < stored.partitions && empty.size() < kMaxNamedPartitions; ++i) {
    if (!stored.with_manifest.contains(i) && !stored.ranges.contains(i)) empty.push_back(i);
  }
  std::vector<int32_t> derived = stored.manifest_lost;
  std::erase_if(derived, [&](int32_t index) { return !stored.ranges.contains(index); });
  if (!derived.empty()) {
    planned.warnings.push_back(
        partitions_text(derived, std::ssize(derived)) +
        " will be rebuilt from the objects: the store has no manifest. Trimmed records can return, "
        "and records that the other cluster had imported are left out");
  }
  if (!empty.empty()) {
    planned.warnings.push_back(
        partitions_text(
            empty, stored.partitions - std::ssize(stored.with_manifest) - std::ssize(derived)) +
        " will start empty: the store has no manifest");
  }
  for (const StoredTopic::MissingObject& one : stored.missing) {
    planned.warnings.push_back(absl::StrCat("offsets ", one.first, " to ", one.end - 1,
                                            " of partition ", one.partition,
                                            " cannot be read: ", one.key, " is missing or cut"));
  }
  if (const int64_t more = stored.missing_objects - std::ssize(stored.missing); more > 0) {
    planned.warnings.push_back(counted(more, "more object is", "more objects are") +
                               " missing; barnabas tier verify lists all after the restore");
  }
  size_t listed = 0;
  for (const auto& [index, range] : stored.left_out) {
    if (listed++ == kMaxListedMissingObjects) {
      planned.warnings.push_back(
          absl::StrCat("the same holds for more partitions, ", stored.left_out.size(), " in all"));
      break;
    }
    planned.warnings.push_back(
        absl::StrCat("offsets ", range.first, " to ", range.end - 1, " of partition ", index,
                     " are left out: its newest manifest is damaged, or lists a missing object"));
  }
  if (!stored.transactional.empty()) {
    planned.warnings.push_back(
        partitions_text(stored.transactional, std::ssize(stored.transactional)) +
        " may end inside a committed transaction; read_committed consumers then get only its "
        "uploaded part");
  }
}

void warn_of_retention(const client::Retention& defaults, int64_t now_ms, PlannedRestore& planned) {
  const StoredTopic& stored = planned.stored;
  const client::Retention retention = defaults.with(planned.topic.configs());
  const auto warn = [&](const char* key, int64_t limit, const std::string& detail) {
    planned.warnings.push_back(absl::StrCat(key, "=", limit, " deletes restored records at once",
                                            detail, "; to keep them, add --config ", key, "=-1"));
  };
  const int64_t age_ms = now_ms - std::max<int64_t>(0, stored.oldest_object_ms);
  if (retention.ms >= 0 && age_ms > retention.ms) {
    warn("retention.ms", retention.ms,
         absl::StrCat(" (the oldest are ", age_text(age_ms), " old)"));
  }
  if (retention.bytes >= 0 && stored.bytes_after_first_object >= retention.bytes) {
    warn("retention.bytes", retention.bytes, "");
  }
}

// Whether `existing` is importing this folder, or has objects of it.
Result<bool> is_restored_from(tier::Store& store, const proto::TopicView& existing,
                              const StoredTopic& stored) {
  for (const proto::PartitionView& partition : existing.partitions()) {
    const proto::TierView& view = partition.tier();
    if (client::awaits_import(partition)) return view.import_from().starts_with(stored.folder);
    if (view.foreign_end() == 0) continue;
    const absl::StatusOr<tier::Manifest> manifest =
        tier::read_manifest(store, view.manifest(), static_cast<uint64_t>(view.manifest_bytes()));
    if (absl::IsDataLoss(manifest.status())) continue;
    if (!manifest.ok()) return store_problem(store, manifest.status());
    return std::ranges::any_of(manifest->folders(), [&](const std::string& folder) {
      return stored.object_folders.contains(topic_folder_of(folder));
    });
  }
  // A folder without records leaves no trace in the topic.
  return client::is_tiered(existing) && stored.object_folders.empty();
}

// An import happens once, so a topic lacks what the other cluster has uploaded since.
void check_complete(const proto::TopicView& existing, PlannedRestore& planned) {
  std::map<int32_t, int64_t> imported_end;
  for (const proto::PartitionView& partition : existing.partitions()) {
    const proto::TierView& view = partition.tier();
    imported_end[partition.index()] =
        client::awaits_import(partition) ? INT64_MAX : std::max(view.foreign_end(), view.start());
  }
  std::vector<int32_t> behind;
  for (const auto& [index, range] : planned.stored.ranges) {
    const int64_t lacking = range.end - std::max(range.first, imported_end[index]);
    if (lacking <= 0) continue;
    planned.lacking += std::min(lacking, INT64_MAX - planned.lacking);
    behind.push_back(index);
  }
  if (behind.empty()) return;
  planned.result = Problem{
      ExitCode::kExists, "restore topic " + existing.name(),
      absl::StrCat("an earlier restore created it, and it lacks ",
                   counted(planned.lacking, "record", "records"), " of ",
                   partitions_text(behind, std::ssize(behind)), " in ", planned.stored.folder),
      "the other cluster uploaded them after that restore",
      "delete the topic, which leaves the other cluster's objects, and restore it again; to keep "
      "records that were written to it, restore under another name with --prefix"};
}

// Sets `exists` or `problem` if the topic is not to be created.
void check_restorable(tier::Store& store, const TargetCluster& cluster, PlannedRestore& planned) {
  const std::string& name = planned.topic.name();
  const std::string tried = "restore topic " + name;
  const StoredTopic& stored = planned.stored;
  if (const auto existing = cluster.topics.find(name); existing != cluster.topics.end()) {
    const Result<bool> restored = is_restored_from(store, existing->second, stored);
    planned.exists = restored.has_value() && restored.value();
    if (planned.exists) return check_complete(existing->second, planned);
    planned.result =
        !restored
            ? restored.error()
            : Problem{ExitCode::kExists, tried,
                      "a topic of this name exists, and has no records of " + stored.folder,
                      "a client has created it, or retention has deleted the restored records",
                      "delete that topic, or restore under another name with --prefix"};
  } else if (!stored.damaged.empty()) {
    planned.result =
        Problem{ExitCode::kPrecondition, tried,
                absl::StrCat("all manifests of ",
                             partitions_text(stored.damaged, std::ssize(stored.damaged)), " in ",
                             stored.folder, " are damaged"),
                "the store has changed them, or a newer release wrote them",
                "put a sound copy back, or move them away to restore those partitions empty"};
  } else if (!stored.derive_error.empty()) {
    planned.result = Problem{
        ExitCode::kPrecondition, tried, stored.derive_error,
        "a partition has no manifest, and a damaged object prevents its rebuild",
        "put the manifest or the object back, or move the object away to restore the others"};
  }
}

}  // namespace

std::string written_text(int64_t ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

Result<RestorePlan> plan_restore(const Context& context, tier::Store& store,
                                 const RestoreOptions& options) {
  TRY_ASSIGN(const auto described, context.client.describe_cluster("describe the cluster"));
  TargetCluster cluster;
  cluster.owner = described.tier_owner();
  const auto add = [&](const proto::TopicView& topic) { cluster.add(topic); };
  TRY(client::for_each_topic(context.client, /*partitions=*/true, add));
  TRY_ASSIGN(const auto defaults, client::default_retention(context.client));
  RestorePlan plan;
  TRY_ASSIGN(auto found, find_folders(store, cluster, options, plan));
  const auto not_found = [&](const std::string& what) {
    return Problem{
        ExitCode::kNotFound, kRestoreTried,
        absl::StrCat(store.url(), " has no ", what, " of another cluster",
                     plan.warnings.empty() ? "" : "; " + plan.warnings.front(),
                     plan.warnings.size() > 1
                         ? "; barnabas tier folders lists the other skipped folders"
                         : ""),
        "nothing had been uploaded, this is another store, or this cluster has the topic",
        "compare it with remote.storage.url in the other cluster's files; for the "
        "records from before a quorum recovery, add --prefix"};
  };
  for (const std::string& name : options.topics) {
    if (!found.contains(name)) return not_found("topic " + name);
  }
  if (found.empty()) return not_found("topic");

  for (auto& [name, folders] : found) {
    TRY(check_one_owner(folders));
    PlannedRestore& planned = plan.topics.emplace_back();
    planned.stored = std::move(folders.front());
    for (size_t i = 1; i < folders.size(); ++i) {
      planned.warnings.push_back(
          absl::StrCat("the most recently written folder is used, and not ", folders[i].folder,
                       ", which has the same topic name and was last written ",
                       written_text(folders[i].written_ms)));
    }
    define_new_topic(options, planned);
    check_restorable(store, cluster, planned);
    if (planned.exists || !planned.result) continue;
    warn_of_gaps(planned);
    warn_of_retention(defaults, context.now_ms, planned);
  }
  return plan;
}

}  // namespace barnabas::cli
