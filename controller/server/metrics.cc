#include "controller/server/metrics.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "metadata/feature_levels.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

void show_cluster(const ClusterFacts& cluster, Exposition& into) {
  const auto gauge = [&](const char* name, const char* help, int64_t value) {
    into.gauge(std::string("kafka_controller_kafkacontroller_") + name, help, value);
  };
  gauge("globaltopiccount", "Topics of the cluster", cluster.topics);
  gauge("globalpartitioncount", "Partitions of the cluster", cluster.partitions);
  gauge("offlinepartitionscount", "Partitions without a leader", cluster.leaderless);
  gauge("preferredreplicaimbalancecount", "Partitions whose leader is not the preferred replica",
        cluster.not_preferred);
  gauge("activebrokercount", "Unfenced brokers", cluster.brokers_alive);
  gauge("fencedbrokercount", "Fenced brokers", cluster.brokers_fenced);
  // Always 0: a record that cannot be applied aborts the process.
  gauge("metadataerrorcount", "Metadata records that could not be applied", 0);
  into.gauge("barnabas_cluster_under_replicated_partitions", "Under-replicated partitions",
             cluster.under_replicated);
  into.gauge("barnabas_cluster_waiting_elections",
             "Leaderless partitions that wait for a second replica after an unclean restart",
             cluster.waiting_elections);
  into.gauge("barnabas_cluster_deleted_topics", "Deleted topics that can still be undeleted",
             cluster.deleted_topics);
  into.gauge("barnabas_metadata_index", "Last applied entry of the metadata log",
             cluster.metadata_index);
  for (const auto& [id, health] : cluster.health) {
    const Labels labels = {{"broker", std::to_string(id.value())}};
    into.gauge("barnabas_broker_sick",
               "1: the broker or one of its log directories is slow, full, cut off or flapping",
               health.is_sick, labels);
    into.gauge("barnabas_broker_demoted",
               "1: the controller has demoted the broker or one of its log directories",
               health.is_demoted, labels);
  }
}

void show_moves(const proto::ListReassignmentsAnswer& moves, Exposition& into) {
  const auto gauge = [&](const char* name, const std::string& help, int64_t value) {
    into.gauge(name, help + "; 0 except on the active controller", value);
  };
  gauge("barnabas_moves_running", "Partition moves in progress", moves.running());
  gauge("barnabas_moves_queued", "Partition moves that wait to start", moves.queued());
  gauge("barnabas_moves_blocked", "Running or queued moves that cannot proceed", moves.blocked());
  gauge("barnabas_moves_remaining_bytes", "Bytes that moves have still to copy",
        moves.bytes_left());
  int64_t replicas = 0;
  int64_t blocked = 0;
  for (const proto::DecommissionView& broker : moves.decommissioning()) {
    replicas += broker.replicas_left();
    blocked += broker.blocked().empty() ? 0 : 1;
  }
  gauge("barnabas_decommission_remaining_replicas", "Replicas on decommissioning brokers",
        replicas);
  gauge("barnabas_decommission_blocked_brokers",
        "Decommissioning brokers with a replica that cannot leave", blocked);
}

}  // namespace

ClusterFacts collect_cluster_facts(const metadata::Image& image) {
  ClusterFacts out;
  out.topics = static_cast<int64_t>(image.topics_by_name().size());
  out.partitions = static_cast<int64_t>(image.partition_count());
  out.deleted_topics = static_cast<int64_t>(image.trash().size());
  out.recovery_pending = metadata::is_recovery_pending(image);
  out.metadata_index = image.index().value();
  out.metadata_version = image.feature_level(metadata::kMetadataVersion);
  for (const auto& [name, id] : image.topics_by_name()) {
    for (const metadata::PartitionImage& partition : image.topic(id)->partitions) {
      out.leaderless += image.is_leaderless(partition);
      out.waiting_elections += partition.awaits_comparison();
      out.not_preferred +=
          partition.leader != kNoBroker && partition.leader != partition.replicas.front();
      out.under_replicated += partition.in_sync.size() < partition.replication_factor();
    }
  }
  for (const auto& [id, broker] : image.brokers()) {
    ++(broker.fenced ? out.brokers_fenced : out.brokers_alive);
    out.health[id] = {!broker.sickness.empty(), broker.has_demotion()};
  }
  return out;
}

void UncleanElections::update(const metadata::Image& image) {
  for (const auto& [name, id] : image.topics_by_name()) {
    const metadata::TopicImage& topic = *image.topic(id);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto lineage = static_cast<int64_t>(topic.partitions[i].lineage.value());
      if (lineage == 0) continue;
      int64_t& known = lineages_[{id, PartitionIndex(static_cast<int32_t>(i))}];
      // Elections from before the first scan are not counted.
      if (!first_) count_ += std::max<int64_t>(lineage - known, 0);
      known = lineage;
    }
  }
  first_ = first_ && image.index() == LogIndex{0};  // an empty image is not a baseline
  std::erase_if(lineages_,
                [&](const auto& entry) { return image.topic(entry.first.topic) == nullptr; });
}

void ControllerMetrics::collect(const ControllerFacts& facts, Instant now, Exposition& into) {
  into.gauge("barnabas_info", "Node identity; always 1", 1,
             {{"role", "controller"},
              {"node", std::to_string(self_.value())},
              {"cluster", facts.quorum.cluster_id}});
  into.gauge("kafka_controller_kafkacontroller_activecontrollercount",
             "1: this is the active controller", facts.active);
  show_cluster(facts.cluster, into);
  show_moves(facts.moves, into);
  into.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
               "Unclean leader elections since this process started", facts.unclean_elections);
  into.gauge("barnabas_controller_sessions", "Brokers attached to this controller", facts.sessions);
  into.counter("barnabas_controller_handovers_total",
               "Hand-overs to a standby that reached more brokers, begun by this process",
               facts.hand_overs);
  into.gauge("barnabas_controller_cut_off_brokers",
             "Brokers that reach only standbys; 0 except on the active controller",
             facts.cut_off_brokers);
  into.gauge("barnabas_metadata_version", "The finalized level of metadata.version",
             facts.cluster.metadata_version);
  into.gauge("barnabas_metadata_version_supported",
             "The newest level of metadata.version that this controller supports",
             metadata::kNewestMetadataVersion);
  into.gauge("barnabas_recovery_pending", "1: a disaster recovery waits for barnabas quorum resume",
             facts.cluster.recovery_pending);
  into.gauge(
      "barnabas_quorum_last_backup_timestamp_seconds",
      "When this process last served a metadata backup; 0: never",
      std::chrono::duration<double>(facts.last_backup.value_or(WallTime()).time_since_epoch())
          .count());
  show_quorum(facts, now, into);
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory_, error);
  if (error) return;
  into.gauge("barnabas_disk_free_bytes", "Free space on the data file system", space.available);
  into.gauge("barnabas_disk_total_bytes", "Size of the data file system", space.capacity);
}

void ControllerMetrics::show_quorum(const ControllerFacts& facts, Instant now, Exposition& into) {
  const raft::Status& quorum = facts.quorum;
  const auto gauge = [&](const char* name, const char* help, double value) {
    into.gauge(std::string("kafka_server_raftmetrics_") + name, help, value);
  };
  const auto number = [](const std::optional<ControllerId>& id) {
    return id.has_value() ? static_cast<double>(id->value()) : -1.0;
  };
  into.gauge("kafka_server_raftmetrics_current_state", "The role of this node; always 1", 1,
             {{"current_state", quorum.role}});
  gauge("current_leader", "Id of the leader; -1: unknown", number(quorum.leader));
  gauge("current_vote", "Id of the node voted for in this term; -1: none", number(quorum.vote));
  gauge("current_epoch", "Term of the quorum", quorum.term.value());
  gauge("high_watermark", "Last entry that is committed", quorum.commit.value());
  gauge("log_end_offset", "Last entry of the log", quorum.last.value());

  const double passed =
      looked_at_.has_value() ? std::chrono::duration<double>(now - *looked_at_).count() : 0;
  if (passed >= 1) {
    append_rate_ =
        static_cast<double>(std::max<int64_t>(quorum.last.value() - last_index_, 0)) / passed;
  }
  if (!looked_at_.has_value() || passed >= 1) {
    looked_at_ = now;
    last_index_ = quorum.last.value();
  }
  gauge("append_records_rate", "Entries appended per second since the previous scrape",
        append_rate_);
  const Histogram::Snapshot& commit = quorum.counters.commit;
  const Histogram::Snapshot recent = commits_.recent(commit, now);
  gauge("commit_latency_avg",
        "Commit latency in ms over the last one to two minutes; active controller only",
        recent.count == 0
            ? 0
            : static_cast<double>(recent.sum) / 1000 / static_cast<double>(recent.count));
  into.histogram("barnabas_quorum_commit_seconds", "Commit latency of this controller's entries",
                 commit, 1e6);
  into.counter("kafka_server_raftchannelmetrics_outgoing_byte_total",
               "Bytes sent to other controllers", quorum.counters.sent_bytes);
  into.counter("kafka_server_raftchannelmetrics_incoming_byte_total",
               "Bytes received from other controllers", quorum.counters.received_bytes);
  into.counter("kafka_server_raftchannelmetrics_request_total",
               "Messages sent to other controllers", quorum.counters.sent_messages);
  into.counter("kafka_server_raftchannelmetrics_response_total",
               "Messages received from other controllers", quorum.counters.received_messages);
  into.counter("barnabas_quorum_terms_led_total", "How often this node has become leader",
               quorum.counters.terms_led);
  const auto voters = std::ranges::count_if(quorum.members, [](const raft::ProgressView& member) {
    return member.kind == raft::MemberKind::kVoter;
  });
  into.gauge("barnabas_quorum_voters", "Voters of the quorum", voters);
  into.gauge("barnabas_quorum_trouble",
             "1: this node is not a full voter or cannot write its store; see its log",
             !quorum.trouble.empty() && !quorum.spare);
  int lost = 0;
  if (facts.active) {
    for (const raft::ProgressView& voter : quorum.members) {
      if (voter.kind != raft::MemberKind::kVoter) continue;
      const Labels labels = {{"voter", std::to_string(voter.id.value())}};
      const bool self = voter.id == self_;
      lost += !self && voter.since_contact > kVoterLostAfter;
      // While a wiped node is being replaced, two voters have its id. Show only the live one.
      const bool former = std::ranges::any_of(quorum.members, [&](const raft::ProgressView& other) {
        return other.kind == voter.kind && other.id == voter.id &&
               other.since_contact < voter.since_contact;
      });
      if (former) continue;
      into.gauge("barnabas_quorum_voter_lag_entries",
                 "Entries not yet on a voter's disk; leader only",
                 std::max<int64_t>(quorum.last.value() - voter.match.value(), 0), labels);
      into.gauge("barnabas_quorum_voter_contact_age_seconds",
                 "Time since the last contact with a voter; leader only",
                 self ? 0 : std::chrono::duration<double>(voter.since_contact).count(), labels);
    }
  }
  into.gauge("barnabas_quorum_voters_lost", "Voters silent for two seconds; 0 except on the leader",
             lost);
}

}  // namespace barnabas::controller
