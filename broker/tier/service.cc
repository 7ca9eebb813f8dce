#include "broker/tier/service.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

constexpr int kMaxChangesPerMessage = 1000;

}  // namespace

Service::Service(Parts parts, Random& random)
    : parts_(std::move(parts)),
      random_(random.fork("tier")),
      store_(parts_.seams.objects == nullptr
                 ? nullptr
                 : std::make_unique<Store>(*parts_.seams.objects, parts_.loop.clock())),
      loader_({store_.get(), parts_.loop,
               [this](Task read, Task then) {
                 readers_->run(std::move(read), parts_.loop, std::move(then));
               },
               [this](const TopicPartition& id) {
                 if (!is_running()) return;
                 if (const auto replica = partitions_->find(id))
                   TierSource(replica).wake_consumers();
               },
               parts_.settings.cache_bytes}),
      copiers_(parts_.seams.copy_loops, parts_.loop, [this] { use_free_threads(); }),
      context_{
          parts_.self,         parts_.settings, parts_.cluster_id,
          store_.get(),        loader_,         copiers_,
          parts_.loop.clock(), *random_,        [this](const TopicPartition& id) { wanted(id); }},
      health_(store_.get(), loader_, parts_.conditions, parts_.disk, parts_.loop.clock()) {
  if (store_ == nullptr) return;
  readers_.emplace(parts_.seams.read_loops);
  keeper_.emplace(parts_.self, parts_.settings, *store_, copiers_, parts_.loop.clock(), *random_);
}

void Service::set_copy_rate(int64_t bytes_per_second) {
  if (bytes_per_second > std::exchange(context_.copy_bytes_per_second, bytes_per_second)) {
    context_.next_upload_at = Instant::min();
  }
}

void Service::stop() {
  image_ = nullptr;
  copiers_.stop();
}

void Service::wanted(const TopicPartition& id) {
  tasks_.post([this, id] {
    if (!is_running()) return;
    advance(id);
    send();
  });
}

void Service::image_changed(partition::Partitions& partitions, const metadata::Image& image,
                            const metadata::Delta& delta) {
  const bool all = std::exchange(image_, &image) == nullptr || delta.whole;
  partitions_ = &partitions;
  if (store_ != nullptr) store_->excuse_markers_except(metadata::tier_owner(image));
  std::vector<TopicPartition> changed;
  if (all) changed = image.partitions_of(parts_.self);
  for (const TopicPartition& id : delta.partitions) update(id);
  if (all) {
    for (const auto& [id, tier] : tiers_) changed.push_back(id);
  }
  for (const auto& [topic, name] : delta.removed_topics) {
    for (auto next = tiers_.lower_bound({topic, PartitionIndex{0}});
         next != tiers_.end() && next->first.topic == topic; ++next) {
      changed.push_back(next->first);
    }
  }
  for (const TopicPartition& id : changed) update(id);
  if (all) use_free_threads();
  send();
}

void Service::update(const TopicPartition& id) {
  const metadata::PartitionImage* state = image_->partition(id);
  if (state == nullptr || !state->tier || !state->has_replica(parts_.self)) {
    if (tiers_.erase(id) > 0) loader_.forget(id);
    return;
  }
  std::shared_ptr<PartitionTier>& tier = tiers_[id];
  if (tier == nullptr) tier = std::make_shared<PartitionTier>(context_, id);
  advance(id);
}

void Service::advance(const TopicPartition& id) {
  const auto found = tiers_.find(id);
  if (found == tiers_.end()) return;
  const std::shared_ptr<partition::Partition> replica = partitions_->find(id);
  // The image may change unannounced while the broker registers again.
  const metadata::PartitionImage* state = image_->partition(id);
  if (replica == nullptr || state == nullptr || !state->tier) return;
  if (found->second->advance(*image_, TierSource(replica), message_) &&
      is_waiting_.insert(id).second) {
    waiting_.push_back(id);
  }
  if (message_.partitions_size() >= kMaxChangesPerMessage) send();
}

void Service::use_free_threads() {
  if (keeper_.has_value()) {
    keeper_->advance(*image_);
    keeper_->add_to(*image_, message_);
    context_.doubted_at = keeper_->marker_returned_at();
  }
  while (copiers_.has_room() && !waiting_.empty() && parts_.loop.now() >= context_.next_upload_at) {
    const TopicPartition id = waiting_.front();
    waiting_.pop_front();
    is_waiting_.erase(id);
    advance(id);
  }
  send();
}

void Service::purge_if_full() {
  if (store_ == nullptr) return;
  uint64_t backlog_bytes = 0;
  for (const auto& [id, tier] : tiers_) backlog_bytes += tier->backlog_bytes();
  for (const metadata::TopicImage* topic : full_store_.update(
           *image_, store_->health().counts[Store::kPut], backlog_bytes, parts_.loop.now())) {
    message_.add_purge(topic->id.bytes());
  }
}

void Service::send() {
  if (message_.partitions().empty() && message_.owner().empty() && message_.emptied().empty() &&
      message_.purge().empty()) {
    return;
  }
  parts_.send(std::exchange(message_, {}));
}

void Service::tick() {
  if (!is_running()) return;
  if (store_ != nullptr) loader_.tick();
  context_.replicas = tiers_.size();
  use_free_threads();
  for (const auto& [id, tier] : tiers_) advance(id);
  purge_if_full();
  send();
  report();
}

void Service::report() {
  const auto name_of = [&](const TopicPartition& id) {
    const metadata::TopicImage* topic = image_->topic(id.topic);
    return absl::StrCat(topic == nullptr ? id.topic.text() : topic->name, "-", id.index.value());
  };
  Health::Report report;
  std::map<TopicPartition, std::string> damage = loader_.damage();
  for (const auto& [id, tier] : tiers_) {
    report.backlog_bytes += tier->backlog_bytes();
    report.lost_objects += tier->lost_objects();
    if (!tier->is_leading()) damage.erase(id);  // only a leader notices the repair
    if (!tier->damage().empty()) {
      std::string& detail = damage[id];
      detail = absl::StrCat(tier->damage(), detail.empty() ? "" : "; ", detail);
    }
    if (!report.trouble.empty()) continue;
    const std::string trouble = tier->trouble();
    if (!trouble.empty()) report.trouble = absl::StrCat(name_of(id), ": ", trouble);
  }
  if (keeper_.has_value()) {
    report.mismatch = keeper_->mismatch();
  } else if (!tiers_.empty()) {
    report.mismatch = absl::StrCat(name_of(tiers_.begin()->first),
                                   " is tiered, but this broker has no remote.storage.url, or "
                                   "remote.log.storage.system.enable is not true");
  }
  if (!damage.empty()) {
    report.damage = absl::StrCat(name_of(damage.begin()->first), ": ", damage.begin()->second);
    if (damage.size() > 1) absl::StrAppend(&report.damage, " (", damage.size(), " partitions)");
  }
  health_.update(report);
}

}  // namespace barnabas::tier
