// Words for messages: plurals, and the name that a user probably meant.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::client {

// The candidate with the fewest edits (insert, delete, replace, swap of neighbours) from `word`;
// empty if none is near enough to be worth naming (a third of the word's length, at least 2 edits).
std::string nearest(std::string_view word, const std::vector<std::string>& candidates);

// The likely cause of an unknown word, given the result of nearest().
std::string cause_of_unknown(const std::string& meant);

// "1 partition", "3 partitions"
std::string counted(int64_t n, const char* one, const char* many);

}  // namespace barnabas::client
