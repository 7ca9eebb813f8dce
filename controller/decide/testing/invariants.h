// Invariants of the committed metadata (I29-I34, S11, S19). Tests of decisions check them after
// each commit, and the simulators after each event.
//
// Each function describes a violation, or returns an empty string. An image is "at rest" if no
// decision is left unfinished (S1).

#pragma once

#include <string>

#include "metadata/image.h"

namespace barnabas::controller {

// Checks one partition of `topic` in `image`.
std::string broken_partition(const metadata::Image& image, const std::string& topic,
                             const metadata::PartitionImage& now, bool at_rest);

// Checks that no election is overdue in an image at rest. A deferred one (S105) passes only in the
// active controller's working image, which marks the unheard brokers.
std::string broken_election(const metadata::Image& image, const metadata::PartitionImage& now);

// Checks that broker epochs and producer ids never decrease. The images may be far apart.
std::string broken_progress(const metadata::Image& before, const metadata::Image& after);

// Checks all of `after`, and each change from `before`, its direct predecessor.
std::string broken_invariant(const metadata::Image& before, const metadata::Image& after,
                             bool at_rest);

// S27, for two consecutive states of a partition. `image` holds the later one.
std::string broken_removal(const metadata::Image& image, const std::string& topic,
                           const metadata::PartitionImage& before,
                           const metadata::PartitionImage& after);

}  // namespace barnabas::controller
