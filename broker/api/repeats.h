// Removes duplicate entries from a request. A response entry can be much larger than a name, so a
// small request full of duplicates could otherwise exhaust memory.

#pragma once

#include <absl/container/btree_set.h>

#include <functional>
#include <type_traits>
#include <vector>

namespace barnabas::api {

// Keeps the first item with each key.
template <class Item, class KeyOf = std::identity>
void drop_repeats(std::vector<Item>& items, KeyOf key_of = {}) {
  absl::btree_set<std::decay_t<decltype(key_of(items.front()))>> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(key_of(item)).second; });
}

}  // namespace barnabas::api
