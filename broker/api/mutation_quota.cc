#include "broker/api/mutation_quota.h"

#include <algorithm>

#include "broker/quota/client_throttle.h"
#include "common/uuid.h"
#include "metadata/records.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::api {
namespace {

int64_t partitions_in(const metadata::TopicImage* topic) {
  return topic == nullptr ? 0 : static_cast<int64_t>(topic->partitions.size());
}

int64_t count_mutations(const metadata::Image& image, const proto::AdminRequest& message) {
  if (message.create_topics().validate_only() || message.create_partitions().validate_only()) {
    return 0;
  }
  int64_t count = 0;
  for (const proto::NewTopic& topic : message.create_topics().topics()) {
    if (image.topic_by_name(topic.name()) != nullptr) continue;
    const bool has_default = topic.partitions() < 1 && topic.assignments().empty();
    count += has_default ? metadata::default_partitions(image)
                         : std::max(topic.partitions(), topic.assignments_size());
  }
  for (const proto::MorePartitions& topic : message.create_partitions().topics()) {
    const int64_t present = partitions_in(image.topic_by_name(topic.name()));
    if (present > 0) count += std::max<int64_t>(topic.count() - present, 0);
  }
  for (const proto::TopicName& topic : message.delete_topics().topics()) {
    const bool by_id = topic.id().size() == sizeof(Uuid);
    count += partitions_in(by_id ? image.topic(metadata::uuid_of(topic.id()))
                                 : image.topic_by_name(topic.name()));
  }
  if (message.has_undelete_topic()) {
    int64_t most = 0;
    for (const auto& [id, trashed] : image.trash()) {
      if (trashed.topic.name != message.undelete_topic().name()) continue;
      most = std::max(most, partitions_in(&trashed.topic));
    }
    count += most;
    if (message.undelete_topic().replace()) {
      count += partitions_in(image.topic_by_name(message.undelete_topic().name()));
    }
  }
  return count;
}

}  // namespace

bool admit_mutations(Services& services, const Request& request, const proto::AdminRequest& message,
                     bool may_refuse) {
  quota::ClientThrottle* throttle = request.connection->throttle.get();
  if (throttle == nullptr) return true;
  double count = 0;
  services.session.with_image([&](const metadata::Image& image) {
    count = static_cast<double>(count_mutations(image, message));
  });
  if (count == 0) return true;
  const Instant now = services.clock.now();
  if (may_refuse) return throttle->charge_unless_exceeded(metadata::kMutationQuota, count, now);
  throttle->charge(metadata::kMutationQuota, count, now);
  return true;
}

bool admit_auto_creation(Services& services, const ConnectionFacts& connection, size_t topics) {
  if (connection.throttle == nullptr) return true;
  double partitions = 0;
  services.session.with_image(
      [&](const metadata::Image& image) { partitions = metadata::default_partitions(image); });
  return connection.throttle->charge_unless_exceeded(
      metadata::kMutationQuota, partitions * static_cast<double>(topics), services.clock.now());
}

}  // namespace barnabas::api
