// A `.log` object: a range of a partition's record batches, unchanged.
//
//   block ... block   producer snapshot   footer (proto::TierFooter)
//
// The manifest has the footer's checksum, and the footer has those of the other parts. So a read
// also detects changed base offsets and epochs, and an object that was swapped for another.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/objects/store.h"
#include "kafka/records/batch.h"
#include "proto/tier.pb.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::tier {

class ObjectBuilder {
 public:
  // A block takes batches until it has `block_bytes`. `expected_bytes` only reserves memory.
  ObjectBuilder(size_t block_bytes, size_t expected_bytes);

  // kDataLoss: the batch is damaged, or does not continue the previous one.
  absl::Status add(const kafka::BatchView& batch);
  size_t size() const { return bytes_.size(); }
  // Both need a batch.
  Offset first() const { return Offset{entry_.first()}; }
  Offset end() const { return Offset{entry_.end()}; }

  struct Built {
    std::string bytes;
    proto::TierObject entry;  // without its folder, name and time
    std::vector<proto::TierManifest::Epoch> epochs;
  };
  Built finish(const std::vector<storage::AbortedTransaction>& aborted,
               std::string_view producers) &&;

 private:
  const size_t block_bytes_;
  std::string bytes_;
  proto::TierObject entry_;
  proto::TierFooter footer_;
  std::vector<proto::TierManifest::Epoch> epochs_;
};

// These return kDataLoss for a missing or damaged object, and the store's error otherwise.
absl::StatusOr<proto::TierFooter> parse_footer(std::string_view bytes, const std::string& key,
                                               const proto::TierObject& entry);
absl::StatusOr<proto::TierFooter> read_footer(Store& store, const std::string& key,
                                              const proto::TierObject& entry);
// For an object whose manifest is lost. The entry's first timestamp is approximate.
struct DescribedObject {
  proto::TierObject entry;  // without its folder, name and time
  proto::TierFooter footer;
};
absl::StatusOr<DescribedObject> describe_object(Store& store, const storage::ObjectEntry& listed);
absl::StatusOr<std::string> read_block(Store& store, const std::string& key,
                                       const proto::TierFooter& footer, int block);
// The leader's producer state at the time of the upload, or an empty string.
absl::StatusOr<std::string> read_producers(Store& store, const std::string& key,
                                           const proto::TierFooter& footer);

}  // namespace barnabas::tier
