#include "client/text/words.h"

#include <algorithm>
#include <cstddef>

#include "common/nearest.h"

namespace barnabas::client {

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
  size_t best = std::max<size_t>(2, word.size() / 3) + 1;
  std::string found;
  for (const std::string& candidate : candidates) {
    const size_t distance = edit_distance(word, candidate);
    // Two edits turn any short word into any other.
    if (distance < best && distance < std::max<size_t>(candidate.size(), 2)) {
      best = distance;
      found = candidate;
    }
  }
  return found;
}

std::string cause_of_unknown(const std::string& meant) {
  return meant.empty() ? "no similar name exists" : "perhaps " + meant + " was meant";
}

std::string counted(int64_t n, const char* one, const char* many) {
  return std::to_string(n) + " " + (n == 1 ? one : many);
}

}  // namespace barnabas::client
