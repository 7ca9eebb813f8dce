#include "broker/tier/read/piece_cache.h"

#include <glog/logging.h>

#include <algorithm>

namespace barnabas::tier {
namespace {

// Charged for each entry, which also bounds their number.
constexpr size_t kEntryBytes = 1024;

}  // namespace

std::optional<PieceCache::Piece> PieceCache::use(const Key& key, Instant now) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return std::nullopt;
  Entry& entry = found->second;
  if (!entry.piece.has_value()) return absl::UnavailableError("it is being read");
  if (entry.piece->ok()) {
    entry.used_at = now;
    entry.safe_until = now + kUsedFor;
    by_use_.splice(by_use_.end(), by_use_, entry.place);
  } else if (entry.was_used && now - entry.used_at >= kRetryAfter) {
    erase(found);
    return std::nullopt;
  }
  entry.was_used = true;
  return entry.piece;
}

std::shared_ptr<const void> PieceCache::peek(const Key& key) const {
  const auto found = entries_.find(key);
  if (found == entries_.end() || !found->second.piece.has_value()) return nullptr;
  return found->second.piece->value_or(nullptr);
}

bool PieceCache::begin_load(const Key& key, size_t bytes, bool ahead, Instant now) {
  bytes += kEntryBytes;
  // Only a piece that is larger than the cache exceeds the limit, with some footers beside it.
  const size_t limit = ahead ? max_bytes_ / 2 : std::max(max_bytes_, bytes + max_bytes_ / 2);
  if (bytes_ + bytes > limit) {
    size_t needed = bytes;
    for (const auto& [other, entry] : entries_) needed += entry.safe_until > now ? entry.bytes : 0;
    if (needed > limit) return false;
  }
  // A finished block is rarely read again, so those never fill more than half of the cache.
  for (auto next = by_use_.begin(); next != by_use_.end() && bytes_ + bytes > max_bytes_ / 2;) {
    const auto entry = entries_.find(*next++);
    const Instant safe_until = entry->second.safe_until;
    if (safe_until == Instant::min() || (safe_until <= now && bytes_ + bytes > max_bytes_)) {
      erase(entry);
    }
  }
  CHECK(entries_.emplace(key, Entry{.bytes = bytes, .place = by_use_.insert(by_use_.end(), key)})
            .second);
  bytes_ += bytes;
  return true;
}

void PieceCache::end_load(const Key& key, Piece piece, Instant now) {
  Entry& entry = entries_.at(key);
  CHECK(!entry.piece.has_value());
  if (!piece.ok()) {
    bytes_ -= std::exchange(entry.bytes, kEntryBytes) - kEntryBytes;
    entry.was_used = !absl::IsDataLoss(piece.status());  // only damage is reported to readers
  }
  entry.piece = std::move(piece);
  entry.used_at = now;
  entry.safe_until = now + kUnusedFor;
}

void PieceCache::release(const Key& key) {
  const auto found = entries_.find(key);
  if (found != entries_.end() && found->second.piece.has_value()) {
    found->second.safe_until = Instant::min();
  }
}

void PieceCache::drop_idle(Instant now) {
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const bool idle = entry->second.piece.has_value() && now - entry->second.used_at >= kIdleFor;
    entry = idle ? erase(entry) : std::next(entry);
  }
}

PieceCache::Entries::iterator PieceCache::erase(Entries::iterator entry) {
  bytes_ -= entry->second.bytes;
  by_use_.erase(entry->second.place);
  return entries_.erase(entry);
}

}  // namespace barnabas::tier
