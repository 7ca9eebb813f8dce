// Opens the object store that the options of a `tier` command name. These commands only read it.

#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/tier/objects/store.h"
#include "cli/framework/command.h"
#include "common/random.h"

namespace barnabas::cli {

// Declares --broker-config, --url, --endpoint and --region, and sets `command.run`.
void run_with_store(Command& command, std::function<int(const Context&, tier::Store&)> run);

// Repeats a call while the store is unavailable, with growing pauses. Both must outlive the result.
tier::Store::Attempts store_retries(const Patience& patience, Random& random);

// For an error that says nothing about an object.
Problem store_problem(const tier::Store& store, const absl::Status& status);

// All objects of one partition's folder.
absl::StatusOr<std::vector<storage::ObjectEntry>> list_objects(tier::Store& store,
                                                               const std::string& folder);
using ObjectSizes = std::map<std::string, uint64_t>;  // by key
absl::StatusOr<ObjectSizes> list_object_sizes(tier::Store& store, const std::string& folder);

}  // namespace barnabas::cli
