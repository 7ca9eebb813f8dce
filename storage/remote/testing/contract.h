// What object_store.h promises, as checks of a store that is empty. They report to GoogleTest.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/remote/object_store.h"

namespace barnabas::storage {

// All pages, sorted.
std::vector<ObjectEntry> list_all(ObjectStore& store, const std::string& folder = "");

// Random calls, each compared with a map.
void check_random_calls(ObjectStore& store, uint64_t seed);
// More objects than a page or a deletion takes.
void check_many_objects(ObjectStore& store);
// A body of many pieces, and bodies that cannot be read.
void check_streamed_bodies(ObjectStore& store);

}  // namespace barnabas::storage
