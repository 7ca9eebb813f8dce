// Suggests a correction for a misspelt word.

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

// The edit distance, counting insertions, deletions, replacements and swaps of adjacent characters.
size_t edit_distance(std::string_view a, std::string_view b);

// The candidate closest to `word`, unless none is close.
std::optional<std::string> nearest_match(std::string_view word,
                                         const std::vector<std::string>& candidates);

}  // namespace barnabas
