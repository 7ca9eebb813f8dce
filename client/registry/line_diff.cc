#include "client/registry/line_diff.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <span>

namespace barnabas::client {
namespace {

using Lines = std::span<const absl::string_view>;

bool is_same_line(absl::string_view a, absl::string_view b) {
  return absl::StripSuffix(a, ",") == absl::StripSuffix(b, ",");
}

void add_lines(char mark, Lines lines, std::vector<DiffLine>& out) {
  for (const absl::string_view line : lines) out.push_back({mark, std::string(line)});
}

// Keeps the longest common subsequence.
void add_edits(Lines a, Lines b, std::vector<DiffLine>& out) {
  size_t i = 0, j = 0;
  if (a.size() * b.size() <= kMaxDiffCells) {
    std::vector<uint16_t> lengths((a.size() + 1) * (b.size() + 1));
    const auto common = [&](size_t x, size_t y) -> uint16_t& {
      return lengths[x * (b.size() + 1) + y];
    };
    for (size_t x = a.size(); x-- > 0;) {
      for (size_t y = b.size(); y-- > 0;) {
        common(x, y) = is_same_line(a[x], b[y]) ? common(x + 1, y + 1) + 1
                                                : std::max(common(x + 1, y), common(x, y + 1));
      }
    }
    while (i < a.size() && j < b.size()) {
      if (is_same_line(a[i], b[j])) {
        out.push_back({' ', std::string(b[j++])});
        ++i;
      } else if (common(i + 1, j) >= common(i, j + 1)) {
        out.push_back({'-', std::string(a[i++])});
      } else {
        out.push_back({'+', std::string(b[j++])});
      }
    }
  }
  add_lines('-', a.subspan(i), out);
  add_lines('+', b.subspan(j), out);
}

std::vector<DiffLine> without_distant_lines(const std::vector<DiffLine>& all) {
  std::vector<DiffLine> out;
  for (auto start = all.begin(); start != all.end();) {
    const auto end = std::find_if(start, all.end(), [](const auto& l) { return l.mark != ' '; });
    if (start == all.begin() && end == all.end()) break;
    const ptrdiff_t head = start == all.begin() ? 0 : kDiffContextLines;
    const ptrdiff_t tail = end == all.end() ? 0 : kDiffContextLines;
    if (const ptrdiff_t hidden = end - start - head - tail; hidden > 1) {
      out.insert(out.end(), start, start + head);
      out.push_back({'@', absl::StrCat(hidden, " unchanged lines")});
      start = end - tail;
    }
    const auto next = end == all.end() ? end : end + 1;
    out.insert(out.end(), start, next);
    start = next;
  }
  return out;
}

}  // namespace

std::vector<DiffLine> diff_lines(const std::string& before, const std::string& after) {
  const std::vector<absl::string_view> a = absl::StrSplit(absl::StripSuffix(before, "\n"), '\n');
  const std::vector<absl::string_view> b = absl::StrSplit(absl::StripSuffix(after, "\n"), '\n');
  const size_t head = std::ranges::mismatch(a, b, is_same_line).in1 - a.begin();
  const size_t tail =
      std::mismatch(a.rbegin(), a.rend() - head, b.rbegin(), b.rend() - head, is_same_line).first -
      a.rbegin();
  std::vector<DiffLine> all;
  add_lines(' ', Lines(b).first(head), all);
  add_edits(Lines(a).subspan(head, a.size() - head - tail),
            Lines(b).subspan(head, b.size() - head - tail), all);
  add_lines(' ', Lines(b).last(tail), all);
  return without_distant_lines(all);
}

}  // namespace barnabas::client
