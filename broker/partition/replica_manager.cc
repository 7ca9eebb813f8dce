#include "broker/partition/replica_manager.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <iterator>

#include "common/metrics/conditions.h"
#include "common/probe.h"
#include "common/status.h"
#include "metadata/default_layers.h"
#include "metadata/rules/trash.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::partition {
namespace {

PartitionsOptions with_own_limits(PartitionsOptions options) {
  if (options.throttles == nullptr)
    options.throttles = std::make_shared<Throttles>(options.environment.self);
  if (options.sizes == nullptr) options.sizes = std::make_shared<SizeReporter>();
  return options;
}

}  // namespace

ReplicaManager::ReplicaManager(PartitionsOptions options, LogDirStorage& directory,
                               const peer::Dialer& dialer, Executor& loop,
                               std::vector<Executor*> fetch_loops, Random& random)
    : options_(with_own_limits(std::move(options))),
      directory_(directory),
      random_(random.fork("partitions")),
      worker_(options_.files, loop),
      log_starts_(options_, directory, table_, worker_, loop),
      files_(options_.environment, directory, log_starts_, table_, random_->fork("files")),
      leaders_(
          {options_.environment.self, directory.id(), options_.fetch_wait, options_.fetch_bytes,
           options_.fetch_response_bytes, options_.lost_leaders, options_.quiet_rechecks},
          options_.inter_broker_listener, dialer,
          {std::move(fetch_loops), options_.fetcher_spread, options_.fetchers}, *random_,
          throttles_.incoming()),
      lifecycle_(
          options_, directory, table_, files_, worker_,
          {.starting = std::bind_front(&ReplicaManager::update, this),
           .published = std::bind_front(&ReplicaManager::published, this),
           .damaged = [this](
                          const metadata::Image& image,
                          const NewReplica& replica) { offline_.cannot_restore(image, replica); },
           .blocked = [this](const NewReplica& replica) { offline_.cannot_create(replica); }}),
      offline_(options_, directory, table_, files_, worker_, lifecycle_, old_copies_,
               {.withdraw = std::bind_front(&ReplicaManager::remove, this),
                .serve = std::bind_front(&ReplicaManager::serve, this)}),
      compaction_(options_, directory.disk(), directory.state().compaction),
      upkeep_(options_, directory, table_, lifecycle_, offline_, worker_, *options_.sizes, loop) {}

// The jobs of both threads must end before any part is destroyed.
ReplicaManager::~ReplicaManager() {
  upkeep_.stop();
  worker_.stop();
}

absl::Status ReplicaManager::recover(bool clean) {
  ASSIGN_OR_RETURN(UnopenedReplicas unopened, files_.recover(clean, options_.recovery, table_));
  offline_.recovered(std::move(unopened));
  return absl::OkStatus();
}

void ReplicaManager::tick() {
  offline_.tick();
  const Shells here = table_.all();
  const Instant now = options_.environment.clock.now();
  upkeep_.tick(here, now);
  compaction_.tick(here, now);
  old_copies_.tick();
  trash_.tick(now);
}

void ReplicaManager::update(const metadata::Image& image, const Shell& here) {
  const metadata::PartitionImage& state = *image.partition(here->id());
  std::vector<BrokerId> demoted;
  for (const BrokerId replica : state.replicas) {
    const metadata::BrokerImage* broker = image.broker(replica);
    if (broker != nullptr && broker->is_demoted(state)) demoted.push_back(replica);
  }
  here->set_demoted(std::move(demoted));
  here->update(state, own_epoch_, epochs_);
  leaders_.follow(here, state, throttles_.update(image, here->id(), state));
}

void ReplicaManager::published(const metadata::Image& image, const metadata::Delta& added) {
  for (const TopicPartition& id : added.partitions) offline_.serving(id);
  leaders_.commit(image, own_epoch_);
  if (options_.opened != nullptr) options_.opened(added);
}

std::vector<Shell> ReplicaManager::reconfigured(const metadata::Image& image,
                                                const metadata::Delta& delta) const {
  std::vector<Shell> out;
  for (const Uuid& topic : metadata::reconfigured_topics(image, delta)) {
    std::ranges::move(table_.of_topic(topic), std::back_inserter(out));
  }
  return out;
}

std::set<TopicPartition> ReplicaManager::concerned(const metadata::Image& image,
                                                   const metadata::Delta& delta, bool all) const {
  const BrokerId self = options_.environment.self;
  if (all || !delta.brokers.empty()) {
    const std::vector<TopicPartition> assigned = image.partitions_of(self);
    return {assigned.begin(), assigned.end()};
  }
  std::set<TopicPartition> out = lifecycle_.awaited();
  for (const TopicPartition& id : delta.partitions) {
    if (directory_.assigned(image, id) != nullptr || table_.find(id) != nullptr) out.insert(id);
  }
  if (throttles_.has_rates()) {
    for (const Shell& shell : reconfigured(image, delta)) out.insert(shell->id());
  }
  return out;
}

void ReplicaManager::apply(const metadata::Image& image, const metadata::Delta& delta,
                           BrokerEpoch own_epoch, bool registered) {
  INJECTED_BUG("partition: judges replicas by an old image", registered = true);
  // An image from before this registration describes earlier incarnations. It must not mark a
  // replica as stray (S8), and above all must not make one lead (S9): an empty or wiped log cannot
  // show that the leader epoch belonged to another process.
  if (!registered) return;
  upkeep_.invalidate_checkpoints();
  own_epoch_ = own_epoch;
  old_copies_.image_changed(image);
  trash_.image_changed(image, delta);
  // The first valid image is applied in full, since all earlier ones were skipped.
  const bool all = delta.whole || !judged_;
  if (!std::exchange(judged_, true)) offline_.check_recovered(image);
  // Retire first: a new topic may have the name of a deleted one.
  auto changed = delta.partitions;
  if (all) {
    for (const Shells here = table_.all(); const Shell& shell : *here) changed.insert(shell->id());
  }
  for (const auto& [topic, name] : delta.removed_topics) {
    for (const Shell& shell : table_.of_topic(topic)) changed.insert(shell->id());
  }
  for (const TopicPartition& id : changed) {
    if (const Shell here = table_.find(id);
        here != nullptr && directory_.belongs_in_trash(image, id, here->topic())) {
      move_to_trash(image, here);
      continue;
    }
    if (directory_.assigned(image, id) != nullptr) continue;
    // A topic counts as deleted only if the deletion was seen. A whole image that lacks the topic
    // may belong to another cluster, or may have been restored (S8).
    retire(image, id,
           /*stray=*/!delta.removed_topics.contains(id.topic) && image.partition(id) == nullptr);
  }
  offline_.drop_unassigned(image, delta);
  lifecycle_.image_changed(image, delta, all);
  update_settings(image, delta, all);
  epochs_.clear();
  for (const auto& [id, broker] : image.brokers()) epochs_[id] = broker.epoch;
  const bool throttles_changed = throttles_.read_settings(image, delta, all);
  for (const TopicPartition& id : concerned(image, delta, all || throttles_changed)) {
    const metadata::PartitionImage* state = directory_.assigned(image, id);
    if (state == nullptr) continue;
    offline_.handle_damaged(id, *state);
    if (const Shell here = table_.find(id)) {
      update(image, here);
    } else if (offline_.may_create(id, *state)) {
      lifecycle_.create(id);
    }
  }
  leaders_.commit(image, own_epoch);
  lifecycle_.advance();
}

void ReplicaManager::remove(const TopicPartition& id) {
  table_.erase(id);
  leaders_.unfollow(id);
  throttles_.forget(id);
  options_.sizes->set_size(id, 0);
}

void ReplicaManager::retire(const metadata::Image& image, const TopicPartition& id, bool stray) {
  const Shell going = table_.find(id);
  if (going == nullptr) return;
  remove(id);
  if (stray) {
    reached("broker: a stray was set aside");
  } else if (image.partition(id) != nullptr) {
    reached("broker: a replica that has moved was retired");
  } else {
    reached("broker: a replica of a deleted topic was retired");
  }
  going->abandon();
  const ReplicaDirectory directory = directory_of(id, going->topic());
  LOG(INFO) << directory.name
            << (stray ? " is not known to the cluster: it is set aside and kept for a time"
                      : " is deleted on this broker");
  lifecycle_.retire({.directory = directory, .stray = stray, .forget = true});
}

void ReplicaManager::move_to_trash(const metadata::Image& image, const Shell& going) {
  remove(going->id());
  reached("broker: a replica of a deleted topic is kept");
  // It resigns now, so that waiting requests fail at once. The files thread closes it.
  metadata::PartitionImage leaderless = *metadata::live_or_trashed(image, going->id());
  leaderless.leader = kNoBroker;
  going->update(leaderless, own_epoch_, epochs_);
  lifecycle_.move_to_trash(image, directory_of(going->id(), going->topic()),
                           std::make_shared<Shell>(going));
}

void ReplicaManager::update_settings(const metadata::Image& image, const metadata::Delta& delta,
                                     bool all) {
  const std::vector<Shell> changed =
      all || metadata::affects_defaults(delta) ? *table_.all() : reconfigured(image, delta);
  const std::string* topic = nullptr;  // of the previous replica
  metadata::TopicSettings settings;
  for (const Shell& shell : changed) {
    if (topic == nullptr || *topic != shell->topic()) {
      topic = &shell->topic();
      settings = metadata::topic_settings(image, *topic, options_.environment.self,
                                          options_.topic_defaults);
    }
    shell->update_settings(settings);
  }
}

std::shared_ptr<Shell> ReplicaManager::hold(const ReplicaDirectory& replica) {
  CHECK(held_ == nullptr);
  held_ = std::make_shared<Shell>(table_.find(partition_of(replica)));
  if (*held_ != nullptr) remove(partition_of(replica));
  offline_.hold(replica);
  return held_;
}

void ReplicaManager::serve_held(const metadata::Image& image) {
  const ReplicaDirectory replica = offline_.release();
  const Shell here = *std::exchange(held_, nullptr);
  CHECK(directory_.assigned(image, partition_of(replica)) != nullptr) << "S48";
  if (here != nullptr) return serve(image, here);
  offline_.cannot_open(replica, absl::UnknownError("it could not be opened after a move"));
}

void ReplicaManager::serve(const metadata::Image& image, const Shell& here) {
  here->update_settings(metadata::topic_settings(image, here->topic(), options_.environment.self,
                                                 options_.topic_defaults));
  update(image, here);
  table_.insert(here);
  metadata::Delta added;
  added.partitions.insert(here->id());
  published(image, added);
}

void ReplicaManager::drop_held(const metadata::Image& image, bool keep) {
  const ReplicaDirectory replica = offline_.release();
  std::shared_ptr<Shell> slot = std::exchange(held_, nullptr);
  if (directory_.belongs_in_trash(image, partition_of(replica), replica.topic)) {
    lifecycle_.move_to_trash(image, replica, std::move(slot));
  } else {
    worker_.run([slot = std::move(slot)]() -> Task {
      if (*slot != nullptr) (*slot)->abandon();
      return [] {};
    });
    lifecycle_.retire({.directory = replica, .forget = true, .keep = keep});
  }
  lifecycle_.advance();
}

void ReplicaManager::take_offline() {
  stop_compaction();
  upkeep_.abandon();
  worker_.abandon();
  for (const Shells here = table_.all(); const Shell& shell : *here) {
    remove(shell->id());
    shell->abandon();
  }
  leaders_.stop();
  lifecycle_.abandon();
  offline_.abandon();
  old_copies_.abandon();
  trash_.abandon();
}

absl::Status ReplicaManager::stop() {
  stop_compaction();
  leaders_.stop();
  upkeep_.stop();
  worker_.stop();
  lifecycle_.stop();
  std::vector<Shell> here = *table_.all();
  if (held_ != nullptr && *held_ != nullptr) here.push_back(*held_);
  std::vector<absl::Status> closed(here.size());
  directory_.disk().overlap(here.size(), [&](size_t i) { closed[i] = here[i]->close(); });
  absl::Status first;
  for (size_t i = 0; i < here.size() && first.ok(); ++i) {
    if (closed[i].ok()) continue;
    first = annotate(closed[i], directory_of(here[i]->id(), here[i]->topic()).name);
  }
  first.Update(directory_.checkpoints().write(here, offline_.without_log()));
  // A lost copy must not pass for an empty one after a clean stop (S70).
  first.Update(directory_.trash().save());
  // A replica that could not be opened was not checked, so the next start must run recovery.
  if (first.ok() && offline_.any_damaged()) {
    first = absl::FailedPreconditionError("a replica is offline because it is damaged");
  }
  return first;
}

void report_upkeep(const PartitionsOptions& options, const char* job, const absl::Status& status) {
  const std::string trouble = status.ok() ? "" : absl::StrCat(job, ": ", status.message());
  LOG_IF(WARNING, !status.ok()) << trouble;
  if (options.conditions != nullptr)
    options.conditions->set(Condition::kUpkeepFailing, job + options.conditions_subject, trouble);
}

}  // namespace barnabas::partition
