// Checks the deliveries to one share group:
//
//   I60  A fetch that is sent after a confirmed accept or reject does not return the record.
//   I61  Every record is accepted or dead-lettered, and a dead letter has a cause.
//   I62  A delivery count stays within the limit, and exceeds that of each confirmed release.
//   I66  With keys, a record is delivered only after the previous one of its key is done.
//   I67  No record is delivered before the delay has passed.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/clock.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class DeliveryLedger {
 public:
  using Place = std::pair<int32_t, int64_t>;  // partition, offset
  enum class Outcome : int8_t { kAccept = 1, kRelease = 2, kReject = 3 };

  DeliveryLedger(Findings& findings, int delivery_limit)
      : findings_(findings), limit_(delivery_limit) {}

  // In offset order. `key`: only if the group orders by it.
  void produced(Place place, std::string_view value, std::optional<std::string_view> key,
                Instant due);
  void delivered(Place place, std::string_view value, int count, Instant fetch_sent);
  // After delivered(), at the time of the response.
  void check_turn(Place place, Instant fetch_sent, Instant now);
  void acknowledging(Place place, Outcome outcome);
  // An acknowledgement got INVALID_RECORD_STATE, so it has changed nothing.
  void refused(Place place, Outcome outcome);
  void confirmed(Place place, Outcome outcome, int count, Instant now);
  void dead_letter(Place place, std::string_view value, int count, bool rejected);
  // Once the group has completed all records, and all dead letters are read.
  void judge();

  uint64_t confirmations() const { return confirmations_; }

 private:
  struct Entry {
    std::string value;
    int accepts = 0;  // sent, and not refused
    int rejects = 0;
    bool accept_confirmed = false;
    bool dead_letter = false;
    Instant settled_at = Instant::max();
    int released_count = 0;
    Instant released_at{};
    Instant due = Instant::min();
    int64_t previous = -1;                  // the offset before it with its key
    Instant overtaken_at = Instant::max();  // the first delivery of the next one with its key
    bool overtaken_without_accept = false;  // so it must have failed for good
  };

  Entry& entry(Place place, std::string_view value);
  void report(const char* invariant, Place place, const std::string& what);

  Findings& findings_;
  const int limit_;
  std::map<Place, Entry> entries_;
  std::map<std::pair<int32_t, std::string>, int64_t> last_offsets_;  // by partition and key
  uint64_t confirmations_ = 0;
};

}  // namespace barnabas::simulation
