// Assigns long-lived work, such as fetchers or a coordinator's shards, to threads. The items of one
// group tend to be busy together, so each group is spread evenly. Not thread-safe.

#pragma once

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace barnabas {

class ThreadSpread {
 public:
  explicit ThreadSpread(size_t threads) : all_(threads) { CHECK_GT(threads, 0u); }

  // Returns the thread with the fewest items of `group`, and among those the one with the fewest
  // items in all. The search begins at the thread `first`, which therefore wins a tie.
  size_t place(int32_t group, size_t first = 0) {
    std::vector<size_t>& own = groups_.try_emplace(group, all_.size()).first->second;
    size_t best = first % all_.size();
    for (size_t i = 1; i < all_.size(); ++i) {
      const size_t thread = (first + i) % all_.size();
      if (std::pair(own[thread], all_[thread]) < std::pair(own[best], all_[best])) best = thread;
    }
    ++own[best];
    ++all_[best];
    return best;
  }

  void release(int32_t group, size_t thread) {
    size_t& own = groups_.at(group).at(thread);
    CHECK_GT(own, 0u) << "the item was not placed on this thread";
    --own;
    --all_[thread];
  }

 private:
  std::vector<size_t> all_;  // items by thread
  std::map<int32_t, std::vector<size_t>> groups_;
};

}  // namespace barnabas
