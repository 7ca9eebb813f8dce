// What must hold of the committed metadata, whoever looks at it: tests of decisions after each
// commit, the simulators after each event (I29-I34, S11, S19).
//
// Each function says what is broken; empty: nothing. "At rest" is an image behind which no decision
// is left unfinished (S1).

#pragma once

#include <string>

#include "metadata/image.h"

namespace barnabas::controller {

// One partition of `topic`, as it stands in `image`.
std::string broken_partition(const metadata::Image& image, const std::string& topic,
                             const metadata::PartitionImage& now, bool at_rest);

// Of two images, however far apart: what never goes back.
std::string broken_progress(const metadata::Image& before, const metadata::Image& after);

// All of `after`, and each change, as the successor of `before`.
std::string broken_invariant(const metadata::Image& before, const metadata::Image& after,
                             bool at_rest);

// S27, for two consecutive states of a partition. `image` holds the later one.
std::string broken_removal(const metadata::Image& image, const std::string& topic,
                           const metadata::PartitionImage& before,
                           const metadata::PartitionImage& after);

}  // namespace barnabas::controller
