// share.delivery.delay.ms: the offset below which a partition's records are due. Pure.
//
// A batch is due once all earlier ones are, and the delay has passed since its newest timestamp or
// since the leader saw it in the log, whichever is first. The second time clamps a timestamp that
// is missing or in the future. It is kept as marks: "the log reached this offset by this time".
//
// Invariants:
//   - There are about kMarksPerDelay marks, however many records wait.
//   - Only tick() and configure() end a wait, so the caller knows when to wake its fetches.

#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>

#include "broker/coordinator/effects.h"
#include "broker/share/delivery/log_batch.h"
#include "broker/share/delivery/stored_state.h"

namespace barnabas::share {

class DeliveryDelay {
 public:
  static constexpr int kMarksPerDelay = 32;
  // A longer wait is split, so that it follows a correction of the wall clock.
  static constexpr std::chrono::milliseconds kMaxWait = std::chrono::hours(1);
  // A timestamp that is less far ahead is not worth a write of its mark.
  static constexpr std::chrono::milliseconds kUnstoredSkew = std::chrono::seconds(1);

  // A mark is stored as its last offset: never delivered, with the mark's time as the retry time.
  static bool is_mark(const Progress& progress) {
    return progress.stage == Progress::Stage::kAvailable && progress.delivery_count == 0;
  }

  // The offsets below `end` count as due.
  void configure(std::chrono::milliseconds delay, int64_t end);
  // In offset order, after configure().
  void load(const StateBatch& mark, coordinator::Now now);

  int64_t end() const { return end_; }
  // Set while the batch at end() is known not to be due.
  std::optional<Instant> waits_until() const { return waits_until_; }

  void note_log_end(int64_t log_end, Instant now);
  // `batches` is the log from the offset `from` on. Returns a mark to store, so that the next
  // leader does not start the wait for a clamped batch again.
  std::optional<StateBatch> advance(int64_t from, std::span<const LogBatch> batches,
                                    coordinator::Now now);
  // The offsets below `end` need no delay.
  void pass(int64_t end);
  // True: the wait has ended.
  bool tick(Instant now);

 private:
  struct Mark {
    int64_t end = 0;
    Instant opened{};
    Instant seen{};
    bool stored = false;
  };

  std::optional<StateBatch> wait_for(const LogBatch& batch, coordinator::Now now);

  std::chrono::milliseconds delay_{0};
  int64_t end_ = 0;
  std::optional<Instant> waits_until_;
  std::deque<Mark> marks_;  // ascending, all above `end_`
};

}  // namespace barnabas::share
