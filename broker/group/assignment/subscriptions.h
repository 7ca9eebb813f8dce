// The subscriptions of a group's members. Members with equal subscriptions share one copy.

#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace barnabas::group {

struct Subscription {
  std::vector<std::string> topics;  // sorted, without duplicates
  std::string regex;                // empty: none
  friend auto operator<=>(const Subscription&, const Subscription&) = default;
};

class Subscriptions {
 public:
  // Sorts the topics and drops duplicates. The result is valid until its release(). Equal
  // subscriptions have equal addresses.
  const Subscription* acquire(Subscription subscription);
  void release(const Subscription* subscription);

  // Each distinct subscription, with the number of members that have it.
  const std::map<Subscription, size_t>& all() const { return counts_; }
  // The topics that some member names, sorted.
  std::vector<std::string> topic_names() const;

 private:
  std::map<Subscription, size_t> counts_;
};

void sort_unique(std::vector<std::string>& names);

}  // namespace barnabas::group
