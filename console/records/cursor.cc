#include "console/records/cursor.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "client/kafka_admin/cluster_port.h"

namespace barnabas::console {

std::string to_text(const Cursor& cursor) {
  std::string text = absl::StrCat(cursor.first_partition);
  for (const auto& [partition, position] : cursor.positions) {
    absl::StrAppend(&text, ",", partition, ":", position);
  }
  return text;
}

std::optional<Cursor> parse_cursor(const std::string& text) {
  Cursor cursor;
  bool first = true;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    if (std::exchange(first, false)) {
      if (!absl::SimpleAtoi(part, &cursor.first_partition)) return std::nullopt;
      continue;
    }
    const size_t colon = part.find(':');
    int32_t partition = 0;
    int64_t position = 0;
    if (colon == absl::string_view::npos || !absl::SimpleAtoi(part.substr(0, colon), &partition) ||
        !absl::SimpleAtoi(part.substr(colon + 1), &position) || position < client::kAtEnd) {
      return std::nullopt;
    }
    cursor.positions[partition] = position;
  }
  return cursor;
}

}  // namespace barnabas::console
