#include "client/operations/offset_reset.h"

#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

TEST(OffsetReset, EachPositionStaysInsideTheLog) {
  using enum Position::Kind;
  const KnownOffsets log{.start = 10, .end = 100, .current = 40, .at_time = 70};
  const KnownOffsets only_bounds{.start = 10, .end = 100};
  const struct {
    Position position;
    KnownOffsets known;
    int64_t wanted, offset;
  } cases[] = {
      {{kStart}, log, 10, 10},
      {{kEnd}, log, 100, 100},
      {{kLast, 95}, log, 5, 10},
      {{kOffset, 50}, log, 50, 50},
      {{kOffset, 500}, log, 500, 100},
      {{kTime, 1}, log, 70, 70},
      {{kTime, 1}, only_bounds, 100, 100},
      {{kShift, -5}, log, 35, 35},
      {{kShift, -5}, only_bounds, 95, 95},
      {{kShift, INT64_MAX}, log, INT64_MAX, 100},
  };
  for (const auto& one : cases) {
    SCOPED_TRACE(&one - cases);
    const NewOffset found = resolve_position(one.position, one.known);
    EXPECT_EQ(found.wanted, one.wanted);
    EXPECT_EQ(found.offset, one.offset);
  }
}

}  // namespace
}  // namespace barnabas::client
