// The FlushWork of a small append, for tests without logs.

#pragma once

#include <utility>

#include "storage/journal/flush_scheduler.h"

namespace barnabas::storage {

inline FlushWork small_work(FilePtr file, bool journaled) {
  FlushWork work;
  work.ticket.journaled = journaled;
  if (journaled) {
    work.journal = JournalEntry{{}, Offset{1}, {}, Buffer::borrow("batch")};
  } else {
    work.set.files = {std::move(file)};
  }
  return work;
}

}  // namespace barnabas::storage
