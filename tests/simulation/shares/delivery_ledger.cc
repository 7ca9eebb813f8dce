#include "tests/simulation/shares/delivery_ledger.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace barnabas::simulation {
namespace {

constexpr char kNeverReturns[] = "I60 a record does not return after a confirmed accept or reject";
constexpr char kNeverLost[] = "I61 every record is accepted or dead-lettered";
constexpr char kCounts[] = "I62 delivery counts grow, within the limit";
constexpr char kKeyOrder[] = "I66 the records of a key are delivered one after the other";
constexpr char kNotEarly[] = "I67 no record is delivered before its delay has passed";

}  // namespace

void DeliveryLedger::report(const char* invariant, Place place, const std::string& what) {
  findings_.report(invariant,
                   absl::StrCat("offset ", place.second, " of partition ", place.first, " ", what));
}

DeliveryLedger::Entry& DeliveryLedger::entry(Place place, std::string_view value) {
  Entry& known = entries_.try_emplace(place, Entry{.value = std::string(value)}).first->second;
  if (known.value != value) {
    report(kNeverLost, place,
           absl::StrCat("was '", known.value, "', not '", std::string(value), "'"));
  }
  return known;
}

void DeliveryLedger::produced(Place place, std::string_view value,
                              std::optional<std::string_view> key, Instant due) {
  Entry& known = entry(place, value);
  known.due = due;
  if (!key.has_value()) return;
  int64_t& last = last_offsets_.try_emplace({place.first, std::string(*key)}, -1).first->second;
  known.previous = std::exchange(last, place.second);
}

void DeliveryLedger::check_turn(Place place, Instant fetch_sent, Instant now) {
  const Entry& known = entries_.at(place);
  if (now < known.due) report(kNotEarly, place, "was delivered early");
  if (fetch_sent > known.overtaken_at)
    report(kKeyOrder, place, "was delivered after its successor");
  if (known.previous < 0) return;
  Entry& previous = entries_.at({place.first, known.previous});
  previous.overtaken_at = std::min(previous.overtaken_at, now);
  previous.overtaken_without_accept |= previous.accepts == 0;
}

void DeliveryLedger::delivered(Place place, std::string_view value, int count, Instant fetch_sent) {
  const Entry& known = entry(place, value);
  if (fetch_sent > known.settled_at) report(kNeverReturns, place, "was delivered again");
  const int least = fetch_sent > known.released_at ? known.released_count + 1 : 1;
  if (count < least || count > limit_) {
    report(kCounts, place, absl::StrCat("has count ", count, ", not ", least, " to ", limit_));
  }
}

void DeliveryLedger::acknowledging(Place place, Outcome outcome) {
  entries_.at(place).accepts += outcome == Outcome::kAccept ? 1 : 0;
  entries_.at(place).rejects += outcome == Outcome::kReject ? 1 : 0;
}

void DeliveryLedger::refused(Place place, Outcome outcome) {
  entries_.at(place).accepts -= outcome == Outcome::kAccept ? 1 : 0;
  entries_.at(place).rejects -= outcome == Outcome::kReject ? 1 : 0;
}

void DeliveryLedger::confirmed(Place place, Outcome outcome, int count, Instant now) {
  ++confirmations_;
  Entry& known = entries_.at(place);
  known.accept_confirmed |= outcome == Outcome::kAccept;
  if (outcome != Outcome::kRelease) {
    known.settled_at = std::min(known.settled_at, now);
  } else if (count > known.released_count) {
    known.released_count = count;
    known.released_at = now;
  }
}

void DeliveryLedger::dead_letter(Place place, std::string_view value, int count, bool rejected) {
  Entry& known = entry(place, value);
  known.dead_letter = true;
  if (rejected ? known.rejects == 0 : count != limit_) {
    report(kNeverLost, place,
           absl::StrCat("became a dead letter without a cause, at count ", count));
  }
}

void DeliveryLedger::judge() {
  for (const auto& [place, known] : entries_) {
    if (known.accepts == 0 && !known.dead_letter) report(kNeverLost, place, "is neither");
    if (known.overtaken_without_accept && !known.dead_letter) {
      report(kKeyOrder, place, "was not done when its successor was delivered");
    }
    if (known.accept_confirmed && known.dead_letter) {
      report(kNeverReturns, place, "was accepted, and is a dead letter");
    }
  }
}

}  // namespace barnabas::simulation
