// barnabas tier folders. No cluster deletes another owner's folder, so an operator must know which
// ones are still read.

#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/table.h"
#include "cli/commands/tier/restore_plan.h"
#include "cli/commands/tier/store_access.h"
#include "cli/commands/tier/stored_topics.h"
#include "cli/output/json_text.h"
#include "client/operations/tiers.h"
#include "common/status.h"

namespace barnabas::cli {
namespace {

constexpr char kFolderAdvice[] =
    "keep the folders of this cluster, and imported ones. No topic here reads the others, but "
    "their "
    "owner may still run, as the original does after a rehearsal. Delete one only if its owner is "
    "gone for good, and you will not restore it";

absl::StatusOr<std::vector<StoredTopic>> all_stored_topics(tier::Store& store) {
  ASSIGN_OR_RETURN(const std::vector<Uuid> owners, store.owners());
  std::vector<StoredTopic> out;
  for (const Uuid& owner : owners) {
    ASSIGN_OR_RETURN(auto some, find_stored_topics(store, owner.text(),
                                                   [](const std::string&) { return true; }));
    out.insert(out.end(), std::make_move_iterator(some.begin()),
               std::make_move_iterator(some.end()));
  }
  return out;
}

class FolderUses {
 public:
  FolderUses(const proto::DescribeClusterAnswer& cluster,
             const std::vector<proto::TopicView>& topics, const std::vector<StoredTopic>& stored)
      : cluster_id_(cluster.cluster_id()), owner_(cluster.tier_owner()) {
    std::set<std::string> unseen;  // committed folders that the store does not show
    for (const proto::TopicView& topic : topics) {
      for (const proto::PartitionView& partition : topic.partitions()) {
        const std::string& key = partition.tier().manifest();
        if (client::awaits_import(partition)) {
          // A recovery may import from any owner of the topic.
          is_certain_ = false;
        } else if (!key.empty()) {
          unseen.insert(topic_folder_of(key));
        }
      }
    }
    for (const StoredTopic& one : stored) {
      if (!one.with_manifest.empty()) unseen.erase(one.folder);
      is_certain_ = is_certain_ && one.damaged.empty();
      for (const std::string& folder : one.object_folders) {
        if (folder != one.folder) imported_.insert(folder);
      }
    }
    is_certain_ = is_certain_ && unseen.empty();
  }

  std::string of(const StoredTopic& stored) const {
    if (stored.owner == owner_) return "this cluster";
    if (imported_.contains(stored.folder)) return "imported";
    if (!is_certain_ || stored.with_manifest.empty()) return "unknown";
    if (stored.cluster_id != cluster_id_) return "other cluster";
    return owner_.empty() ? "unknown" : "earlier owner";
  }

 private:
  std::string cluster_id_;
  std::string owner_;               // empty: it has none, or it is not known
  std::set<std::string> imported_;  // by a topic of any cluster
  bool is_certain_ = true;          // no further folder can be imported
};

int tier_folders(const Context& context, tier::Store& store) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto cluster,
                 context.client.describe_cluster("ask for the cluster's ID"));
  ASSIGN_OR_FAIL(output, const auto topics, client::tiered_topics(context.client, {}));
  const absl::StatusOr<std::vector<StoredTopic>> stored = all_stored_topics(store);
  if (!stored.ok()) return output.fail(store_problem(store, stored.status()));

  const FolderUses uses(cluster, topics, *stored);
  Table table({{"folder"}, {"topic"}, {"use"}, {"last written"}, {"cluster"}});
  Json folders = Json::array();
  bool any_unknown = false;
  for (const StoredTopic& one : *stored) {
    const std::string use = uses.of(one);
    any_unknown = any_unknown || use == "unknown";
    table.add({one.folder, one.with_manifest.empty() ? "(no manifest)" : escape_text(one.name), use,
               one.written_ms < 0 ? "" : written_text(one.written_ms),
               escape_text(one.cluster_id)});
    folders.push_back(client::packed({{"folder", one.folder},
                                      {"topic", one.name},
                                      {"use", use},
                                      {"written_ms", one.written_ms},
                                      {"cluster_id", one.cluster_id}}));
  }
  if (output.data()) {
    output.print_data(Json{{"folders", folders}}, "folders");
  } else {
    output.print(table);
    output.note(kFolderAdvice);
  }
  if (!any_unknown) return 0;
  output.note(
      "keep the unknown ones: an import is pending, a manifest is damaged or missing, or this "
      "cluster has no owner ID yet");
  return static_cast<int>(ExitCode::kPartial);
}

}  // namespace

void define_tier_folders(Command& command) { run_with_store(command, tier_folders); }

}  // namespace barnabas::cli
