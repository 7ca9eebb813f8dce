// Applies records to the image, on controllers and brokers alike. Each record is checked first: it
// was decided on exactly this image, so a mismatch means that two nodes have diverged, and
// continuing would spread the damage.

#include <absl/container/flat_hash_map.h>
#include <glog/logging.h>

#include "metadata/default_layers.h"
#include "metadata/delegation_tokens.h"
#include "metadata/image.h"
#include "metadata/mirrors.h"
#include "metadata/records.h"
#include "metadata/tiered_store.h"
#include "metadata/values/scram_records.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::metadata {

class Applier {
 public:
  Applier(Image& image, LogIndex index, bool snapshot)
      : image_(image), index_(index), snapshot_(snapshot) {
    delta_.index = index;
    delta_.whole = snapshot;
  }

  void apply(const proto::Record& record) {
    switch (record.kind_case()) {
      case proto::Record::kFeatureLevel:
        return apply(record.feature_level());
      case proto::Record::kRegisterBroker:
        return apply(record.register_broker());
      case proto::Record::kBrokerChange:
        return apply(record.broker_change());
      case proto::Record::kUnregisterBroker:
        return apply(record.unregister_broker());
      case proto::Record::kTopic:
        return apply(record.topic());
      case proto::Record::kRemoveTopic:
        return apply(record.remove_topic());
      case proto::Record::kPartition:
        return apply(record.partition());
      case proto::Record::kPartitionChange:
        return apply(record.partition_change());
      case proto::Record::kConfig:
        return apply(record.config());
      case proto::Record::kScramCredential:
        delta_.users.insert(record.scram_credential().user());
        return apply_scram_record(record.scram_credential(), image_.users_);
      case proto::Record::kProducerIds:
        return apply(record.producer_ids());
      case proto::Record::kAcl:
        return apply(record.acl());
      case proto::Record::kTenure:
        return image_.history_.begin(tenure_of(record.tenure()));
      case proto::Record::kHandOver:
        delta_.hand_over = true;
        return;
      case proto::Record::kQuorumRequest:
        return;
      case proto::Record::kRequests:
        for (const proto::RememberedRequest& entry : record.requests().entries()) {
          remember(entry.request(), entry.outcome(), LogIndex{entry.index()});
        }
        return;
      case proto::Record::KIND_NOT_SET:
        break;
    }
    LOG(FATAL) << "entry " << index_ << " holds a record of a kind that this version does not "
               << "know: it was written by a newer one before the feature level allowed it";
  }

  // A client's newer request replaces its older one. Over the limit, the oldest client is evicted.
  void remember(const proto::RequestId& id, const std::string& outcome, LogIndex index) {
    const Uuid client = uuid_of(id.client());
    if (const RememberedRequest* older = image_.request(client)) {
      image_.requests_by_age_.erase(older->index);
    }
    image_.requests_[client] = {id.sequence(), outcome, index};
    image_.requests_by_age_[index] = client;
    delta_.requests.push_back(client);
    while (image_.requests_.size() > Image::kMaxRememberedClients) {
      const auto [age, oldest] = *image_.requests_by_age_.begin();
      delta_.requests.push_back(oldest);
      image_.requests_.erase(oldest);
      image_.requests_by_age_.erase(age);
    }
  }

  // Call it after the last record: one typed value is spread over several config records.
  Delta finish() {
    for (const auto& [type, name] : delta_.configs) parse_resource(type, name);
    return std::move(delta_);
  }

 private:
  void parse_resource(ResourceType type, const std::string& name) {
    const ConfigMap& values = configs_of(image_.configs_, type, name);
    const auto update = [&](auto& typed, auto parse) {
      typed.erase(name);
      if (!values.empty()) typed.emplace(name, parse(name, values));
    };
    switch (type) {
      case ResourceType::kMirror:
        return update(image_.mirrors_, parse_mirror);
      case ResourceType::kMirrorAcls:
        return update(image_.mirror_acls_, parse_owned_acls);
      case ResourceType::kDelegationToken:
        index_token(name, /*is_added=*/false);
        update(image_.tokens_, parse_token);
        return index_token(name, /*is_added=*/true);
      case ResourceType::kTieredStore:
        return parse_tiered_store(name, values, image_.tiered_store_.change());
      default:
        return;
    }
  }

  void index_token(const std::string& id, bool is_added) {
    const DelegationToken* token = image_.tokens_.get(id);
    if (token == nullptr) return;
    for (const std::string& requester : {token->requester, std::string()}) {
      if (is_added) {
        image_.tokens_by_expiry_.emplace({requester, token->expiry_ms, id}, true);
      } else {
        image_.tokens_by_expiry_.erase({requester, token->expiry_ms, id});
      }
    }
  }

  void apply(const proto::FeatureLevel& record) {
    image_.features_[record.name()] = record.level();
    delta_.features = true;
  }

  void apply(const proto::RegisterBroker& record) {
    BrokerImage broker = broker_of(record, index_);
    if (snapshot_) {
      broker.served = BrokerEpoch{record.served_epoch()};
      broker.fenced = record.fenced();
      broker.in_controlled_shutdown = record.in_controlled_shutdown();
      broker.draining = record.draining();
      broker.wrong_clock = record.wrong_clock();
      for (const proto::Sickness& sickness : record.sickness()) change_sickness(sickness, broker);
      broker.demotions = record.demotions();
    } else {
      const BrokerImage* before = image_.broker(broker.id);
      if (before != nullptr) {
        CHECK(broker.epoch > before->epoch) << "broker " << broker.id << " registered with epoch "
                                            << broker.epoch << " after " << before->epoch;
        broker.served = before->served;
        broker.draining = before->draining;
        broker.wrong_clock = before->wrong_clock;
        broker.sickness = before->sickness;
        broker.demotions = before->demotions;
        broker.decommissioning = before->decommissioning;
        broker.decommission_throttle = before->decommission_throttle;
      }
    }
    delta_.brokers.insert(broker.id);
    const BrokerId id = broker.id;
    image_.brokers_[id] = std::move(broker);
  }

  BrokerImage& broker(int32_t id, int64_t epoch) {
    const auto found = image_.brokers_.find(BrokerId{id});
    CHECK(found != image_.brokers_.end()) << "entry " << index_ << ": no broker " << id;
    CHECK(found->second.epoch == BrokerEpoch{epoch})
        << "entry " << index_ << ": broker " << id << " has epoch " << found->second.epoch
        << ", not " << epoch;
    delta_.brokers.insert(BrokerId{id});
    return found->second;
  }

  void apply(const proto::BrokerChange& record) {
    BrokerImage& changed = broker(record.id(), record.epoch());
    if (record.has_fenced()) {
      changed.fenced = record.fenced();
      changed.returning = false;
      if (!changed.fenced) {
        changed.served = changed.epoch;
        for (const Uuid& online : changed.directories) changed.absent_directories.erase(online);
      }
    }
    for (const Uuid& failed : uuids_of(record.failed_directories())) {
      changed.absent_directories.try_emplace(failed, changed.served);
      std::erase(changed.directories, failed);
      CHECK(!changed.directories.empty()) << "entry " << index_ << ": the last directory fails";
    }
    if (record.has_cordoned()) changed.cordoned = record.cordoned();
    if (record.has_in_controlled_shutdown()) {
      changed.in_controlled_shutdown = record.in_controlled_shutdown();
    }
    if (record.has_draining()) changed.draining = record.draining();
    if (record.has_wrong_clock()) changed.wrong_clock = record.wrong_clock();
    if (record.has_sickness()) change_sickness(record.sickness(), changed);
    if (record.has_demotions()) changed.demotions = record.demotions();
    if (record.has_decommission()) {
      changed.decommissioning = record.decommission().active();
      changed.decommission_throttle = record.decommission().throttle();
    }
  }

  void apply(const proto::UnregisterBroker& record) {
    broker(record.id(), record.epoch());
    image_.brokers_.erase(BrokerId{record.id()});
  }

  void apply(const proto::Topic& record) {
    TopicImage topic;
    topic.id = uuid_of(record.id());
    topic.name = record.name();
    CHECK(!topic.id.is_none());
    if (record.has_trashed()) {
      CHECK(snapshot_ && image_.trash_.emplace(topic.id, trashed_topic_of(record)));
      return;
    }
    CHECK_EQ(image_.trash_.erase(topic.id), record.undeleted()) << "entry " << index_;
    if (record.undeleted()) delta_.trash.insert(topic.id);
    CHECK(image_.names_.emplace(topic.name, topic.id))
        << "entry " << index_ << " creates topic " << topic.name << ", which exists";
    delta_.new_topics[topic.id] = topic.name;
    const Uuid id = topic.id;
    topic_ = nullptr;
    CHECK(image_.topics_.emplace(id, std::move(topic)))
        << "entry " << index_ << " uses topic id " << id << " again";
  }

  void apply(const proto::RemoveTopic& record) {
    const Uuid id = uuid_of(record.id());
    if (record.purged()) {
      const TrashedTopic* purged = image_.trashed(id);
      CHECK(purged != nullptr) << "entry " << index_ << ": no deleted topic " << id;
      delta_.purged_topics[id] = purged->topic.name;
      image_.trash_.erase(id);
      delta_.trash.insert(id);
      return;
    }
    CHECK(image_.topics_.contains(id)) << "entry " << index_ << ": no topic " << id;
    const TopicImage& topic = image_.topics_.at(id);
    if (record.has_grace()) add_to_trash(topic, record.grace());
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      delta_.partitions.erase({id, PartitionIndex{static_cast<int32_t>(i)}});
      forget_replicas(id, topic.partitions[i]);
    }
    image_.partition_count_ -= topic.partitions.size();
    const auto resource = std::make_pair(ResourceType::kTopic, topic.name);
    if (image_.configs_.erase(resource)) delta_.configs.insert(resource);
    if (delta_.new_topics.erase(id) == 0) delta_.removed_topics[id] = topic.name;
    image_.names_.erase(topic.name);
    image_.topics_.erase(id);
    topic_ = nullptr;
  }

  void add_to_trash(const TopicImage& topic, const proto::Grace& grace) {
    TrashedTopic& trashed = image_.trash_[topic.id];
    trashed.topic = topic;
    trashed.configs = configs_of(image_.configs_, ResourceType::kTopic, topic.name);
    trashed.index = index_;
    set_grace(grace, trashed);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      PartitionImage& partition = trashed.topic.partitions.change(i);
      partition.partition_epoch = partition.partition_epoch.next();
      if (std::exchange(partition.leader, kNoBroker) == kNoBroker) continue;
      partition.leader_epoch = partition.leader_epoch.next();
    }
    delta_.trash.insert(topic.id);
  }

  void apply(const proto::Partition& record) {
    const TopicPartition at = partition_id(record.topic_id(), record.index());
    TopicImage* topic = topic_of(at.topic);
    CHECK(topic != nullptr) << "entry " << index_ << ": no topic " << at.topic;
    CHECK_EQ(static_cast<size_t>(record.index()), topic->partitions.size())
        << "entry " << index_ << ": partitions of " << topic->name << " out of order";
    topic->partitions.push_back(partition_of(record));
    const PartitionImage& added = topic->partitions.back();
    check(at, added);
    ++image_.partition_count_;
    remember_replicas(at.topic, added);
    if (!snapshot_) delta_.partitions.insert(delta_.partitions.end(), at);
  }

  void apply(const proto::PartitionChange& record) {
    const TopicPartition at = partition_id(record.topic_id(), record.index());
    TopicImage* topic = topic_of(at.topic);
    const bool is_live = topic != nullptr;
    if (!is_live && image_.trash_.contains(at.topic)) topic = &image_.trash_[at.topic].topic;
    const auto place = static_cast<size_t>(record.index());
    CHECK(topic != nullptr && record.index() >= 0 && place < topic->partitions.size())
        << "entry " << index_ << ": no partition " << at.topic << "-" << at.index;
    PartitionImage& changed = topic->partitions.change(place);
    CHECK_EQ(record.partition_epoch(), changed.partition_epoch.value() + 1)
        << "entry " << index_ << ": partition " << at.topic << "-" << at.index;
    changed.partition_epoch = PartitionEpoch{record.partition_epoch()};
    if (record.has_replicas()) {
      if (is_live) forget_replicas(at.topic, changed);
      changed.replicas = brokers_of(record.replicas().ids());
      changed.directories = uuids_of(record.directories());
      if (is_live) remember_replicas(at.topic, changed);
    }
    if (record.has_in_sync()) changed.in_sync = brokers_of(record.in_sync().ids());
    if (record.has_eligible()) changed.eligible = brokers_of(record.eligible().ids());
    if (record.has_last_known_eligible()) {
      changed.last_known_eligible = brokers_of(record.last_known_eligible().ids());
    }
    if (record.has_leader_epoch()) {
      CHECK_GT(record.leader_epoch(), changed.leader_epoch.value()) << "entry " << index_;
      changed.leader_epoch = LeaderEpoch{record.leader_epoch()};
    }
    if (record.has_leader()) {
      CHECK(record.has_leader_epoch()) << "entry " << index_ << ": a leader without its epoch";
      changed.leader = BrokerId{record.leader()};
    }
    if (record.has_lineage()) {
      CHECK_GT(record.lineage(), changed.lineage.value()) << "entry " << index_;
      changed.lineage = Lineage{record.lineage()};
    }
    if (record.has_durability()) changed.durability = from_proto(record.durability());
    if (record.has_durability_wanted()) {
      changed.durability_wanted = from_proto(record.durability_wanted());
    }
    if (record.has_recovering()) changed.recovering = record.recovering();
    if (record.has_adding()) changed.adding = brokers_of(record.adding().ids());
    if (record.has_removing()) changed.removing = brokers_of(record.removing().ids());
    if (record.has_target()) changed.target = brokers_of(record.target().ids());
    if (record.has_move_throttle()) changed.move_throttle = record.move_throttle();
    if (record.has_unconfirmed()) changed.unconfirmed = brokers_of(record.unconfirmed().ids());
    if (record.has_uncompared_epoch()) {
      changed.uncompared_epoch = LeaderEpoch{record.uncompared_epoch()};
    }
    change_tier_and_mirror(record, changed);
    check(at, changed);
    if (is_live) {
      delta_.partitions.insert(delta_.partitions.end(), at);
    } else {
      CHECK(changed.leader == kNoBroker) << "entry " << index_ << ": a leader in the trash";
      delta_.trash.insert(at.topic);
    }
  }

  void apply(const proto::Config& record) {
    const auto resource = std::make_pair(static_cast<ResourceType>(record.type()), record.name());
    if (record.has_value()) {
      image_.configs_[resource][record.key()] = record.value();
    } else if (ConfigMap* values = image_.configs_.change(resource)) {
      values->erase(record.key());
      if (values->empty()) image_.configs_.erase(resource);
    }
    delta_.configs.insert(resource);
  }

  void apply(const proto::ProducerIds& record) {
    CHECK_GE(record.next(), image_.next_producer_id_.value())
        << "entry " << index_ << " would hand out producer ids again";
    image_.next_producer_id_ = ProducerId{record.next()};
    delta_.producer_ids = true;
  }

  void apply(const proto::AccessControlEntry& record) {
    if (acls_ == nullptr) image_.acls_ = acls_ = std::make_shared<acl::AclSet>(*image_.acls());
    const acl::Acl acl = acl::acl_of(record);
    CHECK(record.removed() ? acls_->erase(acl) : acls_->insert(acl))
        << "entry " << index_ << " does not change the ACL " << to_string(acl);
  }

  // Caches the last lookup, because consecutive records mostly belong to one topic.
  TopicImage* topic_of(const Uuid& id) {
    if (topic_ != nullptr && topic_->id == id) return topic_;
    held_.clear();
    topic_ = image_.topics_.change(id);
    return topic_;
  }

  void remember_replicas(const Uuid& topic, const PartitionImage& partition) {
    for (BrokerId replica : partition.replicas) {
      size_t*& count = held_[replica];
      if (count == nullptr) count = &image_.by_broker_[replica][topic];
      ++*count;
    }
  }

  void forget_replicas(const Uuid& topic, const PartitionImage& partition) {
    held_.clear();
    for (BrokerId replica : partition.replicas) {
      const auto held = image_.by_broker_.find(replica);
      if (--held->second[topic] == 0) held->second.erase(topic);
      if (held->second.empty()) image_.by_broker_.erase(held);
    }
  }

  void check(const TopicPartition& at, const PartitionImage& partition) {
    CHECK(!partition.replicas.empty())
        << "entry " << index_ << ": " << at.topic << "-" << at.index << " has no replicas";
    CHECK_EQ(partition.directories.size(), partition.replicas.size()) << "entry " << index_;
    CHECK_LT(partition.adding.size(), partition.replicas.size()) << "entry " << index_;
    if (partition.tier) CHECK_LE(partition.tier->start, partition.tier->end) << "entry " << index_;
    for (BrokerId member : partition.in_sync) {
      CHECK(partition.has_replica(member))
          << "entry " << index_ << ": broker " << member << " is in sync but not a replica";
    }
    CHECK(partition.leader == kNoBroker || partition.is_in_sync(partition.leader))
        << "entry " << index_ << ": leader " << partition.leader << " is not in sync";
  }

  Image& image_;
  const LogIndex index_;
  const bool snapshot_;
  Delta delta_;
  std::shared_ptr<acl::AclSet> acls_;  // the image's own set, once a record has changed it
  TopicImage* topic_ = nullptr;        // the topic of the previous record
  // Pointers to topic_'s counts in by_broker_. Valid until by_broker_ gains or loses a topic.
  absl::flat_hash_map<BrokerId, size_t*> held_;
};

Delta Image::apply(LogIndex index, const proto::Decision& decision) {
  CHECK(index > index_) << "entry " << index << " applied after " << index_;
  Applier applier(*this, index, /*snapshot=*/false);
  for (const proto::Record& record : decision.records()) applier.apply(record);
  if (decision.has_request()) applier.remember(decision.request(), decision.outcome(), index);
  history_.add_decision(index);
  index_ = index;
  return applier.finish();
}

void Image::advance_to(LogIndex index) {
  CHECK(index > index_) << "entry " << index << " applied after " << index_;
  index_ = index;
}

ImageReader::ImageReader(LogIndex index)
    : index_(index), applier_(std::make_unique<Applier>(image_, index, /*snapshot=*/true)) {}

ImageReader::~ImageReader() = default;

void ImageReader::add(const proto::Record& record) { applier_->apply(record); }

Image ImageReader::take() {
  applier_->finish();
  image_.index_ = index_;
  return std::move(image_);
}

Image Image::from_proto(const proto::Image& image) {
  ImageReader reader(LogIndex{image.index()});
  for (const proto::Record& record : image.records()) reader.add(record);
  return reader.take();
}

}  // namespace barnabas::metadata
