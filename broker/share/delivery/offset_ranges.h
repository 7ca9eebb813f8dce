// Maps every offset from start() on to a value. Adjacent offsets with equal values share a range,
// and the last range never ends. All ranges are half-open: [first, end).

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>

namespace barnabas::share {

inline constexpr int64_t kEndless = INT64_MAX;

struct NoIndex {
  void added(const auto& /*range*/) {}
  void removed(const auto& /*range*/) {}
};

// `Index` is told of each range that is added or removed.
template <class Value, class Index = NoIndex>
class OffsetRanges {
 public:
  struct Range {
    int64_t first = 0;
    int64_t end = 0;
    Value value{};
  };

  explicit OffsetRanges(int64_t start) { insert({start, kEndless, Value{}}); }

  int64_t start() const { return ranges_.begin()->first; }
  size_t size() const { return ranges_.size(); }
  const Index& index() const { return index_; }
  // By first offset.
  const std::map<int64_t, Range>& all() const { return ranges_; }
  // The range that contains `offset`.
  Range at(int64_t offset) const { return find(offset)->second; }

  // Calls `visit` with each part of [first, end) that has one value. It may change the ranges.
  void for_each(int64_t first, int64_t end, auto visit) const {
    while ((first = std::max(first, start())) < end) {
      const Range range = at(first);
      visit(Range{first, std::min(range.end, end), range.value});
      first = range.end;
    }
  }

  void assign(int64_t first, int64_t end, const Value& value) {
    CHECK(first < end && end < kEndless) << first << ", " << end;
    const auto low = find(first > start() ? first - 1 : first);
    const auto high = find(end);
    const Range left = low->second;
    const Range right = high->second;
    erase(low, std::next(high));
    if (left.value == value) first = left.first;
    if (right.value == value) end = right.end;
    if (left.first < first) insert({left.first, first, left.value});
    insert({first, end, value});
    if (end < right.end) insert({end, right.end, right.value});
  }

  void drop_before(int64_t offset) {
    if (offset <= start()) return;
    const auto kept = find(offset);
    const Range range = kept->second;
    erase(ranges_.begin(), std::next(kept));
    insert({offset, range.end, range.value});
  }

 private:
  using Position = typename std::map<int64_t, Range>::const_iterator;

  Position find(int64_t offset) const {
    CHECK(offset >= start() && offset < kEndless) << offset;
    return std::prev(ranges_.upper_bound(offset));
  }
  void insert(const Range& range) {
    ranges_.emplace(range.first, range);
    index_.added(range);
  }
  void erase(Position from, Position to) {
    for (Position one = from; one != to; ++one) index_.removed(one->second);
    ranges_.erase(from, to);
  }

  std::map<int64_t, Range> ranges_;
  Index index_;
};

}  // namespace barnabas::share
