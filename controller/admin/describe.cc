#include "controller/admin/describe.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "controller/decide/topics/topic_name.h"
#include "metadata/default_layers.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/rules/advertised.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;
using metadata::ResourceType;
using metadata::TopicImage;

namespace {

void add_entries(const metadata::ConfigMap* values,
                 google::protobuf::RepeatedPtrField<proto::ConfigEntry>* to) {
  if (values == nullptr) return;
  for (const auto& [key, value] : *values) {
    proto::ConfigEntry* entry = to->Add();
    entry->set_key(key);
    const ConfigKey* const runtime = metadata::find_runtime_key(key);
    if (runtime == nullptr || runtime->type != KeyType::kPassword) entry->set_value(value);
  }
}

bool is_under_replicated(const PartitionImage& partition) {
  return partition.in_sync.size() < partition.replication_factor();
}

void describe_partition(const PartitionImage& partition, size_t index, proto::PartitionView* view) {
  view->set_index(static_cast<int32_t>(index));
  view->set_leader(partition.leader.value());
  view->set_leader_epoch(partition.leader_epoch.value());
  view->set_partition_epoch(partition.partition_epoch.value());
  metadata::add_brokers(partition.replicas, view->mutable_replicas());
  metadata::add_brokers(partition.in_sync, view->mutable_in_sync());
  metadata::add_brokers(partition.eligible, view->mutable_eligible());
  metadata::add_brokers(partition.adding, view->mutable_adding());
  metadata::add_brokers(partition.removing, view->mutable_removing());
  metadata::add_brokers(partition.unconfirmed, view->mutable_unconfirmed());
  view->set_lineage(partition.lineage.value());
  view->set_durability(partition.durability == metadata::Durability::kDurable ? "durable"
                                                                              : "replicated");
  if (!partition.tier) return;
  const metadata::TierState& state = *partition.tier;
  proto::TierView& tier = *view->mutable_tier();
  tier.set_start(state.start.value());
  tier.set_end(state.end.value());
  tier.set_bytes(state.is_empty() ? 0 : state.bytes);
  tier.set_manifest(state.manifest);
  tier.set_manifest_bytes(state.manifest_bytes);
  tier.set_foreign_end(state.foreign_end.value());
  tier.set_import_from(state.import_from);
}

void add_waiting_election(const Image& image, const std::string& topic, int32_t index,
                          const PartitionImage& partition, proto::WaitingElections& elections) {
  constexpr int kMaxWaitingElectionsListed = 20;
  elections.set_count(elections.count() + 1);
  if (elections.first_size() == kMaxWaitingElectionsListed) return;
  proto::WaitingElection& election = *elections.add_first();
  election.set_topic(topic);
  election.set_partition(index);
  for (const BrokerId id : partition.replicas) {
    if (!partition.is_in_sync(id) && std::ranges::count(partition.eligible, id) == 0) continue;
    const BrokerImage* broker = image.broker(id);
    const bool runs = broker != nullptr && broker->may_lead() && !broker->is_offline(partition);
    (runs ? election.mutable_running() : election.mutable_absent())->Add(id.value());
  }
}

const char* kind_of(raft::MemberKind kind) {
  switch (kind) {
    case raft::MemberKind::kVoter:
      return "voter";
    case raft::MemberKind::kLearner:
      return "learner";
    case raft::MemberKind::kObserver:
      return "observer";
  }
  return "";
}

void describe_topic(const Image& image, const TopicImage& topic, bool partitions,
                    proto::TopicView* view) {
  view->set_name(topic.name);
  view->set_id(topic.id.bytes());
  view->set_partition_count(static_cast<int32_t>(topic.partitions.size()));
  view->set_internal(is_internal_topic(topic.name));
  if (topic.is_mirrored()) view->set_mirror(topic.partitions[0].mirror->name);
  add_entries(image.configs(ResourceType::kTopic, topic.name), view->mutable_configs());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionImage& partition = topic.partitions[i];
    view->set_replication_factor(
        std::max(view->replication_factor(), static_cast<int32_t>(partition.replication_factor())));
    if (is_under_replicated(partition)) view->set_under_replicated(view->under_replicated() + 1);
    if (image.is_leaderless(partition)) view->set_leaderless(view->leaderless() + 1);
    if (partitions) describe_partition(partition, i, view->add_partitions());
  }
}

// A page token is the name of the last topic of the previous page, and this character. It sorts
// before those of topic names, so the next page skips no topic.
constexpr char kPageTokenEnd = '!';

void list_topics(const Image& image, const proto::DescribeTopicsRequest& request,
                 const std::function<bool(std::string_view)>& visible,
                 proto::DescribeTopicsAnswer& page) {
  constexpr int kPartitionsPerPage = 10'000;
  const auto& topics = image.topics_by_name();
  int partitions = 0;
  for (auto next = topics.upper_bound(request.page_token()); next != topics.end(); ++next) {
    if (visible && !visible(next->first)) continue;
    if (request.page_size() > 0 &&
        (page.topics_size() == request.page_size() || partitions >= kPartitionsPerPage)) {
      return page.set_next_page_token(page.topics().rbegin()->name() + kPageTokenEnd);
    }
    proto::TopicView* view = page.add_topics();
    describe_topic(image, *image.topic(next->second), request.partitions(), view);
    partitions += view->partitions_size();
  }
}

// The controller remembers the last heartbeat of a broker whose link has gone silent.
const char* state_of(const BrokerImage& broker, const std::optional<Brokers::View>& seen) {
  constexpr Duration kSilent = std::chrono::seconds(1);  // the shortest session timeout
  const bool is_heard = seen.has_value() && (broker.returning || seen->since_heartbeat < kSilent);
  if (broker.fenced) return is_heard ? "starting" : "fenced";
  return broker.in_controlled_shutdown ? "stopping" : "running";
}

std::string shown(const metadata::ListenerAddress& listener, const BrokerImage& broker) {
  const Endpoint at{listener.host.empty() ? broker.peer_host : listener.host, listener.port};
  return absl::StrCat(listener.name, "://", to_string(at));
}

void describe_sickness(const metadata::BrokerImage& broker, proto::BrokerHealth& health) {
  health.set_demotions(broker.demotions);
  for (const auto& [directory, sickness] : broker.sickness) {
    proto::BrokerHealth::Finding& finding = *health.add_findings();
    finding.set_cause(metadata::name_of(sickness.cause));
    finding.set_evidence(sickness.evidence);
    finding.set_demoted(broker.is_demoted(directory));
    if (!directory.is_none()) finding.set_directory(directory.text());
    finding.set_proof_ms(sickness.proof.count());
    if (finding.demoted()) health.set_demoted(true);
  }
}

}  // namespace

bool is_topics_page_token(const std::string& token) {
  return token.empty() || (token.ends_with(kPageTokenEnd) &&
                           !check_topic_name(token.substr(0, token.size() - 1)).failed());
}

proto::DescribeTopicsAnswer describe_topics(const Image& image,
                                            const proto::DescribeTopicsRequest& request,
                                            const std::function<bool(std::string_view)>& visible) {
  proto::DescribeTopicsAnswer answer;
  if (request.names().empty()) list_topics(image, request, visible, answer);
  for (const std::string& name : request.names()) {
    proto::TopicView* view = answer.add_topics();
    view->set_name(name);
    if (const TopicImage* topic = image.topic_by_name(name)) {
      describe_topic(image, *topic, request.partitions(), view);
    } else {
      set_error(view->mutable_error(), unknown_topic(name));
    }
  }
  return answer;
}

proto::DescribeConfigsAnswer describe_configs(const Image& image,
                                              const proto::DescribeConfigsRequest& request) {
  proto::DescribeConfigsAnswer answer;
  for (const proto::ConfigResource& asked : request.resources()) {
    proto::DescribedResource* resource = answer.add_resources();
    resource->set_type(asked.type());
    resource->set_name(asked.name());
    const bool topic = asked.type() == static_cast<int32_t>(ResourceType::kTopic);
    if (asked.type() == static_cast<int32_t>(ResourceType::kBrokerFile)) {
      // Without a name: the files as they apply to the broker with the lowest id.
      const std::string broker = asked.name().empty() && !image.brokers().empty()
                                     ? std::to_string(image.brokers().begin()->first.value())
                                     : asked.name();
      const metadata::ConfigMap values = metadata::file_defaults(
          image.all_configs(),
          metadata::configs_of(image.all_configs(), ResourceType::kBrokerFile, broker));
      add_entries(&values, resource->mutable_entries());
    } else if (!topic && asked.type() != proto::RESOURCE_BROKER &&
               asked.type() != proto::RESOURCE_GROUP &&
               asked.type() != proto::RESOURCE_CLIENT_METRICS) {
      set_error(resource->mutable_error(), ErrorCode::kInvalidRequest,
                absl::StrCat("Unknown resource type ", asked.type(), "."));
    } else if (topic && image.topic_by_name(asked.name()) == nullptr) {
      set_error(resource->mutable_error(), unknown_topic(asked.name()));
    } else {
      add_entries(image.configs(static_cast<ResourceType>(asked.type()), asked.name()),
                  resource->mutable_entries());
    }
  }
  return answer;
}

proto::DescribeClusterAnswer describe_cluster(const Image& image, const std::string& cluster_id,
                                              ControllerId controller, BrokerViews views) {
  proto::DescribeClusterAnswer answer;
  answer.set_cluster_id(cluster_id);
  answer.set_controller(controller.value());
  answer.set_index(image.index().value());
  if (metadata::is_recovery_pending(image)) answer.set_recovery_pending(true);
  std::map<BrokerId, int32_t> leaders;
  if (!image.tiered_store().owner.empty()) answer.set_tier_owner(image.tiered_store().owner);
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::TopicSettings settings = metadata::topic_settings(image, name);
    int32_t index = 0;
    for (const PartitionImage& partition : image.topic(id)->partitions) {
      ++leaders[partition.leader];
      if (partition.awaits_comparison()) {
        add_waiting_election(image, name, index, partition, *answer.mutable_waiting_elections());
      }
      ++index;
      answer.set_partitions(answer.partitions() + 1);
      if (partition.has_move()) answer.set_moving(answer.moving() + 1);
      if (partition.is_being_restored()) answer.set_importing(answer.importing() + 1);
      if (image.is_leaderless(partition)) answer.set_leaderless(answer.leaderless() + 1);
      if (is_under_replicated(partition)) {
        answer.set_under_replicated(answer.under_replicated() + 1);
      }
      if (static_cast<int32_t>(partition.in_sync.size()) <
          metadata::effective_min_in_sync(settings, partition.replication_factor())) {
        answer.set_under_min_in_sync(answer.under_min_in_sync() + 1);
      }
    }
  }
  answer.set_topics(static_cast<int32_t>(image.topics_by_name().size()));
  for (const auto& [id, broker] : image.brokers()) {
    const std::optional<Brokers::View> seen = views({id, broker.epoch});
    proto::BrokerView* view = answer.add_brokers();
    view->set_id(id.value());
    view->set_epoch(broker.epoch.value());
    view->set_state(state_of(broker, seen));
    view->set_rack(broker.rack);
    view->set_draining(broker.draining);
    if (!broker.sickness.empty()) describe_sickness(broker, *view->mutable_health());
    if (broker.decommissioning) view->set_decommissioning(true);
    view->set_software(broker.software);
    for (const auto& listener : broker.listeners) view->add_listeners(shown(listener, broker));
    if (const std::string* set = metadata::advertised_setting(image, id)) {
      for (absl::string_view one : absl::StrSplit(*set, ','))
        view->add_advertised(std::string(one));
    }
    view->set_leaders(leaders[id]);
    view->set_replicas(static_cast<int32_t>(image.partitions_of(id).size()));
    view->set_since_heartbeat_ms(-1);
    if (seen) {
      view->set_since_heartbeat_ms(
          std::chrono::duration_cast<std::chrono::milliseconds>(seen->since_heartbeat).count());
      view->set_metadata_index(seen->applied.value());
      const Brokers::About& about = seen->about;
      view->set_uptime_ms(about.uptime_ms);
      view->set_disk_free_bytes(about.disk_free_bytes);
      view->set_disk_total_bytes(about.disk_total_bytes);
      view->set_disk_full(about.disk_full);
      if (about.kept_replicas > 0) view->set_kept_replicas(about.kept_replicas);
      if (about.kept_tails > 0) view->set_kept_tails(about.kept_tails);
      if (!about.machine.empty()) view->set_machine(about.machine);
      view->set_disk_wait_ms(about.disk_wait_ms);
      view->mutable_damaged()->Add(about.damaged.begin(), about.damaged.end());
      view->mutable_conditions()->Add(about.conditions.begin(), about.conditions.end());
      view->mutable_told()->Add(about.told.begin(), about.told.end());
      for (const std::string& host : about.unreached) view->add_unreached(host);
    }
  }
  for (const auto& [name, level] : image.features()) (*answer.mutable_features())[name] = level;
  return answer;
}

void describe_clock(const CheckedClock& clock, proto::DescribeQuorumAnswer& answer) {
  if (const std::optional<WallTime> majority = clock.majority_time()) {
    answer.set_majority_clock_ms(majority->time_since_epoch().count());
  } else {
    answer.set_clock_ms(clock.wall().time_since_epoch().count());
  }
}

proto::DescribeQuorumAnswer describe_quorum(
    const raft::Status& status, ControllerId self,
    absl::FunctionRef<std::string(ControllerId)> endpoint_of) {
  proto::DescribeQuorumAnswer answer;
  answer.set_cluster_id(status.cluster_id);
  answer.set_leader(status.leader.value_or(kNoController).value());
  answer.set_term(status.term.value());
  answer.set_commit(status.commit.value());
  answer.set_applied(status.applied.value());
  answer.set_first(status.first.value());
  answer.set_last(status.last.value());
  answer.set_snapshot(status.snapshot.value());
  answer.set_answered_by(self.value());
  answer.set_role(status.role);
  answer.set_trouble(status.trouble);
  answer.set_configuration_index(status.configuration_index.value());
  answer.set_change_pending(status.change_pending);
  if (status.transfer_to.has_value()) {
    answer.set_transfer_to(status.transfer_to->value());
    answer.set_doing(absl::StrCat("leadership goes to controller ", status.transfer_to->value()));
  } else if (status.change_pending) {
    answer.set_doing("a voter change is in progress");
  }
  const bool leads = status.leader == self;
  for (const raft::ProgressView& member : status.members) {
    proto::VoterView* view = member.kind == raft::MemberKind::kVoter     ? answer.add_voters()
                             : member.kind == raft::MemberKind::kLearner ? answer.add_learners()
                                                                         : answer.add_observers();
    view->set_id(member.id.value());
    view->set_kind(kind_of(member.kind));
    view->set_directory(member.directory.bytes());
    // Two members may share an id while a wiped disk is being replaced.
    const bool placed = member.endpoint.port != 0;
    view->set_endpoint(placed ? to_string(member.endpoint) : endpoint_of(member.id));
    view->set_match(member.match.value());
    view->set_lag(leads ? std::max<int64_t>(0, distance(member.match, status.last)) : 0);
    const bool itself = leads && member.id == self && member.kind == raft::MemberKind::kVoter;
    const auto contact =
        std::chrono::duration_cast<std::chrono::milliseconds>(member.since_contact);
    view->set_since_contact_ms(!leads ? -1 : itself ? 0 : contact.count());
    view->set_snapshotting(member.snapshotting);
  }
  return answer;
}

}  // namespace barnabas::controller
