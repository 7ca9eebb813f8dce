// Tiered topics, as the controllers describe them.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/admin_client.h"

namespace barnabas::client {

// By its configs, so the view needs no partitions.
bool is_tiered(const proto::TopicView& topic);
inline bool awaits_import(const proto::PartitionView& partition) {
  return !partition.tier().import_from().empty();
}
// Whether a broker responds to requests for its offsets and records.
inline bool is_served(const proto::PartitionView& partition) {
  return partition.leader() >= 0 && !awaits_import(partition);
}

// With their partitions. Without `names`, all tiered topics. A named topic must be tiered.
Result<std::vector<proto::TopicView>> tiered_topics(AdminClient& client,
                                                    const std::vector<std::string>& names);

// The configs that decide how long each tier keeps records. A negative value sets no limit.
struct Retention {
  int64_t ms = -1;
  int64_t bytes = -1;
  int64_t local_ms = -1;
  int64_t local_bytes = -1;
  bool copy_disabled = false;

  // Ignores other keys, and values that are no numbers.
  void set(const std::string& key, const std::string& value);
  Retention with(const google::protobuf::RepeatedPtrField<proto::ConfigEntry>& configs) const;
  // Whether records leave the brokers' disks before they expire.
  bool frees_local_disk() const;
};

// Of a topic that sets none of these configs.
Result<Retention> default_retention(AdminClient& client);

}  // namespace barnabas::client
