#include "controller/brokers/clocks.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "controller/decide/retire_broker.h"

namespace barnabas::controller {
namespace {

// About 30,000 years: a sum of two such times cannot overflow.
constexpr int64_t kLatestClockMs = 1'000'000'000'000'000;

}  // namespace

Clocks::Clocks(Ledger& ledger, Executor& loop, const Limits& limits, Conditions& conditions,
               std::function<void()> hand_over)
    : ledger_(ledger),
      loop_(loop),
      limits_(limits),
      conditions_(conditions),
      hand_over_(std::move(hand_over)),
      own_(std::make_shared<CheckedClock>(loop.clock())) {
  conditions_.watch([own = std::weak_ptr(own_)](Conditions::Raise raise) {
    const std::shared_ptr<CheckedClock> clock = own.lock();
    if (const auto skew = clock == nullptr ? std::nullopt : clock->skew()) {
      raise(Condition::kClockWrong, "its clock is " + describe_skew(*skew));
    }
  });
}

void Clocks::passive() {
  majority_ = {};
  own_->forget();
  disagrees_since_.reset();
  few_since_.reset();
  conditions_.set(Condition::kClockUnconfirmed, "", "");
}

ClockMajority::Brokers Clocks::voting_brokers(BrokerId reporting) {
  const auto& registered = ledger_.working().brokers();
  ClockMajority::Brokers out{.registered = registered.size(), .voters = {reporting}, .wrong = {}};
  for (const auto& [id, broker] : registered) {
    if (!broker.fenced || broker.returning) out.voters.insert(id);
    if (broker.wrong_clock) out.wrong.insert(id);
  }
  if (2 * out.voters.size() > out.registered) {
    few_since_.reset();
    return out;
  }
  // The others may be about to start, and the controller may share a wrong clock with these.
  if (!few_since_.has_value()) few_since_ = loop_.now();
  if (loop_.now() - *few_since_ >= kWaitForMost) return out;
  for (const auto& [id, broker] : registered) out.voters.insert(id);
  return out;
}

void Clocks::heartbeat(BrokerId broker, const proto::Heartbeat& heartbeat,
                       proto::HeartbeatAnswer& response) {
  if (!heartbeat.has_clock_ms() || response.error().code() != 0 || !ledger_.is_active()) return;
  const Instant now = loop_.now();
  const WallTime reported{
      std::chrono::milliseconds(std::clamp<int64_t>(heartbeat.clock_ms(), 0, kLatestClockMs))};
  const ClockMajority::Offset offset = clock_offset(reported, now);
  majority_.report(broker, offset, clock_offset(loop_.clock().wall(), now));
  const ClockMajority::Brokers voting = voting_brokers(broker);
  const std::optional<ClockMajority::Offset> agreed = majority_.decide(voting);
  if (!agreed.has_value()) return check_own_clock(std::nullopt, voting.voters);
  const WallTime majority = reported + (*agreed - offset);
  response.set_majority_clock_ms(majority.time_since_epoch().count());
  check_own_clock(majority, voting.voters);

  const metadata::BrokerImage* known = ledger_.working().broker(broker);
  if (known == nullptr) return;
  // A clock that drifts along the limit must not move leaderships back and forth.
  const bool is_wrong =
      std::chrono::abs(offset - *agreed) > (known->wrong_clock ? kMaxClockSkew / 2 : kMaxClockSkew);
  const proto::Decision decision = decide_clock_state(ledger_.working(), *known, is_wrong, limits_);
  if (decision.records().empty()) return;
  LOG(WARNING) << "the clock of broker " << broker << " is "
               << (is_wrong ? describe_skew(offset - *agreed) + "; its leaderships move"
                            : "correct again");
  ledger_.commit(decision, [](CommitResult) {});
}

void Clocks::check_own_clock(std::optional<WallTime> majority, const std::set<BrokerId>& voters) {
  const Instant now = loop_.now();
  const ClockMajority::Offset spread = majority_.spread(voters);
  const bool agrees = majority.has_value() ? clocks_agree(majority->time_since_epoch(),
                                                          loop_.clock().wall().time_since_epoch())
                                           : spread <= kMaxClockSkew;
  if (agrees) {
    disagrees_since_.reset();
  } else {
    if (!disagrees_since_.has_value()) disagrees_since_ = now;
    if (now - *disagrees_since_ < kPatience) return;
  }
  conditions_.set(
      Condition::kClockUnconfirmed, "",
      agrees || majority.has_value()
          ? ""
          : absl::StrCat("the clocks of this controller and the brokers differ by up to ",
                         spread / std::chrono::seconds(1), " s"));
  if (!majority.has_value()) return;
  own_->confirm(*majority);
  if (agrees || (handed_over_at_.has_value() && now - *handed_over_at_ < kHandOverEvery)) return;
  handed_over_at_ = now;
  LOG(WARNING) << "this controller's clock is " << describe_skew(loop_.clock().wall() - *majority)
               << "; it asks another controller to take over";
  hand_over_();
}

}  // namespace barnabas::controller
