// Decides when a leader writes a share partition's state, and tracks what the coordinator has
// confirmed. Pure: the caller sends the writes and reports their outcome.
//
// Each write carries all changes that are not confirmed. So its success confirms the earlier writes
// too, and a failed write needs no rollback. Changes that arrive while kMaxInFlight writes are open
// share the next one.

#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "broker/share/delivery/stored_state.h"
#include "common/backoff.h"
#include "common/clock.h"

namespace barnabas::share {

class StateWriter {
 public:
  static constexpr size_t kMaxInFlight = 2;
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(10);
  static constexpr Duration kMaxBackoff = std::chrono::milliseconds(500);

  using WriteId = uint64_t;  // counts from 1
  struct Write {
    WriteId id = 0;
    int64_t start = 0;
    std::vector<StateBatch> batches;
  };

  // `confirmed_at`: when the successful read of the state was sent.
  explicit StateWriter(Instant confirmed_at) : confirmed_at_(confirmed_at) {}

  void add(const std::vector<StateBatch>& changes);
  // Asks for a write, and returns the id that it will have.
  WriteId request();
  // Whether a read or write that was sent at or after `since` has succeeded, which proves that no
  // other leader had loaded the state by then. If not, asks for a write.
  bool confirm(Instant since);

  // When take() returns a write; nullopt: not before another event.
  std::optional<Instant> due() const;
  std::optional<Write> take(int64_t start, Instant now);
  // Returns the changes that have become durable.
  std::vector<StateBatch> succeeded(WriteId id);
  void failed(WriteId id, Instant now);

  // The changes of all writes up to this one are durable.
  WriteId stored() const { return stored_; }
  bool idle() const { return !wanted_ && in_flight_.empty(); }

 private:
  struct Change {
    WriteId first_write = 0;
    StateBatch batch;
  };

  std::deque<Change> changes_;
  std::map<WriteId, Instant> in_flight_;  // with the time at which each was sent
  WriteId next_ = 1;
  WriteId stored_ = 0;
  bool wanted_ = false;
  Instant confirmed_at_;
  Instant retry_at_ = Instant::min();
  Backoff backoff_{kFirstBackoff, kMaxBackoff};
};

}  // namespace barnabas::share
