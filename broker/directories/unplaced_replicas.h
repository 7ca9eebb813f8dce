// Tracks the replicas of a broker that no online log directory holds. The controller chooses a
// directory for each of them.

#pragma once

#include <map>
#include <set>
#include <string>

#include "metadata/image.h"

namespace barnabas::directories {

class UnplacedReplicas {
 public:
  explicit UnplacedReplicas(BrokerId self) : self_(self) {}

  // `all`: checks every replica of this broker, and not only those in `delta`.
  void update(const metadata::Image& image, const metadata::Delta& delta, bool all);

  // New replicas have never had a directory. The others are in an offline one.
  bool has_new() const { return !new_.empty(); }
  bool empty() const { return new_.empty() && offline_.empty(); }
  // Whether each new replica of the images up to `index` has a directory.
  bool are_placed_up_to(LogIndex index) const;
  // Says why the replicas in offline directories wait; empty if there are none.
  std::string describe_offline(const metadata::Image& image) const;

 private:
  const BrokerId self_;
  std::map<metadata::TopicPartition, LogIndex> new_;  // with the index of their first image
  std::set<metadata::TopicPartition> offline_;
};

}  // namespace barnabas::directories
