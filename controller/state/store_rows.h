// The image as rows of the metadata store: one row per broker, topic, partition, configured
// resource, feature and remembered request. A row's value is a piece of a serialized Image, so the
// values concatenated in key order form the whole Image.
//
//   "b" id(4)                 a broker                 "t" topic id(16)           a topic
//   "u" topic id(16) index(4) a partition              "v" type(1) name           configuration
//   "f" name                  a feature level          "w"                        producer ids
//   "x" client(16)            a remembered request     "h"                        the tenures
//   "s" name                  a user's credentials     "a" record                 an ACL
//
// Numbers are big-endian: key order is the order in which records must be applied.

#pragma once

#include <absl/container/btree_set.h>
#include <absl/status/statusor.h>

#include <string>
#include <utility>
#include <vector>

#include "metadata/image.h"
#include "proto/metadata.pb.h"
#include "security/acl/acl.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::controller {

// Collects the rows that a series of decisions changes. Each is encoded once, in its final state.
class StoreRows {
 public:
  // Before and after the decision is applied to `image`.
  void before(const metadata::Image& image, const proto::Decision& decision);
  void after(const metadata::Image& image, const proto::Decision& decision,
             const metadata::Delta& delta);
  bool empty() const;
  // Encodes the collected rows from the current state of `image`.
  std::vector<storage::StoreWrite> made(const metadata::Image& image) const;
  void clear() { *this = {}; }

 private:
  absl::btree_set<BrokerId> brokers_;
  absl::btree_set<Uuid> topics_;
  absl::btree_set<metadata::TopicPartition> partitions_;
  absl::btree_set<std::pair<metadata::ResourceType, std::string>> configs_;
  absl::btree_set<std::string> users_;
  absl::btree_set<acl::Acl> acls_;
  absl::btree_set<Uuid> requests_;
  bool history_ = false;
  bool features_ = false;
  bool producer_ids_ = false;
};

// Every row of the image, to replace a store's content.
std::vector<storage::StoreWrite> rows_of(const metadata::Image& image);

// The image that a store holds, at its applied index. kDataLoss: a row cannot be read.
absl::StatusOr<metadata::Image> load_image(const storage::MetadataStore& store);

}  // namespace barnabas::controller
