// Where the next page of records starts. The browser keeps it, so the server has no state.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace barnabas::console {

struct Cursor {
  // Partitions take turns, because one request reads only some of them.
  int32_t first_partition = 0;
  // By partition. Absent: the log start. client::kAtEnd: the log end, which was not known.
  std::map<int32_t, int64_t> positions = {};

  friend bool operator==(const Cursor&, const Cursor&) = default;
};

// "2,0:15,2:7"
std::string to_text(const Cursor& cursor);
std::optional<Cursor> parse_cursor(const std::string& text);

}  // namespace barnabas::console
