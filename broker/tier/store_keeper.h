// The work on the store as a whole: claims it for the cluster, checks that it is still the same
// one, keeps its marker, and empties the folders of deleted tiers. On the metadata loop.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "broker/config/tier_settings.h"
#include "broker/tier/copiers.h"
#include "broker/tier/objects/store.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::tier {

class StoreKeeper {
 public:
  static constexpr Duration kCheckEvery = std::chrono::seconds(30);
  static constexpr Duration kRefreshEvery = std::chrono::hours(1);

  StoreKeeper(BrokerId self, const broker::TierSettings& settings, Store& store, Copiers& copiers,
              const Clock& clock, Random& random)
      : self_(self),
        settings_(settings),
        store_(store),
        copiers_(copiers),
        clock_(clock),
        random_(random) {}

  // Starts the next job, if one is due.
  void advance(const metadata::Image& image);
  // Adds what the controller has not done yet.
  void add_to(const metadata::Image& image, proto::ChangeTiers& message);
  // Not empty: the store responds, and is not the cluster's.
  const std::string& mismatch() const { return mismatch_; }
  // The owner whose marker the store had at its last response; empty: none.
  const std::string& found_owner() const { return found_; }
  // When a mismatch last ended. Objects may have been lost with the marker.
  Instant marker_returned_at() const { return marker_returned_at_; }

 private:
  struct Deleted {
    Instant final_at;  // a listing from this time on has every late PUT
    Instant due;
    bool is_empty = false;
  };

  void claim(const std::string& previous);
  bool is_check_due() const;
  void check(const metadata::Image& image);
  void empty_next(const metadata::Image& image);
  void finished(const absl::Status& status);

  const BrokerId self_;
  const broker::TierSettings& settings_;
  Store& store_;
  Copiers& copiers_;
  const Clock& clock_;
  Random& random_;

  bool busy_ = false;
  Retry retry_;
  // A process offers one owner at most, so brokers with different stores do not take turns.
  std::string claimed_;
  std::optional<std::string> claimed_in_place_of_;
  std::string checked_;  // the owner
  std::string found_;
  Instant checked_at_;
  Instant check_at_;
  Instant refresh_at_ = Instant::min();
  Instant marker_returned_at_ = Instant::min();
  std::string mismatch_;
  std::map<std::string, Deleted> deleted_;  // by folder
};

}  // namespace barnabas::tier
