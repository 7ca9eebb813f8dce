#include "controller/admin/may_restart.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "controller/admin/operations.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {
namespace {

constexpr int kMaxBlockingPartitionsListed = 100;
// Brokers send a heartbeat every 400 ms, and voters answer one every 200 ms.
constexpr Duration kResponsiveWithin = std::chrono::seconds(1);
constexpr int64_t kMaxVoterLagEntries = 1000;

// A leader that is cut off and has dropped its followers takes no acks=all writes. Once it stops,
// an ELR member leads and the other replicas catch up.
bool is_better_without_leader(const metadata::PartitionImage& partition,
                              const metadata::BrokerImage& broker, int32_t min_isr,
                              const std::set<BrokerId>& others) {
  const auto is_ready = [&](BrokerId id) {
    return others.contains(id) && !partition.is_unconfirmed(id);
  };
  return partition.leader == broker.id && broker.is_cut_off() &&
         std::ssize(partition.in_sync) < min_isr &&
         std::ranges::any_of(partition.eligible, is_ready) &&
         std::ranges::count_if(partition.replicas, is_ready) >= min_isr;
}

}  // namespace

void check_broker_restart(const metadata::Image& image, BrokerId broker,
                          absl::FunctionRef<bool(BrokerId)> is_responsive,
                          proto::MayRestartAnswer& answer) {
  if (!image.broker(broker)->may_lead()) return;  // the broker serves nothing
  std::set<BrokerId> others;
  for (const auto& [id, other] : image.brokers()) {
    if (id != broker && other.may_lead() && is_responsive(id)) others.insert(id);
  }
  int32_t unavoidable = 0;
  std::set<int32_t> demoted;  // and missing from a blocking partition's ISR
  const metadata::TopicImage* topic = nullptr;
  metadata::TopicSettings settings;
  image.for_each_partition_of(
      broker, [&](const metadata::TopicPartition& id, const metadata::PartitionImage& partition) {
        if (!partition.is_in_sync(broker)) return;
        if (topic == nullptr || topic->id != id.topic) {
          topic = image.topic(id.topic);
          settings = metadata::topic_settings(image, topic->name);
        }
        std::vector<int32_t> remaining;
        for (const BrokerId member : partition.in_sync) {
          if (!others.contains(member) || partition.is_unconfirmed(member)) continue;
          remaining.push_back(member.value());
        }
        const size_t factor = partition.replication_factor();
        const int32_t min_isr = metadata::effective_min_in_sync(settings, factor);
        if (std::ssize(remaining) >= min_isr) return;
        if (is_better_without_leader(partition, *image.broker(broker), min_isr, others)) return;
        const int32_t required = std::min(min_isr, static_cast<int32_t>(factor) - 1);
        if (std::ssize(remaining) >= required) {
          ++unavoidable;
          return;
        }
        answer.set_blocking_partitions(answer.blocking_partitions() + 1);
        for (const BrokerId replica : partition.replicas) {
          if (!others.contains(replica) || partition.is_in_sync(replica)) continue;
          if (image.broker(replica)->is_demoted(partition)) demoted.insert(replica.value());
        }
        if (answer.partitions_size() == kMaxBlockingPartitionsListed) return;
        proto::BlockingPartition& blocking = *answer.add_partitions();
        blocking.set_topic(topic->name);
        blocking.set_partition(id.index.value());
        blocking.mutable_in_sync()->Add(remaining.begin(), remaining.end());
        blocking.set_required(required);
      });
  if (answer.blocking_partitions() > 0) {
    answer.add_reasons(absl::StrCat(answer.blocking_partitions(),
                                    " partition(s) would fall below min.insync.replicas without "
                                    "broker ",
                                    broker.value()));
  }
  if (!demoted.empty()) {
    answer.add_reasons(absl::StrCat("broker ", absl::StrJoin(demoted, ", "),
                                    " is demoted: repair the fault that barnabas status shows, "
                                    "and wait until it is back in the ISR"));
  }
  if (unavoidable > 0) {
    answer.add_warnings(absl::StrCat(
        unavoidable, " partition(s) have no spare replica and reject acks=all while broker ",
        broker.value(), " is down"));
  }
}

void check_controller_restart(const raft::Status& quorum, ControllerId controller,
                              proto::MayRestartAnswer& answer) {
  if (quorum.change_pending || quorum.transfer_to.has_value()) {
    answer.add_reasons("a change of the quorum is in progress");
  }
  size_t voters = 0;
  size_t ready = 0;
  bool votes = false;
  std::vector<int32_t> unready;
  for (const raft::ProgressView& member : quorum.members) {
    if (member.kind != raft::MemberKind::kVoter) continue;
    ++voters;
    if (member.id == controller) {
      votes = true;
    } else if (member.id == quorum.leader ||
               (member.since_contact <= kResponsiveWithin && !member.snapshotting &&
                member.match > LogIndex{0} &&
                distance(member.match, quorum.commit) <= kMaxVoterLagEntries)) {
      ++ready;
    } else {
      unready.push_back(member.id.value());
    }
  }
  if (!votes || ready >= voters / 2 + 1) return;
  if (unready.empty()) {
    answer.add_warnings(absl::StrCat("a quorum of ", voters, " has no majority while controller ",
                                     controller.value(), " is down"));
    return;
  }
  answer.add_reasons(
      absl::StrCat("the quorum would lose its majority without controller ", controller.value(),
                   "; voters that are down or behind: ", absl::StrJoin(unready, ", ")));
}

void handle_may_restart(const QueryContext& context, const proto::AdminRequest& request,
                        proto::AdminAnswer& answer) {
  const int32_t id = request.may_restart().id();
  const proto::MayRestartRequest::Role role = request.may_restart().role();
  const raft::Status quorum = context.quorum.status();
  proto::MayRestartAnswer out;
  if (role != proto::MayRestartRequest::CONTROLLER &&
      context.image.broker(BrokerId{id}) != nullptr) {
    out.add_roles("broker");
    const auto is_responsive = [&](BrokerId other) {
      const auto view = context.brokers.view({other, context.image.broker(other)->epoch});
      return view.has_value() && view->since_heartbeat <= kResponsiveWithin;
    };
    check_broker_restart(context.image, BrokerId{id}, is_responsive, out);
  }
  if (role != proto::MayRestartRequest::BROKER &&
      std::any_of(quorum.members.begin(), quorum.members.end(),
                  [&](const raft::ProgressView& member) { return member.id.value() == id; })) {
    out.add_roles("controller");
    check_controller_restart(quorum, ControllerId{id}, out);
  }
  if (out.roles().empty()) {
    const bool controller = role == proto::MayRestartRequest::CONTROLLER;
    const char* what = role == proto::MayRestartRequest::BROKER ? "broker" : "node";
    return set_error(
        answer.mutable_error(),
        controller ? ErrorCode::kUnknownControllerId : ErrorCode::kBrokerIdNotRegistered,
        absl::StrCat("The cluster has no ", controller ? "controller" : what, " ", id, "."));
  }
  out.set_allowed(out.reasons().empty());
  *answer.mutable_may_restart() = std::move(out);
}

}  // namespace barnabas::controller
