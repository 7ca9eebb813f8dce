// Loads manifests, footers and blocks from the store, on other threads.
//
// No call waits. kUnavailable means "not yet", also while the store fails: `wake` is called for the
// partition when it is worth asking again. kDataLoss means that an object is missing or damaged.
//
// Thread-safe. It never calls `wake` from inside a call, so the caller may hold a partition's lock.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/tier/objects/manifest.h"
#include "broker/tier/read/piece_cache.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "common/task_scope.h"
#include "metadata/image.h"

namespace barnabas::tier {

using metadata::TierState;
using metadata::TopicPartition;

class Loader {
 public:
  using FooterPtr = std::shared_ptr<const proto::TierFooter>;
  using BlockPtr = std::shared_ptr<const std::string>;
  struct Parts {
    Store* store;  // nullptr: this broker has none, and nothing ever loads
    Executor& loop;
    // Runs the first task on a thread that may block, and then the second on `loop`.
    std::function<void(Task, Task)> run;
    std::function<void(const TopicPartition&)> wake;  // on `loop`
    size_t cache_bytes;
  };
  // One object of one partition.
  struct Place {
    TopicPartition id;
    std::string key;
    const proto::TierObject& entry;
  };

  // The message of kUnavailable until the first attempt has ended.
  static constexpr char kBeingRead[] = "it is being read";

  explicit Loader(Parts parts) : parts_(std::move(parts)), pieces_(parts_.cache_bytes) {}

  // The manifest that `state` names, or an empty one.
  absl::StatusOr<ManifestPtr> manifest(const TopicPartition& id, const TierState& state)
      EXCLUDES(mutex_);
  absl::StatusOr<FooterPtr> footer(const Place& place) EXCLUDES(mutex_);
  absl::StatusOr<BlockPtr> block(const Place& place, const FooterPtr& footer, int index)
      EXCLUDES(mutex_);
  // These load only if no other read waits for room. nullptr: the footer is not there yet.
  FooterPtr footer_ahead(const Place& place) EXCLUDES(mutex_);
  void block_ahead(const Place& place, const FooterPtr& footer, int index) EXCLUDES(mutex_);
  // The caller is done with the block, or with the footer if `index` is PieceCache::kFooter.
  void release(const Place& place, int index) EXCLUDES(mutex_);

  // A manifest that this broker has written and may commit.
  void add_manifest(const TopicPartition& id, ManifestPtr manifest) EXCLUDES(mutex_);
  // Drops the partition's other manifests.
  void keep_only(const TopicPartition& id, const TierState& state) EXCLUDES(mutex_);
  void forget(const TopicPartition& id) EXCLUDES(mutex_);
  // Once a second, on the loop.
  void tick() EXCLUDES(mutex_);

  size_t cached_bytes() const EXCLUDES(mutex_);
  // The keys of the objects that readers could not get since the last call.
  std::vector<std::string> take_suspects(const TopicPartition& id) EXCLUDES(mutex_);
  // For each partition whose manifest is damaged, or says that records were lost: the error.
  std::map<TopicPartition, std::string> damage() const EXCLUDES(mutex_);

 private:
  struct HeldManifest {
    absl::StatusOr<ManifestPtr> manifest = absl::UnavailableError(kBeingRead);
    bool loading = false;
    Instant retry_at = Instant::min();
  };
  using Load = absl::AnyInvocable<PieceCache::Piece(Store&)>;

  // `load` is made only if it is needed.
  PieceCache::Piece piece(const Place& place, int index, size_t bytes, bool ahead,
                          absl::FunctionRef<Load()> load) EXCLUDES(mutex_);
  void start(Load load, absl::AnyInvocable<void(PieceCache::Piece)> done);
  void piece_loaded(const TopicPartition& id, const PieceCache::Key& key, PieceCache::Piece piece)
      EXCLUDES(mutex_);
  void manifest_loaded(const TopicPartition& id, const std::string& key, PieceCache::Piece piece)
      EXCLUDES(mutex_);
  void wake_waiting() EXCLUDES(mutex_);

  const Parts parts_;
  TaskScope tasks_{parts_.loop};
  mutable Mutex mutex_;
  PieceCache pieces_ GUARDED_BY(mutex_);
  std::map<TopicPartition, std::map<std::string, HeldManifest>> manifests_ GUARDED_BY(mutex_);
  // The pieces whose last loads have failed, and how many of them.
  std::map<TopicPartition, std::map<PieceCache::Key, int>> failures_ GUARDED_BY(mutex_);
  std::set<TopicPartition> without_room_ GUARDED_BY(mutex_);
  std::set<TopicPartition> to_retry_ GUARDED_BY(mutex_);  // at the next tick
};

}  // namespace barnabas::tier
