#include "storage/log/tail_cache.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "kafka/records/batch.h"

namespace barnabas::storage {
namespace {

constexpr size_t kEntrySpacing = 4096;
constexpr size_t kNewest = 2;  // chunks that are kept even if no reader is expected

}  // namespace

void TailCache::append(Offset base, Offset next, absl::Span<const std::string_view> pieces) {
  size_t size = 0;
  for (const std::string_view piece : pieces) size += piece.size();
  appended_ = true;
  if (!chunks_.empty() && chunks_.back().next != base) clear();
  const bool fits = !chunks_.empty() && chunks_.back().used + size <= chunks_.back().capacity;
  if (!fits && !add_chunk(size)) return clear();
  Chunk& chunk = chunks_.back();
  if (chunk.entries.empty() || chunk.used - chunk.entries.back().position >= kEntrySpacing) {
    chunk.entries.push_back({base, static_cast<uint32_t>(chunk.used)});
  }
  for (const std::string_view piece : pieces) {
    std::memcpy(chunk.bytes.get() + chunk.used, piece.data(), piece.size());
    chunk.used += piece.size();
  }
  chunk.next = next;
}

bool TailCache::add_chunk(size_t least) {
  if (least > kLogBytes / kNewest) return false;
  drop_unwanted(kNewest - 1);
  size_t capacity = 0;
  while (true) {
    const bool large =
        (chunks_.size() >= kNewest && next_capacity_ == kChunkBytes) || least > kChunkBytes;
    capacity = std::max(least, large ? 2 * kChunkBytes : next_capacity_);
    // A few busy logs must not take the budget from many others.
    const size_t leaving = large ? budget_.all() / 2 : 0;
    if (capacity_ + capacity <= kLogBytes && budget_.take(capacity, leaving)) break;
    if (chunks_.empty()) return false;
    drop_oldest();
  }
  capacity_ += capacity;
  next_capacity_ = std::min(4 * capacity, kChunkBytes);
  Chunk& chunk = chunks_.emplace_back();
  // Not zeroed: pages that no append reaches are never touched.
  chunk.bytes = std::make_shared_for_overwrite<char[]>(capacity);
  chunk.capacity = capacity;
  return true;
}

void TailCache::keep_from(Offset offset) {
  wanted_from_ = offset;
  drop_unwanted(kNewest);
}

std::optional<Buffer> TailCache::read(Offset from, size_t max_bytes, Offset below,
                                      bool at_least_one) const {
  auto chunk = std::partition_point(chunks_.begin(), chunks_.end(),
                                    [from](const Chunk& each) { return each.next <= from; });
  if (chunk == chunks_.end() || from < chunk->entries.front().base) return std::nullopt;
  BufferChain pieces = {read_chunk(*chunk, from, max_bytes, below, at_least_one)};
  // A small chunk must not end a read, or readers would need a request for each one.
  for (size_t size = pieces[0].size(); chunk->capacity < kChunkBytes && size < max_bytes;) {
    const bool at_its_end = pieces.back().view().end() == chunk->bytes.get() + chunk->used;
    if (!at_its_end || ++chunk == chunks_.end()) break;
    Buffer more = read_chunk(*chunk, chunk->entries.front().base, max_bytes - size, below, false);
    if (more.empty()) break;
    size += more.size();
    pieces.push_back(std::move(more));
  }
  return pieces.size() == 1 ? std::move(pieces[0]) : Buffer::own(flatten(pieces));
}

Buffer TailCache::read_chunk(const Chunk& chunk, Offset from, size_t max_bytes, Offset below,
                             bool at_least_one) {
  const auto behind =
      std::upper_bound(chunk.entries.begin(), chunk.entries.end(), from,
                       [](Offset offset, const Entry& entry) { return offset < entry.base; });
  const size_t start = std::prev(behind)->position;
  kafka::BatchStream batches(std::string_view(chunk.bytes.get() + start, chunk.used - start));
  size_t first = 0;
  size_t end = 0;
  size_t position = start;
  while (const std::optional<kafka::BatchView> batch = batches.next()) {
    const size_t at = std::exchange(position, position + batch->size());
    if (batch->last_offset() < from) continue;
    if (end == 0) first = end = at;
    if (batch->last_offset() >= below) break;
    if (position - first > max_bytes && !(end == first && at_least_one)) break;
    end = position;
  }
  if (end == first) return Buffer();
  return Buffer(chunk.bytes, std::string_view(chunk.bytes.get() + first, end - first));
}

void TailCache::clear() {
  while (!chunks_.empty()) drop_oldest();
}

void TailCache::drop_if_idle() {
  next_capacity_ = std::max(next_capacity_ / 4, kSmallestChunkBytes);
  if (std::exchange(appended_, false)) return;
  clear();
  chunks_.shrink_to_fit();
}

void TailCache::drop_unwanted(size_t but_newest) {
  while (chunks_.size() > but_newest && chunks_.front().next <= wanted_from_) drop_oldest();
}

void TailCache::drop_oldest() {
  budget_.give_back(chunks_.front().capacity);
  capacity_ -= chunks_.front().capacity;
  chunks_.erase(chunks_.begin());
}

}  // namespace barnabas::storage
