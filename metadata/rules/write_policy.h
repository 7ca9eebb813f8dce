// The writers that may append to a partition, according to its committed metadata. A replica
// computes it when its state or its topic's settings change. To add a reason to refuse writes, add
// a row in write_policy.cc.

#pragma once

#include <string>

#include "metadata/settings/config_keys.h"
#include "metadata/values/partition_image.h"

namespace barnabas::metadata {

enum class Writer {
  kProducer,
  kCoordinator,  // ends a producer's transaction with a marker
  kCopier,       // appends the batches of another cluster
};

struct WritePolicy {
  std::string refusal;  // the message of POLICY_VIOLATION; empty: producers may write
  // The log repeats another cluster's. Its transactions and its log start are the source's too.
  bool is_copy = false;
  // The leader deletes old local segments by retention.ms and retention.bytes alone.
  bool has_local_retention = false;

  bool allows(Writer writer) const {
    if (writer == Writer::kProducer) return refusal.empty();
    return is_copy == (writer == Writer::kCopier);
  }
};

WritePolicy write_policy(const PartitionImage& state, const TopicSettings& settings);

}  // namespace barnabas::metadata
