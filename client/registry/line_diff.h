// The lines that differ between two texts. Debian's dtl 1.20 would do this, but GCC 16 rejects it.

#pragma once

#include <string>
#include <vector>

namespace barnabas::client {

// Old times new lines, between the common start and end. Beyond it, they all count as changed.
inline constexpr size_t kMaxDiffCells = 4 << 20;
inline constexpr size_t kDiffContextLines = 3;

struct DiffLine {
  char mark;  // '-', '+', ' ', or '@' in place of unchanged lines that are left out
  std::string text;

  bool operator==(const DiffLine&) const = default;
};

// Empty if the texts are equal. A comma at the end of a line is no difference.
std::vector<DiffLine> diff_lines(const std::string& before, const std::string& after);

}  // namespace barnabas::client
