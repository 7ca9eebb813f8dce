#include "broker/coordinator/internal_topic.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <utility>

#include "common/metrics/conditions.h"
#include "kafka/java_hash.h"
#include "metadata/rules/internal_topics.h"
#include "proto/admin.pb.h"

namespace barnabas::coordinator {
namespace {

constexpr Duration kDeadline = std::chrono::seconds(10);

void add_config(proto::NewTopic& topic, const char* key, const std::string& value) {
  proto::ConfigEntry& config = *topic.add_configs();
  config.set_key(key);
  config.set_value(value);
}

}  // namespace

Place place_of(const metadata::Image& image, std::string_view name, std::string_view key) {
  Place out;
  const metadata::TopicImage* topic = image.topic_by_name(name);
  if (topic == nullptr || topic->partitions.empty()) {
    out.error = kafka::ErrorCode::kCoordinatorNotAvailable;
    return out;
  }
  out.topic_exists = true;
  const int32_t index =
      kafka::coordinator_partition(key, static_cast<int32_t>(topic->partitions.size()));
  const metadata::PartitionImage& state = topic->partitions[static_cast<size_t>(index)];
  out.partition = {topic->id, PartitionIndex{index}};
  out.leader = state.leader;
  out.epoch = state.leader_epoch;
  if (state.leader == kNoBroker) out.error = kafka::ErrorCode::kCoordinatorNotAvailable;
  return out;
}

struct InternalTopic::Waiter {
  Executor& loop;
  Task then;  // on the loop only

  static void tell(const std::shared_ptr<Waiter>& waiter) {
    if (Task then = std::exchange(waiter->then, Task())) then();
  }
};

void InternalTopic::registered(Instant now) {
  MutexLock lock(mutex_);
  gathered_ = now + kGathering;
}

int32_t InternalTopic::brokers() const {
  int32_t count = 0;
  session_.with_image([&](const metadata::Image& image) {
    for (const auto& [id, broker] : image.brokers()) count += broker.decommissioning ? 0 : 1;
  });
  return count;
}

bool InternalTopic::waits_for_brokers(Instant now) {
  const int32_t count = brokers();
  if (count >= options_.replication) return false;
  MutexLock lock(mutex_);
  if (now >= gathered_) return false;
  LOG_FIRST_N(INFO, 1) << names_.subject << " wait a few seconds for more brokers: there are "
                       << count << ", and " << names_.replication_setting << " is "
                       << options_.replication;
  return true;
}

void InternalTopic::create(Executor& loop, Task then) {
  if (waits_for_brokers(loop.now())) return then();
  auto waiter = std::make_shared<Waiter>(Waiter{loop, std::move(then)});
  bool first = false;
  {
    MutexLock lock(mutex_);
    waiters_.push_back(waiter);
    first = !std::exchange(under_way_, true);
  }
  loop.after(kMoment, [waiter] { Waiter::tell(waiter); });
  if (first) ask(loop);
}

// The condition expires by itself: if another broker creates the topic, this one never retries.
void InternalTopic::report(Executor& loop, std::string trouble) {
  const std::shared_ptr<Conditions> conditions = session_.conditions();
  if (conditions == nullptr) return;
  loop.post([&loop, conditions, topic = std::string(names_.topic), trouble = std::move(trouble)] {
    conditions->set_for_a_while(Condition::kInternalTopicMissing, topic, topic + ": " + trouble,
                                loop);
  });
}

void InternalTopic::ask(Executor& loop) {
  const int32_t replication = std::clamp(brokers(), 1, options_.replication);
  proto::AdminRequest request;
  proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name(std::string(names_.topic));
  topic.set_partitions(options_.partitions);
  topic.set_replication_factor(replication);
  metadata::ConfigMap configs = metadata::internal_topic_configs(names_.topic);
  configs["segment.bytes"] = std::to_string(options_.segment_bytes);
  for (const auto& [key, value] : options_.configs) configs[key] = value;
  for (const auto& [key, value] : configs) add_config(topic, key.c_str(), value);
  session_.admin(
      std::move(request), kDeadline,
      [this, &loop, replication](absl::StatusOr<proto::AdminAnswer> answer) {
        if (!answer.ok() || answer->create_topics().topics().empty()) return finished();
        const proto::CreatedTopic& created = answer->create_topics().topics(0);
        const auto error = static_cast<kafka::ErrorCode>(created.error().code());
        if (error == kafka::ErrorCode::kNone) {
          LOG(INFO) << "created " << names_.topic << " for the " << names_.subject
                    << " of this cluster: " << created.partitions() << " partitions, "
                    << created.replication_factor() << " replicas each"
                    << (replication < options_.replication
                            ? absl::StrCat(" (", std::string(names_.replication_setting), " is ",
                                           options_.replication,
                                           ", but there are no more brokers now; it grows as "
                                           "brokers join)")
                            : std::string());
        } else if (error != kafka::ErrorCode::kTopicAlreadyExists) {
          LOG_EVERY_N(WARNING, 20)
              << "could not create " << names_.topic << ", without which there are no "
              << names_.subject << ": " << created.error().message();
          report(loop, created.error().message());
        }
        session_.when_applied(LogIndex{answer->create_topics().index()}, kMoment,
                              [this] { finished(); });
      });
}

void InternalTopic::finished() {
  std::vector<std::shared_ptr<Waiter>> done;
  {
    MutexLock lock(mutex_);
    under_way_ = false;
    done.swap(waiters_);
  }
  for (const std::shared_ptr<Waiter>& waiter : done) {
    waiter->loop.post([waiter] { Waiter::tell(waiter); });
  }
}

}  // namespace barnabas::coordinator
