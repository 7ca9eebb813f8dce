#include "broker/share/service/service.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/api/replicas.h"
#include "common/refusals.h"
#include "common/topic_names.h"
#include "metadata/rules/trash.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::share {
namespace {

Coordinator::Options coordinator_options(const metadata::ShareSettings& settings,
                                         const api::Services& services) {
  Coordinator::Options out;
  out.self = services.options.self;
  out.topic.partitions = settings.log_partitions;
  out.topic.replication = settings.log_replication;
  out.topic.segment_bytes = settings.log_segment_bytes;
  out.topic.configs = {{"min.insync.replicas", std::to_string(settings.log_min_isr)}};
  out.runner.commit_timeout = settings.write_timeout;
  out.runner.skips_bad_records = settings.skip_bad_records;
  out.runner.shard.max_states = static_cast<size_t>(settings.max_stored);
  out.runner.shard.partition_exists = [&session =
                                           services.session](const metadata::TopicPartition& id) {
    bool exists = false;
    session.with_image([&](const metadata::Image& image) {
      exists = metadata::live_or_trashed(image, id) != nullptr;
    });
    return exists;
  };
  out.runner.shard.leader_epoch = [&session =
                                       services.session](const metadata::TopicPartition& id) {
    LeaderEpoch epoch = kNoLeaderEpoch;
    session.with_image([&](const metadata::Image& image) {
      const metadata::PartitionImage* state = image.partition(id);
      if (state != nullptr) epoch = state->leader_epoch;
    });
    return epoch.value();
  };
  return out;
}

}  // namespace

Service::Service(const metadata::ShareSettings& settings, api::Services& services,
                 const peer::Dialer& dialer, const std::string& listener,
                 const std::vector<Executor*>& loops, Random& random)
    : settings_(settings),
      services_(services),
      coordinator_(coordinator_options(settings, services), services.session, services.partitions,
                   loops, random),
      admin_([this](const Executor& loop) { return links_of(loop); }),
      sweeps_(*loops.back()),
      random_(random.fork("share partitions in use")) {
  const transaction::PeerContext peers{services.session, dialer, listener, services.options.self};
  for (Executor* loop : api::handler_loops(services, loops)) {
    const auto stream = random.fork(absl::StrCat("share links ", links_.size()));
    links_.push_back(std::make_shared<Links>(services, coordinator_, peers, *loop, *stream));
  }
  services.shares = this;
  services.share_states = &admin_;
}

// Runners and links may outlive this object where the loops keep running, as in a simulation.
Service::~Service() {
  for (const std::shared_ptr<Links>& links : links_) links->stop();
}

std::shared_ptr<Links> Service::links_of(const Executor& loop) const {
  const auto found =
      std::ranges::find_if(links_, [&](const auto& links) { return &links->loop() == &loop; });
  CHECK(found != links_.end()) << "not on an I/O loop";
  return *found;
}

Service::Found Service::runner(const Key& key, LeaderEpoch epoch) {
  using kafka::ErrorCode;
  std::shared_ptr<partition::Partition> replica = services_.partitions.find(key.partition);
  MutexLock lock(mutex_);
  if (replica == nullptr || stopped_) return {.error = ErrorCode::kNotLeaderOrFollower};
  if (const auto found = runners_.find(key); found != runners_.end()) {
    if (found->second->epoch() >= epoch) return {.runner = found->second};
    remove(found);
  }
  if (runners_.size() >= static_cast<size_t>(settings_.max_led)) {
    ++past_.over_limit;
    note_refusal(SharedLimit::kSharePartitions);
    return {.error = ErrorCode::kPolicyViolation};
  }
  const size_t number = created_++;
  const auto runner = std::make_shared<PartitionRunner>(key, epoch, std::move(replica),
                                                        links_[number % links_.size()],
                                                        random_->fork(std::to_string(number)));
  runners_.emplace(key, runner);
  runner->start();
  return {.runner = runner};
}

auto Service::remove(Runners::iterator runner) -> Runners::iterator {
  runner->second->stop();
  runner->second->add_facts(past_);
  return runners_.erase(runner);
}

void Service::image_changed(const metadata::Image& image, const metadata::Delta& delta,
                            bool registered) {
  coordinator_.image_changed(image, delta, registered);
  const bool reconfigured = metadata::affects_group_settings(delta);
  if (reconfigured) ++settings_version_;
  const auto still_leads = [&](const Runners::value_type& entry) {
    const metadata::PartitionImage* state = image.partition(entry.first.partition);
    return state != nullptr && state->leader == services_.options.self &&
           state->leader_epoch == entry.second->epoch();
  };
  MutexLock lock(mutex_);
  if (runners_.empty()) return;
  if (reconfigured || !delta.removed_topics.empty()) {
    for (auto next = runners_.begin(); next != runners_.end();) {
      if (reconfigured) next->second->settings_changed();
      next = still_leads(*next) ? std::next(next) : remove(next);
    }
    return;
  }
  for (const metadata::TopicPartition& id : delta.partitions) {
    auto next = runners_.lower_bound({id, ""});
    while (next != runners_.end() && next->first.partition == id) {
      next = still_leads(*next) ? std::next(next) : remove(next);
    }
  }
}

// A leader loads a share partition for a fetch. Dead letters that its predecessor left must not
// wait for one, because retention would remove their records. Nor must a state that an
// unclean election may have outdated: it shows too little lag until it is loaded.
void Service::load_unattended() {
  bool in_use = false;
  services_.session.with_image([&](const metadata::Image& image) {
    in_use = image.topic_by_name(kShareStateTopic) != nullptr;
  });
  if (!in_use) return;
  for (const StateFacts::Position& position : coordinator_.facts().positions) {
    bool due = position.pending_dead_letters > 0;
    partition::LeaderHint now;
    services_.session.with_image([&](const metadata::Image& image) {
      const metadata::TopicPartition& id = position.key.partition;
      now = api::seek(image.topic(id.topic), id.index.value()).leader;
      const metadata::PartitionImage* state = image.partition(id);
      due = due || (state != nullptr && state->lineage > Lineage{0});
    });
    if (!due || now.leader == kNoBroker || now.epoch.value() <= position.leader_epoch) continue;
    if (now.leader == services_.options.self) {
      runner(position.key, now.epoch);
    } else {
      links_.front()->loop().post([links = links_.front(), leader = now.leader,
                                   key = position.key] { links->load(leader, key); });
    }
  }
}

void Service::tick() {
  if (++ticks_ < kTicksPerSweep) return;
  ticks_ = 0;
  sweeps_.post([this] { load_unattended(); });
  MutexLock lock(mutex_);
  for (auto next = runners_.begin(); next != runners_.end();) {
    next = next->second->evict_if_idle() ? remove(next) : std::next(next);
  }
}

void Service::stop() {
  coordinator_.stop();
  for (const std::shared_ptr<Links>& links : links_) links->loop().post([links] { links->stop(); });
  MutexLock lock(mutex_);
  stopped_ = true;
  while (!runners_.empty()) remove(runners_.begin());
}

DeliveryFacts Service::facts() const {
  DeliveryFacts out;
  {
    MutexLock lock(mutex_);
    out = past_;
    for (const auto& [key, runner] : runners_) runner->add_facts(out);
  }
  sessions_->add_facts(out);
  return out;
}

}  // namespace barnabas::share
