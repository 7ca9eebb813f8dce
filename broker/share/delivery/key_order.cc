#include "broker/share/delivery/key_order.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>

namespace barnabas::share {

void KeyOrder::add(int64_t offset, KeyHash key, bool acquirable) {
  CHECK_GE(offset, end_) << "a record is added out of order";
  end_ = offset + 1;
  bool leads = key == kNoKey || records_.empty();
  if (key > kUnknownKey) {
    const auto added = queues_.emplace(key, offset).first;
    leads = added == queues_.begin() || std::prev(added)->first != key;
  }
  records_.insert(records_.end(), {offset, Entry{key, acquirable, leads}});
  if (leads && acquirable) ready_.insert(ready_.end(), offset);
}

void KeyOrder::extend_to(int64_t end) { end_ = std::max(end_, end); }

void KeyOrder::set_acquirable(int64_t first, int64_t end, bool acquirable) {
  for (auto one = records_.lower_bound(first); one != records_.end() && one->first < end; ++one) {
    if (std::exchange(one->second.acquirable, acquirable) == acquirable) continue;
    if (!acquirable) ready_.erase(one->first);
    if (acquirable && one->second.leads) ready_.insert(one->first);
  }
}

void KeyOrder::confirm(int64_t offset, int32_t removed) {
  if (const auto one = records_.find(offset); one != records_.end()) one->second.removed = removed;
}

void KeyOrder::completed(int64_t first, int64_t end) {
  if (end > end_) unstored_.insert(first);
}

void KeyOrder::promote(int64_t offset) {
  Entry& entry = records_.at(offset);
  entry.leads = true;
  if (entry.acquirable) ready_.insert(offset);
}

bool KeyOrder::stored(int64_t first, int64_t end) {
  const size_t ready_before = ready_.size();
  auto one = records_.lower_bound(first);
  for (; one != records_.end() && one->first < end; one = records_.erase(one)) {
    const Entry entry = one->second;
    CHECK(!entry.acquirable) << "offset " << one->first << " is stored, but not complete";
    if (entry.key <= kUnknownKey) continue;
    const auto next = queues_.erase(queues_.find(std::pair(entry.key, one->first)));
    if (entry.leads && next != queues_.end() && next->first == entry.key) promote(next->second);
  }
  if (!records_.empty() && records_.begin()->second.key == kUnknownKey) {
    promote(records_.begin()->first);
  }
  return unstored_.erase(first) > 0 || ready_.size() > ready_before;
}

std::optional<std::pair<int64_t, int64_t>> KeyOrder::next_ready(int64_t from) const {
  constexpr int64_t kMaxRun = 128;  // a fetch may want only the first
  const int64_t limit = unstored_.empty() ? end_ : *unstored_.begin();
  auto one = ready_.lower_bound(from);
  if (one == ready_.end() || *one >= limit) return std::nullopt;
  const int64_t first = *one;
  int64_t end = first;
  for (; one != ready_.end() && *one == end && end - first < kMaxRun; ++one) ++end;
  return std::pair(first, end);
}

int64_t KeyOrder::first_unconfirmed(int64_t first, int64_t end, int32_t removed) const {
  for (auto one = records_.lower_bound(first); one != records_.end() && one->first < end; ++one) {
    if (one->second.removed != removed) return one->first;
  }
  return end;
}

kafka::HeldKey KeyOrder::longest_queue() const {
  kafka::HeldKey longest;
  kafka::HeldKey current;
  KeyHash current_key = kNoKey;
  for (const auto& [key, offset] : queues_) {
    if (std::exchange(current_key, key) != key) current = {.offset = offset};
    if (++current.records > longest.records) longest = current;
  }
  return longest;
}

}  // namespace barnabas::share
