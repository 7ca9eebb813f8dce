// The cluster state that the committed records describe. All controllers and brokers build it from
// the same records with the same code, so images with equal indexes are equal.
//
// apply() never returns an error. Invalid requests are rejected before their records are appended
// (S2), so a record that does not fit the image is a broken invariant and aborts the process.
//
// An image has no lock, and belongs to one thread. Other threads get copies, which are cheap: they
// share all topics, settings, ACLs and users (common/shared_map.h), and apply() copies only those
// that it changes. Pointers into an image are valid until its next apply().

#pragma once

#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "common/copy_on_write.h"
#include "common/delegation_token.h"
#include "common/ids.h"
#include "common/scram_credential.h"
#include "common/shared_map.h"
#include "common/uuid.h"
#include "metadata/values/history.h"
#include "metadata/values/mirror_link.h"
#include "metadata/values/partition_image.h"
#include "metadata/values/partition_list.h"
#include "metadata/values/sickness.h"
#include "security/acl/acl.h"

namespace barnabas::acl {
class AclSet;
}

namespace barnabas::proto {
class Decision;
class Image;
class Record;
}  // namespace barnabas::proto

namespace barnabas::metadata {

struct ListenerAddress {
  std::string name;  // as in `listeners`
  std::string host;  // empty: clients get the host that they connected to
  uint16_t port = 0;
  std::string protocol;  // PLAINTEXT, SSL, ...
  friend bool operator==(const ListenerAddress&, const ListenerAddress&) = default;
};

struct BrokerImage {
  BrokerId id;
  BrokerEpoch epoch;  // Raft index of its registration
  Uuid incarnation;
  std::vector<ListenerAddress> listeners;
  std::string rack;       // empty: none
  std::string peer_host;  // source address of its registration; used if a listener has no host
  std::string host_name;  // host name of its machine; empty: not reported
  std::vector<Uuid> directories;  // the online ones; never empty
  std::string software;
  std::map<std::string, std::pair<int32_t, int32_t>> features;  // name -> supported levels
  // The last epoch in which this broker was unfenced. A directory that has stored this epoch or a
  // later one has all data that the broker acknowledged (S10). kNoBrokerEpoch: it never served.
  BrokerEpoch served = kNoBrokerEpoch;
  bool fenced = true;
  bool in_controlled_shutdown = false;
  bool returning = false;    // registered and trusted, and neither unfenced nor fenced since (S10)
  bool draining = false;     // set by an operator: it leads only if no other replica can
  bool wrong_clock = false;  // likewise, while its clock is far from the majority's (S64)
  bool decommissioning = false;
  int64_t decommission_throttle = 0;  // bytes per second; 0: no limit
  // log.dirs lists several directories, so a partition's entry in `directories` decides where this
  // broker's replica is. A new replica has the zero id until the controller has placed it.
  bool several_directories = false;
  bool cordoned = false;  // no directory takes new replicas
  // Directories that failed or were missing, and have not served since, each with its own `served`.
  std::map<Uuid, BrokerEpoch> absent_directories = {};
  // By log directory. The zero id stands for the whole broker, and for the disk of a broker that
  // has only one.
  std::map<Uuid, Sickness> sickness = {};
  int32_t demotions = 0;  // recent ones: each doubles the next Sickness::proof
  // Only in the active controller's working image, and in no record: this broker has sent it no
  // heartbeat yet, or none since its link closed (S105).
  bool unheard = false;

  bool has_directory(const Uuid& directory) const;
  // Whether this broker's replica is in a directory that has failed or is missing (S47).
  bool is_offline(const PartitionImage& partition) const {
    if (!several_directories) return false;
    const Uuid entry = partition.directory_of(id);
    return !entry.is_none() && !has_directory(entry);
  }
  Uuid directory_of_new_replica() const {
    return several_directories ? Uuid() : directories.front();
  }
  BrokerEpoch served_by(const Uuid& directory) const;
  bool may_lead() const { return !fenced && !in_controlled_shutdown; }
  bool avoids_leading() const { return draining || wrong_clock; }
  // Whether the controller has demoted this broker or one of its log directories.
  bool has_demotion() const;
  // Whether this broker's replica is demoted. A drain enforces a sickness that is only reported.
  bool is_demoted(const PartitionImage& partition) const {
    return !sickness.empty() && is_demoted(partition.directory_of(id));
  }
  bool is_demoted(const Uuid& directory) const;
  bool is_cut_off() const;
  bool may_be_in_sync() const { return (!fenced || returning) && !in_controlled_shutdown; }
  friend bool operator==(const BrokerImage&, const BrokerImage&) = default;
};

struct TopicImage {
  Uuid id;
  std::string name;
  PartitionList partitions;  // index = partition
  // All partitions are mirrored, or none is.
  bool is_mirrored() const { return !partitions.empty() && partitions[0].is_mirrored(); }
  friend bool operator==(const TopicImage&, const TopicImage&) = default;
};

// The first four are numbered as Kafka's config resources. See proto::ResourceType.
enum class ResourceType {
  kTopic = 2,
  kBroker = 4,
  kClientMetrics = 16,
  kGroup = 32,
  kBrokerFile = 100,
  kClientQuota = 101,
  kRetiredBroker = 104,
  kTieredStore = 105,
  kMirror = 106,
  kMirrorAcls = 107,
  kDelegationToken = 108
};
using ConfigMap = std::map<std::string, std::string>;
using ConfigResources = SharedMap<std::pair<ResourceType, std::string>, ConfigMap>;

// A deleted topic that can still be undeleted. See trash.h.
struct TrashedTopic {
  TopicImage topic;
  ConfigMap configs;
  LogIndex index{0};  // of the deletion
  int64_t deleted_ms = 0;
  std::chrono::milliseconds grace{0};
  bool clock_confirmed = false;  // a majority of the clocks agreed with `deleted_ms`

  int64_t expires_ms() const { return deleted_ms + grace.count(); }
};

// The cluster's part of the object store. See tiered_store.h.
struct TieredStore {
  std::string owner;  // name of the cluster's folder; empty until a broker has claimed its store
  // The folders that are to be emptied, each with its topic's file.delete.delay.ms.
  std::map<std::string, std::chrono::milliseconds> deleted;
  friend bool operator==(const TieredStore&, const TieredStore&) = default;
};

struct TopicPartition {
  Uuid topic;
  PartitionIndex index;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
  template <class H>
  friend H AbslHashValue(H h, const TopicPartition& p) {
    return H::combine(std::move(h), p.topic, p.index.value());
  }
};

// The parts of the image that one decision changed, so that readers need not scan it all. Sorted.
struct Delta {
  LogIndex index{0};
  std::set<BrokerId> brokers;
  absl::btree_set<TopicPartition> partitions;  // created, changed
  std::map<Uuid, std::string> new_topics;      // id -> name
  std::map<Uuid, std::string> removed_topics;  // id -> name
  std::map<Uuid, std::string> purged_topics;   // id -> name; they were in the trash
  std::set<Uuid> trash;                        // topics that entered, left or changed in it
  std::set<std::pair<ResourceType, std::string>> configs;
  std::set<std::string> users;  // whose SCRAM credentials changed
  bool features = false;
  bool producer_ids = false;
  bool hand_over = false;      // the decision is a proto::HandOver
  std::vector<Uuid> requests;  // clients whose remembered request was added or evicted
  bool whole = false;          // the image was replaced by a snapshot: everything may have changed
  // Only with `whole`: topics that the previous image had and the snapshot lacks. Their deletion
  // records were never applied here, so their files are treated as unknown to the cluster.
  std::map<Uuid, std::string> missed_topics;  // id -> name
};

// Outcome of a request, kept so that a retry gets the same response (S3).
struct RememberedRequest {
  uint64_t sequence = 0;
  std::string outcome;
  LogIndex index{0};
  friend bool operator==(const RememberedRequest&, const RememberedRequest&) = default;
};

class Applier;

class Image {
 public:
  // Applies one decision. Indexes must increase; gaps are Raft's own entries.
  Delta apply(LogIndex index, const proto::Decision& decision);
  // Advances the index for an entry without a payload.
  void advance_to(LogIndex index);

  // For a node's private copy: no record describes these changes, and the index stays. The broker
  // or partition must exist.
  BrokerImage& amend(BrokerId id) { return brokers_.at(id); }
  PartitionImage& amend(const TopicPartition& id) {
    return topics_.change(id.topic)->partitions.change(static_cast<size_t>(id.index.value()));
  }

  LogIndex index() const { return index_; }
  const History& history() const { return history_; }

  const BrokerImage* broker(BrokerId id) const;
  const std::map<BrokerId, BrokerImage>& brokers() const { return brokers_; }

  const TopicImage* topic(const Uuid& id) const;
  const TopicImage* topic_by_name(std::string_view name) const;
  const SharedMap<std::string, Uuid>& topics_by_name() const { return names_; }
  const PartitionImage* partition(const TopicPartition& partition) const;
  size_t partition_count() const { return partition_count_; }
  // Partitions with a replica on this broker, sorted.
  std::vector<TopicPartition> partitions_of(BrokerId broker) const;
  void for_each_partition_of(
      BrokerId broker,
      absl::FunctionRef<void(const TopicPartition&, const PartitionImage&)> each) const;

  // Also if the leader is fenced, because its election is still to come.
  bool is_leaderless(const PartitionImage& partition) const;

  // No other accessor shows these topics.
  const SharedMap<Uuid, TrashedTopic>& trash() const { return trash_; }
  const TrashedTopic* trashed(const Uuid& id) const;
  const PartitionImage* trashed_partition(const TopicPartition& partition) const;

  // The settings of exactly this resource, without defaults; nullptr if it has none.
  const ConfigMap* configs(ResourceType type, std::string_view name) const;
  const ConfigResources& all_configs() const { return configs_; }

  // These are stored as config resources, and parsed when their records are applied.
  const SharedMap<std::string, MirrorLink>& mirrors() const { return mirrors_; }
  const std::set<acl::Acl>& mirror_acls(const std::string& mirror) const;  // those that it created
  const DelegationTokens& tokens() const { return tokens_; }
  // A set of (requester, expiry, id). It has each token twice: the requester "" lists all.
  using TokensByExpiry = SharedMap<std::tuple<std::string, int64_t, std::string>, bool>;
  const TokensByExpiry& tokens_by_expiry() const { return tokens_by_expiry_; }
  const TieredStore& tiered_store() const { return *tiered_store_; }

  const ScramUsers& users() const { return users_; }
  // Never null. A set that a caller holds does not change: the image then changes a copy.
  std::shared_ptr<const acl::AclSet> acls() const;

  int32_t feature_level(std::string_view name) const;  // 0: not finalized
  const std::map<std::string, int32_t>& features() const { return features_; }
  ProducerId next_producer_id() const { return next_producer_id_; }

  // The client's newest request, or nullptr. Older requests are rejected as too old.
  const RememberedRequest* request(const Uuid& client) const;
  const SharedMap<Uuid, RememberedRequest>& requests() const { return requests_; }
  static constexpr size_t kMaxRememberedClients = 10'000;  // the least recent is forgotten first

  // Conversions to and from records. Equal images give equal bytes. The record passed to `each` is
  // valid only during the call.
  void for_each_record(absl::FunctionRef<void(const proto::Record&)> each) const;
  proto::Image to_proto() const;
  // A snapshot: the bytes of to_proto(), plus the term of the last applied entry.
  std::string serialized(Term term = Term{0}) const;
  static Image from_proto(const proto::Image& image);
  // A hash of everything, for comparing nodes at equal index (I22).
  uint64_t hash() const;

 private:
  friend class Applier;
  friend class ImageReader;

  LogIndex index_{0};
  History history_;
  std::map<BrokerId, BrokerImage> brokers_;
  SharedMap<Uuid, TopicImage> topics_;
  SharedMap<std::string, Uuid> names_;
  // Broker -> topic -> number of the topic's partitions with a replica on that broker.
  std::map<BrokerId, SharedMap<Uuid, size_t>> by_broker_;
  size_t partition_count_ = 0;
  SharedMap<Uuid, TrashedTopic> trash_;
  ConfigResources configs_;
  // These five are derived from configs_, which snapshots store.
  SharedMap<std::string, MirrorLink> mirrors_;
  SharedMap<std::string, std::set<acl::Acl>> mirror_acls_;
  DelegationTokens tokens_;
  TokensByExpiry tokens_by_expiry_;
  CopyOnWrite<TieredStore> tiered_store_{TieredStore()};
  ScramUsers users_;
  std::shared_ptr<const acl::AclSet> acls_;  // null until the first ACL
  std::map<std::string, int32_t> features_;
  ProducerId next_producer_id_{0};
  SharedMap<Uuid, RememberedRequest> requests_;
  SharedMap<LogIndex, Uuid> requests_by_age_;  // a decision answers one request at most
};

// Builds an image from a stream of records, in the order of for_each_record().
class ImageReader {
 public:
  explicit ImageReader(LogIndex index);
  ~ImageReader();
  void add(const proto::Record& record);
  Image take();

 private:
  Image image_;
  const LogIndex index_;
  const std::unique_ptr<Applier> applier_;
};

}  // namespace barnabas::metadata
