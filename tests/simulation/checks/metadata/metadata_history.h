// I29-I34 on the committed image, as it changes: "what the controller's own tests demand of an
// image holds of each (controller/decide/testing/invariants.h); topic ids never come back; leader,
// partition and lineage numbers never go back; who is elected was in sync or eligible before (P29),
// or the lineage moves, and that only where unclean elections are allowed."

#pragma once

#include <map>
#include <set>
#include <string>

#include "metadata/image.h"
#include "tests/simulation/checks/findings.h"
#include "tests/simulation/checks/place.h"

namespace barnabas::simulation {

class MetadataHistory {
 public:
  explicit MetadataHistory(Findings& findings) : findings_(findings) {}

  // Images of whatever node; one that is not newer than the newest seen says nothing new.
  void committed(const metadata::Image& image);
  // The active controller's working image, which shows why an election is deferred.
  void decided(const metadata::Image& image);
  // One partition of `topic`, as it stands in `image`. (Images refuse the coarsest mistakes
  // themselves.)
  void partition(const metadata::Image& image, const std::string& topic, const Place& place,
                 const metadata::PartitionImage& partition);
  // How often a leader came from outside the in-sync set, cleanly and uncleanly.
  uint64_t eligible_elections() const { return eligible_elections_; }
  uint64_t unclean_elections() const { return unclean_elections_; }

 private:
  void check_topics(const metadata::Image& image);

  Findings& findings_;
  metadata::Image newest_;
  std::map<Place, metadata::PartitionImage> partitions_;
  std::set<Uuid> alive_;
  std::set<Uuid> dead_;
  uint64_t eligible_elections_ = 0;
  uint64_t unclean_elections_ = 0;
};

}  // namespace barnabas::simulation
