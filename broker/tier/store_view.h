// A leader's knowledge of its partition's objects: which are lost, and when to look again.
//
// Plain data: no lock, no clock, no I/O.

#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "broker/tier/audit.h"
#include "common/backoff.h"

namespace barnabas::tier {

class StoreView {
 public:
  // While something is lost, the pause between audits starts here and doubles.
  static constexpr Duration kFirstRecheck = std::chrono::seconds(1);
  static constexpr size_t kMaxSuspects = 8;  // that one audit reads

  // Forgets the losses that the committed tier no longer has. `manifest` is null if it is lost.
  void follow(const ManifestPtr& manifest, Offset start);
  // A reader could not get this object.
  void suspect(const std::string& key);

  // `doubted_at`: an audit that ended before then no longer counts.
  bool is_audit_due(Instant now, Instant doubted_at) const;
  const std::set<std::string>& suspects() const { return suspects_; }
  // The keys of the losses that only a read shows.
  const std::set<std::string>& unreadable() const { return unreadable_; }
  // The next audit follows after `least_pause`, and without a loss after `interval` more.
  void audited(Audit found, Instant now, Duration least_pause, Duration interval);
  // Adds the result of a confirmation.
  void add(Audit found);

  // Whether an audit has shown that the metadata is as new as the store.
  bool is_current() const { return is_audited_ && !store_is_ahead_; }
  bool store_is_ahead() const { return store_is_ahead_; }
  bool lacks_manifest() const { return !lost_manifest_.empty(); }
  // The losses that end after `offset`.
  std::span<const Loss> losses_after(Offset offset) const;
  // Whether the manifest marks other objects as unreadable than this view does.
  bool has_new_marks() const { return is_current() && marked_ != unreadable_; }
  // The manifest with this view's marks.
  ManifestPtr with_marks() const;
  // The detail of the condition; empty: nothing is lost.
  std::string damage(const std::string& topic, PartitionIndex index, Offset local_start) const;

 private:
  void drop_outdated();

  ManifestPtr manifest_;
  Offset start_{0};
  std::vector<Loss> losses_;  // ascending
  std::set<std::string> unreadable_;
  std::set<std::string> marked_;  // in the manifest
  std::set<std::string> suspects_;
  std::string lost_manifest_;
  bool is_audited_ = false;
  bool store_is_ahead_ = false;
  Instant audited_at_ = Instant::min();
  Instant earliest_audit_ = Instant::min();
  Instant next_audit_ = Instant::min();
  Backoff recheck_{kFirstRecheck, std::chrono::hours(1)};
};

}  // namespace barnabas::tier
