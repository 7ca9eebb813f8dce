// The partitions of this broker and their shared parts: the data directory, its checkpoints and the
// fetchers. Created by Partitions::make(); see partitions.h for the contract.
//   partitions.cc         recovery at startup, applying metadata
//   partitions_files.cc   creating and retiring the directories of replicas
//   partitions_identity.cc  which topic a directory belongs to
//   partitions_upkeep.cc  periodic work: checkpoints, retention, compaction

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/checkpoints.h"
#include "broker/partition/file_worker.h"
#include "broker/partition/leaders.h"
#include "broker/partition/partitions.h"
#include "broker/partition/shell/partition_shell.h"
#include "broker/partition/size_reporter.h"
#include "broker/partition/throttles.h"
#include "broker/peer/dialer.h"
#include "common/mutex.h"
#include "storage/disk/error_policy.h"
#include "storage/journal/replay.h"
#include "storage/log/resources.h"

namespace barnabas::partition {

using metadata::TopicPartition;

class LocalPartitions final : public Partitions, private LogStarts, private ActiveReplicas {
 public:
  LocalPartitions(PartitionsOptions options, storage::Disk& disk, storage::DataDirectory& directory,
                  const peer::Dialer& dialer, Executor& loop, std::vector<Executor*> fetch_loops,
                  Random& random)
      : options_(with_resources(std::move(options), directory)),
        disk_(disk),
        directory_(directory),
        loop_(loop),
        random_(random.fork("partitions")),
        file_random_(random_->fork("files")),
        checkpoints_(directory),
        throttles_(options_.environment.self),
        leaders_({options_.environment.self, options_.directory_id, options_.fetch_wait,
                  options_.fetch_bytes, options_.fetch_response_bytes, options_.lost_leaders,
                  options_.quiet_rechecks},
                 options_.inter_broker_listener, dialer, std::move(fetch_loops), *random_,
                 throttles_.incoming()),
        files_(options_.files, loop),
        upkeep_(options_.upkeep, loop) {}

  absl::Status recover(bool clean) override;
  void apply(const metadata::Image& image, const metadata::Delta& delta, BrokerEpoch own_epoch,
             bool registered) override;
  void when_settled(Task then) override;
  Duration file_wait() const override { return files_.busy_for(); }
  std::shared_ptr<Partition> find(const TopicPartition& id) const override;
  std::vector<std::shared_ptr<Partition>> all() const override;
  replication::RateLimit* leader_throttle() override { return &throttles_.outgoing(); }
  SizeReporter* size_reporter() override { return &sizes_; }
  bool lacks_replicas() const override { return !awaiting_creation_.empty(); }
  uint64_t restore_files() override;
  void tick() override;
  absl::Status stop() override;
  void stop_compaction() override { *no_compaction_ = true; }
  absl::Status failed() const override {
    return failed_.ok() ? options_.environment.flusher.failed() : failed_;
  }

 private:
  using Shell = std::shared_ptr<PartitionShell>;
  using Shells = std::shared_ptr<const std::vector<Shell>>;
  using Directory = storage::DataDirectory::PartitionDirectory;

  // `number`, here and below: the position in the order in which both kinds were queued.
  struct Creation {
    TopicPartition id;
    uint64_t number;
  };
  struct Retirement {
    Directory directory;
    bool stray;
    bool forget;  // remove its checkpoint entries
    uint64_t number;
    bool keep = false;  // keep the directory until an operator removes it
  };
  // The current image's verdict on a replica that is queued for creation.
  enum class Fate { kWanted, kDeleted, kUnknown };
  struct NewReplica {
    TopicPartition id;
    std::string topic;
    metadata::TopicSettings settings;
    bool has_directory = false;
    absl::StatusOr<Shell> opened{};
  };
  enum class Origin { kCleanStop, kCrash, kJustCreated };
  struct Upkeep {  // the result of one tick
    absl::Status disk_failure;
    std::vector<Shell> damaged;
    std::vector<std::pair<TopicPartition, int64_t>> sizes;
    bool measured_all = false;  // every replica has been measured since startup
    bool leftovers = false;     // some directories still await removal
    bool any_active = false;
  };

  static PartitionsOptions with_resources(PartitionsOptions options,
                                          const storage::DataDirectory& directory) {
    options.environment.log_options.checksums = &directory.has_checksums();
    options.environment.verified_data = &directory.has_checksums();
    if (options.environment.log_options.resources == nullptr) {
      options.environment.log_options.resources = std::make_shared<storage::LogResources>();
    }
    return options;
  }

  absl::StatusOr<Shell> open(const TopicPartition& id, const std::string& topic,
                             const std::string& path, Origin origin, Checkpoints::Known known,
                             const metadata::TopicSettings& settings);
  absl::Status read_journals();
  absl::Status settle_journals();
  bool was_sole_replica(const TopicPartition& id, const std::string& topic) const;
  // Corrects the ids in `found`, and adds the sole replicas whose directories are gone.
  absl::Status restore_identities(std::vector<Directory>& found);
  void verify_topic_ids(const metadata::Image& image);
  void check_last_epochs(const metadata::Image& image);
  void update_topics(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void write_topics();
  Shell shell(const TopicPartition& id) const;
  Shells shells() const;
  // nullptr removes it.
  void set_shell(const TopicPartition& id, Shell shell) EXCLUDES(mutex_);
  // The local partitions that `delta` may have changed, or all of them if `all` is set.
  std::set<TopicPartition> concerned(const metadata::Image& image, const metadata::Delta& delta,
                                     bool all) const;
  void queue_creation(const TopicPartition& id);
  void queue_retirement(Directory directory, bool stray, bool forget = false);
  Fate fate_of(const TopicPartition& id) const;
  void next_step();
  void begin_creations();
  void begin_retirements();
  void created(const std::vector<NewReplica>& step);
  void creation_failed(const Directory& directory, bool exists, const absl::Status& why);
  void run_settle_waiters();
  void retire(const TopicPartition& id, bool stray);
  void keep_unassigned(const metadata::Image& image);
  void retire_damaged(const metadata::Image& image, const metadata::Delta& delta);
  void handle_damaged_replica(const TopicPartition& id, const metadata::PartitionImage& state);
  // True if the partition may still need this replica, so an empty log must not replace it.
  bool is_counted_on(const metadata::PartitionImage& state) const;
  void find_lost(const metadata::Image& image);
  bool is_lost(const TopicPartition& id, const metadata::PartitionImage& state);
  // Replicas on this broker whose logs are not open.
  std::set<Checkpoints::Name> without_log() const;
  // The path of the marker file that prevents a damaged replica from being opened again.
  std::string damage_mark(const std::string& name) const {
    return absl::StrCat(directory_.path(), "/", name, "/damaged");
  }
  std::string kept_tail(const std::string& name) const {
    return absl::StrCat(directory_.path(), "/", name, "/journaled");
  }
  void retire_without_topic_id();
  void update_settings(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void wanted(const TopicPartition& id) override;
  void add_active(std::shared_ptr<Partition> replica) override;
  void move_log_starts();
  struct CompactionRound;
  void look_at_compaction(Shells here, Instant now);
  void write_checkpoints(Shells here, Instant now);
  void note_disk_failure(const absl::Status& status);

  // On the upkeep thread.
  Upkeep run_upkeep(const std::vector<Shell>& here, bool leftovers);
  std::vector<Shell> take_active();
  void remove_deleted(const std::vector<Shell>& active, Instant begun);
  void look_at_retention(const std::vector<Shell>& here, Instant now);
  absl::StatusOr<bool> remove_leftovers();  // true: some remain

  // On the files thread.
  void create_directories(std::vector<NewReplica>& step);
  void retire_directories(const std::vector<Retirement>& step);
  absl::Status write_log_starts(const std::set<TopicPartition>& wanted);

  const PartitionsOptions options_;
  storage::Disk& disk_;
  storage::DataDirectory& directory_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  const std::unique_ptr<Random> file_random_;  // files thread only
  Checkpoints checkpoints_;                    // after recover(), written on the files thread
  Throttles throttles_;
  Leaders leaders_;

  // Metadata loop only.
  SizeReporter sizes_;
  std::map<TopicPartition, Directory> damaged_;  // offline: could not be opened
  std::set<TopicPartition> awaiting_creation_;   // to be created, e.g. once there is space
  storage::JournaledTails journaled_;            // from the last run; only during recovery
  std::set<Checkpoints::Name> missing_;  // had records at the last run, and no directory now
  std::map<TopicPartition, Checkpoints::Name> lost_;  // the missing ones still assigned here
  std::vector<Directory> without_topic_id_;           // without a readable topic id
  absl::Status failed_;                               // a disk that failed outside of a flush
  bool judged_ = false;                               // the first valid image has been applied
  Instant written_;                                   // time of the last checkpoint write
  Instant leftovers_at_;                              // time of the last periodic leftover scan
  bool leftovers_ = false;  // directories of deleted replicas are to be removed at the next tick
  const metadata::Image* image_ = nullptr;  // with the next two, as of the last apply()
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  std::map<BrokerId, BrokerEpoch> epochs_;
  std::deque<Creation> to_create_;  // entries of both queues stay until their step is done
  std::deque<Retirement> to_retire_;
  std::map<TopicPartition, Fate> creating_;  // the ids in to_create_
  storage::TopicCheckpoint topics_;
  bool topics_stale_ = false;         // `topics_` is to be written before the next creation
  bool topics_write_failed_ = false;  // the last write failed
  uint64_t damaged_files_ = 0;        // constant after recover()
  uint64_t queued_ = 0;
  std::deque<std::pair<uint64_t, Task>> settle_waiters_;
  bool stepping_ = false;  // this and the next two: such a job is running
  bool checkpointing_ = false;
  bool keeping_up_ = false;
  bool checkpoints_stale_ = true;
  std::optional<Instant> compaction_at_ = Instant();  // nullopt: a round is running
  size_t next_compacted_ = 0;                         // where a throttled round stopped
  const std::shared_ptr<std::atomic<bool>> no_compaction_ = std::make_shared<std::atomic<bool>>();
  std::shared_ptr<char> alive_ = std::make_shared<char>();

  // Upkeep thread only.
  size_t ticked_ = 0;  // ticks of active replicas since startup
  size_t next_quiet_ = 0;
  size_t next_deleted_ = 0;
  std::optional<Instant> retention_at_;  // when the next retention pass begins
  size_t to_look_at_ = 0;                // replicas left in the current pass
  size_t next_look_ = 0;

  Mutex starts_mutex_;
  std::set<TopicPartition> starts_wanted_ GUARDED_BY(starts_mutex_);

  Mutex active_mutex_;
  // Each active replica is here once, unless upkeep is ticking it.
  std::deque<std::weak_ptr<Partition>> active_ GUARDED_BY(active_mutex_);

  mutable Mutex mutex_;
  uint64_t changes_ GUARDED_BY(mutex_) = 0;
  mutable Shells sorted_ GUARDED_BY(mutex_);  // cached list of `partitions_`; nullptr: stale
  absl::flat_hash_map<TopicPartition, Shell> partitions_ GUARDED_BY(mutex_);

  // Last, so that their jobs end before the other members are destroyed.
  FileWorker files_;
  FileWorker upkeep_;
};

inline bool is_disk_failure(const absl::Status& status) {
  return storage::action_of(status) == storage::DiskAction::kGiveUp;
}

inline std::string directory_name(const std::string& topic, PartitionIndex index) {
  return absl::StrCat(topic, "-", index.value());
}

}  // namespace barnabas::partition
