#include "client/operations/offset_reset.h"

#include <algorithm>

namespace barnabas::client {
namespace {

int64_t wanted_offset(const Position& position, const KnownOffsets& known) {
  switch (position.kind) {
    case Position::Kind::kStart:
      return known.start;
    case Position::Kind::kEnd:
      return known.end;
    case Position::Kind::kLast:
      return known.end - position.value;
    case Position::Kind::kTime:
      return known.at_time < 0 ? known.end : known.at_time;
    case Position::Kind::kShift: {
      const int64_t from = known.current.value_or(known.end);
      const int64_t by = position.value;
      return by > 0 && from > INT64_MAX - by ? INT64_MAX : from + by;
    }
    case Position::Kind::kOffset:
      break;
  }
  return position.value;
}

}  // namespace

NewOffset resolve_position(const Position& position, const KnownOffsets& known) {
  const int64_t wanted = wanted_offset(position, known);
  // The bounds come from two requests, so a truncation between them can leave end below start.
  return {wanted, std::min(std::max(wanted, known.start), known.end)};
}

}  // namespace barnabas::client
