// The leaderships that this broker has lost, as another node has proved while this broker's own
// image could not advance (S107).
//
// The proof comes from a standby or another broker, so it may only stop a leader. The broker does
// not follow the successor, truncate or delete on its word. It therefore shows two amended images:
//
//   to its replicas and coordinators   the partition has no leader, in the old leader epoch
//   to clients                         the successor leads, in the new leader epoch
//
// A replacement ends once the broker's own image has left that leader epoch. Pure.

#pragma once

#include <absl/container/btree_map.h>

#include <optional>
#include <vector>

#include "metadata/image.h"

namespace barnabas::proto {
class LeaderCheck;
class LeaderCheckAnswer;
}  // namespace barnabas::proto

namespace barnabas::broker {

// Adds the partitions that `self` leads in `image`.
void add_led_partitions(const metadata::Image& image, BrokerId self, proto::LeaderCheck& check);

class Replacements {
 public:
  // Takes the response to a check with add_led_partitions(). Returns the partitions that `self`
  // must stop leading now.
  metadata::Delta learn(const metadata::Image& image, BrokerId self,
                        const proto::LeaderCheckAnswer& answer);
  void image_changed(const metadata::Image& image);
  // The broker has a session again, which will tell the rest.
  void attached();

  // The index of the newest proof since the session ended.
  LogIndex index() const { return index_; }
  bool is_fenced() const { return fenced_.has_value(); }
  bool empty() const { return replaced_.empty(); }

  metadata::Image for_replicas(metadata::Image image) const;
  metadata::Image for_clients(metadata::Image image) const;

 private:
  struct Replacement {
    LeaderEpoch ended;
    BrokerId leader = kNoBroker;
    LeaderEpoch leader_epoch;
    std::vector<BrokerId> in_sync;
  };

  absl::btree_map<metadata::TopicPartition, Replacement> replaced_;
  LogIndex index_{0};
  std::optional<BrokerId> fenced_;  // this broker
};

}  // namespace barnabas::broker
