// The results of one log's flush rounds: the durable end, and the page cache's state.

#pragma once

#include <optional>

#include "storage/journal/flush_scheduler.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

// Issues flush tickets and moves the durable end when they come back.
//
// A flush runs without the partition's lock, so the log can change under it. Suppose a round begins
// with the log end at 100. The follower truncates to 80 and appends other records up to 100, and
// then the round completes. The new records 80-99 were not part of it, so its ticket must not count
// (S17). Each truncation starts a new generation, and a ticket names the one that issued it.
class FlushState {
 public:
  FlushState();
  Offset durable_end() const { return durable_end_; }
  Offset file_synced_end() const { return file_synced_end_; }
  uint64_t generation() const { return generation_; }  // counts truncations

  void set_synced_end(Offset end) { durable_end_ = file_synced_end_ = end; }
  void appended(BatchLink last) { last_ = last; }
  void truncated(Offset end);  // invalidates all tickets (S17)
  // From `offset` on, the journal may hold batches that are no longer part of this log.
  void void_journal_from(Offset offset);

  // The file of an empty active segment may be created before its first record, so that the earlier
  // segments can be deleted. `Name` tracks the sync of that file's name.
  enum class Name { kMade, kInFlight, kDurable };
  void set_early_name(Offset base, Name state) { early_name_ = {base, state}; }
  bool has_early_name(Offset base) const {
    return early_name_.has_value() && early_name_->base == base;
  }
  bool name_is_durable(const Segment& segment) const;

  // False before a new file's first records: replay needs their predecessor in the segment.
  bool can_journal() const { return last_durable_.has_value(); }
  // `batches`: all from durable_end() to the log end offset `end`. nullopt: not can_journal().
  std::optional<FlushWork> begin_journal_round(const Buffer& batches, Offset end);
  // Makes the offsets below `to` durable in the log's own files.
  FlushWork begin_sync_round(Offset to, Offset end, bool has_journal);
  bool issued(const FlushTicket& ticket) const { return ticket.incarnation == incarnation_; }
  // For a round that succeeded. True if durable_end() moved.
  bool complete(const FlushTicket& ticket);

 private:
  struct EarlyName {
    Offset base;
    Name state;
  };
  void advance_early_name(Name from, Name to);

  uint64_t incarnation_;
  uint64_t generation_ = 0;
  Offset durable_end_{0};
  Offset file_synced_end_{0};
  // The batches that end at the log end and at durable_end_, if this process appended them.
  std::optional<BatchLink> last_;
  std::optional<BatchLink> last_durable_;
  std::optional<Offset> void_from_;
  std::optional<EarlyName> early_name_;
};

// Decides which bytes of the active segment a flush round writes back early or evicts.
class PageCacheAdvice {
 public:
  void appended(bool as_follower) { copied_ = as_follower; }
  void segment_read() { read_ = true; }
  FilePtr take_write_back(const Segment& active);  // nullptr: not due
  FlushWork::Pages take_unread_pages(const Segment& active);

 private:
  uint64_t written_back_ = 0;         // bytes whose writeback has been started
  uint64_t eviction_checked_to_ = 0;  // bytes that take_unread_pages() has handled
  bool copied_ = false;
  bool read_ = false;  // since take_unread_pages() last decided
};

}  // namespace barnabas::storage
