// Tracks one machine's transactional ids by user: their charge to the memory budget, and the order
// in which idle ids are evicted.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/limits/memory_budget.h"

namespace barnabas::transaction {

class IdleIds {
 public:
  struct Owner {
    MemoryCharge charge;
    size_t ids = 0;
    std::set<std::pair<int64_t, std::string_view>> idle = {};  // since when, and the id
  };
  using Owners = std::map<std::string, Owner, std::less<>>;  // "": loaded from the log
  // An id's owner and idle time. Only IdleIds changes them.
  struct Place {
    Owners::value_type* owner = nullptr;
    std::optional<int64_t> idle_since;
  };

  // `budget` may be null.
  explicit IdleIds(std::shared_ptr<const MemoryBudget> budget) : budget_(std::move(budget)) {}

  // `id` must stay valid until remove().
  void add(Place& place, std::string_view id, const std::string& user);
  void remove(Place& place, std::string_view id);
  // nullopt: the id has an unfinished transaction.
  void set_idle_since(Place& place, std::string_view id, std::optional<int64_t> wall_ms);
  void clear() { owners_.clear(); }

  bool has_memory(const std::string& user, std::string_view id);
  void count_refusal(const std::string& user) const;
  // The longest-idle id of this user, or of the user with the most ids among those that have one.
  std::optional<std::string_view> longest_idle_of(const std::string& user) const;
  std::optional<std::string_view> longest_idle_of_heaviest() const;

 private:
  const std::shared_ptr<const MemoryBudget> budget_;
  Owners owners_;
};

}  // namespace barnabas::transaction
