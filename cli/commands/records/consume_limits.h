// Decides when `barnabas consume` stops: -n, -e, --for, --idle and --timeout. It does no I/O and
// reads no clock.

#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace barnabas::cli {

// How long the partitions may take to respond once --for has passed.
inline constexpr std::chrono::milliseconds kLastResponseWait{5000};

struct ConsumeLimits {
  int64_t count = -1;  // -1: no limit
  bool exit_at_end = false;
  std::optional<std::chrono::milliseconds> duration = {};  // --for
  std::optional<std::chrono::milliseconds> idle = {};
  bool times_out = false;  // --timeout limits the wait for each record
};

struct ConsumeStop {
  enum class Reason {
    kDone,
    kUnread,    // --for or --idle has passed, but `unread` partitions could not be read
    kTooFew,    // the topic has fewer records than -n asks for
    kTimedOut,  // records exist that did not arrive
  };
  Reason reason = Reason::kDone;
  size_t unread = 0;
};

class ConsumeProgress {
 public:
  using Time = std::chrono::steady_clock::time_point;
  enum class Polled { kNothing, kRecord, kEvent };

  ConsumeProgress(const ConsumeLimits& limits, size_t partitions, std::chrono::milliseconds timeout,
                  Time start)
      : limits_(limits),
        partitions_(partitions),
        timeout_(timeout),
        start_(start),
        last_printed_(start) {}

  // Each round calls these two, and then tells of the record or the end that it has polled.
  std::optional<ConsumeStop> before_poll(Time now);
  std::optional<ConsumeStop> after_poll(Polled polled, Time now) const;

  // Returns whether to print the record. `end` is where the partition ended at the start, with -e.
  bool on_record(int32_t partition, int64_t offset, std::optional<int64_t> end);
  void on_printed(Time now);
  void on_end(int32_t partition) { at_end_[partition] = true; }

  int64_t printed() const { return printed_; }
  size_t partitions_at_end() const;
  bool all_at_end() const { return partitions_at_end() == partitions_; }

 private:
  const ConsumeLimits limits_;
  const size_t partitions_;
  const std::chrono::milliseconds timeout_;
  const Time start_;
  Time last_printed_;
  int64_t printed_ = 0;
  bool is_over_ = false;            // --for has passed
  std::map<int32_t, bool> at_end_;  // of the partitions that have responded
};

}  // namespace barnabas::cli
