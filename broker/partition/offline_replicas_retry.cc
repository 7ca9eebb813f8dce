// OfflineReplicas: brings replicas back without a restart (S108).
//
//   fenced by an error --> out of the table --a new leader epoch, and not in the ISR or ELR-->
//   ready not opened at the start, for another cause than damage ----------not in the ISR or ELR-->
//   ready
//
// A ready replica is copied again if it is damaged and another one leads. Otherwise it is opened
// again, as after a crash. A partition's only replica stays in the ISR meanwhile.
//
// The epoch is needed because a leader remembers each follower's progress within one, and could
// propose a shorter log for the ISR. An only replica needs it to lead again (S9).

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/partition/offline_replicas.h"
#include "common/metrics/conditions.h"
#include "common/probe.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "proto/session.pb.h"

namespace barnabas::partition {
namespace {

// Named limit: the files thread also writes checkpoints and creates replicas.
constexpr std::ptrdiff_t kMaxRunningRetries = 64;

std::string next_attempt_text(Duration wait, const std::string& failure) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(wait).count();
  return absl::StrCat("it is tried again ",
                      seconds > 0 ? absl::StrCat("in ", seconds, " s") : "now",
                      failure.empty() ? "" : "; the last attempt failed: ", failure);
}

}  // namespace

void OfflineReplicas::fenced(const Shell& here) {
  const TopicPartition& id = here->id();
  if (table_.find(id) != here) return;
  // If the replica was already dispensable, no further metadata change triggers this check.
  handle_damaged(id, here->committed());
  if (image_ == nullptr || moving_ == id) return;
  const metadata::PartitionImage* state = directory_.assigned(*image_, id);
  if (state == nullptr) return;
  if (!here->may_open_again()) {
    needs_restart_ = here;
    return;
  }
  const ReplicaDirectory directory = directory_of(id, here->topic());
  events_.withdraw(id);
  unopened_.damaged[id] = directory;
  begin_retries({.log = {.directory = directory, .fenced = here},
                 .closed_in = state->leader_epoch,
                 .prefers_copy = here->damaged()});
}

void OfflineReplicas::begin_retries(Retry retry) {
  const TopicPartition id = partition_of(retry.log.directory);
  retries_.insert_or_assign(id, std::move(retry));
  schedule_.failed(id, now());
}

void OfflineReplicas::end_retries(const TopicPartition& id) {
  const auto ended = retries_.extract(id);
  if (!ended.empty() && ended.mapped().log.fenced != nullptr) ended.mapped().log.fenced->abandon();
}

void OfflineReplicas::cannot_create(const NewReplica& replica) {
  blocked_[replica.id] = std::string(replica.opened.status().message());
  schedule_.failed(replica.id, now());
}

void OfflineReplicas::serving(const TopicPartition& id) {
  blocked_.erase(id);
  schedule_.returned(id, now());
}

bool OfflineReplicas::needs_new_epoch(const Retry& retry, const metadata::PartitionImage& state) {
  INJECTED_BUG("partition: an offline replica returns within its leader epoch", return false);
  return state.leader != kNoBroker && state.leader_epoch <= retry.closed_in;
}

bool OfflineReplicas::is_ready(const TopicPartition& id, const Retry& retry,
                               const metadata::PartitionImage& state) const {
  return !retry.is_running && schedule_.wait(id, now()) == Duration::zero() &&
         !needs_new_epoch(retry, state) &&
         (state.is_only_copy(self_) ||
          (!state.is_in_sync(self_) && std::ranges::count(state.eligible, self_) == 0));
}

void OfflineReplicas::add_to(proto::Heartbeat& heartbeat) const {
  if (retries_.empty()) return;
  for (proto::OfflineReplica& replica : *heartbeat.mutable_offline_replicas()) {
    const TopicPartition id = metadata::partition_id(replica.topic_id(), replica.index());
    const auto retry = retries_.find(id);
    if (retry == retries_.end() || retry->second.closed_in == kNoLeaderEpoch) continue;
    if (schedule_.wait(id, now()) > Duration::zero()) continue;
    replica.set_closed_in_epoch(retry->second.closed_in.value());
  }
}

void OfflineReplicas::tick() {
  if (image_ == nullptr) return;
  const auto is_gone = [this](const TopicPartition& id) {
    return directory_.assigned(*image_, id) == nullptr;
  };
  schedule_.forget(now(), is_gone);
  std::erase_if(blocked_, [&](const auto& blocked) { return is_gone(blocked.first); });
  auto running =
      std::ranges::count_if(retries_, [](const auto& retry) { return retry.second.is_running; });
  for (auto next = retries_.begin(); next != retries_.end() && running < kMaxRunningRetries;) {
    const TopicPartition id = next->first;
    Retry& retry = (next++)->second;
    const metadata::PartitionImage* state = directory_.assigned(*image_, id);
    if (state == nullptr || !is_ready(id, retry, *state)) continue;
    ++running;
    if (retry.prefers_copy && !is_counted_on(*state)) {
      handle_damaged(id, *state);
      lifecycle_.advance();
    } else {
      open_again(retry);
    }
  }
  report(next_step());
}

void OfflineReplicas::open_again(Retry& retry) {
  retry.is_running = true;
  worker_.run([this, log = retry.log]() mutable -> Task {
    absl::StatusOr<Shell> opened = files_.open_again(log);
    return [this, log = std::move(log), opened = std::move(opened)] { opened_again(log, opened); };
  });
}

void OfflineReplicas::opened_again(const OfflineLog& log, const absl::StatusOr<Shell>& opened) {
  const TopicPartition id = partition_of(log.directory);
  const auto found = retries_.find(id);
  const metadata::PartitionImage* state = directory_.assigned(*image_, id);
  if (found == retries_.end() || !found->second.is_running || state == nullptr) {
    if (opened.ok()) (*opened)->abandon();
    return;
  }
  Retry& retry = found->second;
  retry.is_running = false;
  retry.log = log;
  if (!opened.ok()) return attempt_failed(retry, opened.status());
  reached("broker: an offline replica is opened again");
  LOG(INFO) << log.directory.name << " is back in service";
  const bool is_unchecked = retry.closed_in == kNoLeaderEpoch;
  retries_.erase(found);
  unopened_.damaged.erase(id);
  // First, because the replica may be fenced again at once.
  proposer_.back_in_service(id);
  if (is_unchecked) check_last_epoch(*image_, *opened);
  events_.serve(*image_, *opened);
}

void OfflineReplicas::attempt_failed(Retry& retry, const absl::Status& why) {
  const TopicPartition id = partition_of(retry.log.directory);
  if (is_disk_failure(why)) directory_.fail(why);
  LOG_IF(WARNING, retry.failure != why.message())
      << directory_.path_of(retry.log.directory) << " stays offline: " << why.message();
  retry.failure = std::string(why.message());
  // A copy would need even more space or descriptors.
  retry.prefers_copy |= !absl::IsResourceExhausted(why);
  schedule_.failed(id, now());
  // Recovery at a start accepts the losses of an only replica. It must not run unasked while an
  // operator restores the files.
  if (absl::IsDataLoss(why) && retry.closed_in == kNoLeaderEpoch) {
    end_retries(id);
    handle_damaged(id, *image_->partition(id));
    lifecycle_.advance();
  }
}

// The replica that needs the operator most comes first.
std::string OfflineReplicas::next_step() const {
  constexpr char kRestart[] = "fix the cause and restart this broker";
  const auto about = [this](const TopicPartition& id, const std::string& text) {
    const metadata::TopicImage* topic = image_->topic(id.topic);
    return topic == nullptr ? "" : absl::StrCat(topic->name, "-", id.index.value(), ": ", text);
  };
  if (const Shell here = needs_restart_.lock(); here && table_.find(here->id()) == here) {
    return about(here->id(), absl::StrCat("it is not tried again; ", kRestart));
  }
  const std::string awaits_leader =
      absl::StrCat("it is copied again once another replica leads; if none can, ", kRestart);
  for (const auto& [id, directory] : unopened_.damaged) {
    if (!retries_.contains(id)) return about(id, awaits_leader);
  }
  if (!lost_.empty()) return about(lost_.begin()->first, awaits_leader);
  if (!retries_.empty()) {
    const auto& [id, retry] = *retries_.begin();
    const Duration wait = schedule_.wait(id, now());
    const metadata::PartitionImage* state = directory_.assigned(*image_, id);
    const bool awaits_controller = wait == Duration::zero() && !retry.is_running &&
                                   state != nullptr && !is_ready(id, retry, *state);
    return about(id, awaits_controller ? "it is tried again once the controller has taken note"
                                       : next_attempt_text(wait, retry.failure));
  }
  if (blocked_.empty()) return "";
  const auto& [id, failure] = *blocked_.begin();
  return about(id, next_attempt_text(schedule_.wait(id, now()), failure));
}

void OfflineReplicas::report(std::string detail) const {
  if (options_.conditions == nullptr) return;
  options_.conditions->set(Condition::kReplicaRetry, options_.conditions_subject,
                           std::move(detail));
}

void OfflineReplicas::abandon() {
  while (!retries_.empty()) end_retries(TopicPartition(retries_.begin()->first));
  report("");
}

}  // namespace barnabas::partition
