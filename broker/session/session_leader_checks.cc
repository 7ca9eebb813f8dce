// The session's LeaderChecks. Without a session, the broker asks the controllers and a few other
// brokers whether it still leads (S107). With one, it calls the standbys only in a survey, so that
// they can count it (S106).
//
//   check without partitions --a newer index--> check with the led partitions --> resign those that
//                                                                                 have a successor

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "broker/partition/partitions.h"
#include "broker/session/session.h"
#include "common/probe.h"
#include "metadata/feature_levels.h"

namespace barnabas::broker {
namespace {

// Named limit: the brokers that are asked at a time. Without a quorum, every broker asks.
constexpr size_t kMaxAskedBrokers = 3;
constexpr Duration kNextBrokerEvery = std::chrono::seconds(1);
constexpr Duration kSurveyLinksStay = std::chrono::seconds(1);

}  // namespace

proto::LeaderCheck Session::leader_check() const {
  proto::LeaderCheck check;
  check.set_broker(options_.self.value());
  check.set_incarnation(options_.incarnation.bytes());
  check.set_epoch(epoch_.value());
  metadata::write_tenure(image().history().newest(), *check.mutable_seen());
  check.set_known(std::max(follower_.applied(), follower_.replacements().index()).value());
  return check;
}

void Session::answer_survey() {
  std::set<CheckLinks::Target> standbys;
  for (const auto& [endpoint, candidate] : candidates_) {
    if (endpoint != active_->endpoint()) standbys.insert({endpoint});
  }
  check_links_.ask_all(standbys, leader_check());
  check_timer_.after(kSurveyLinksStay, [this] { stop_leader_checks(); });
}

void Session::stop_leader_checks() {
  check_timer_.cancel();
  check_links_.close_all();
}

bool Session::checks_leaders() const {
  return !stopped_ && !attached() && ready_ && caught_up_ &&
         metadata::is_finalized(image(), metadata::Level::kReachChecks);
}

// A window that moves through the other brokers, because the nearest may be cut off too.
void Session::add_brokers_to_ask(std::set<CheckLinks::Target>& targets) const {
  if (options_.peers == nullptr) return;
  std::vector<Endpoint> others;
  auto first = static_cast<size_t>((loop_.now() - searching_since_) / kNextBrokerEvery);
  for (const auto& [id, broker] : image().brokers()) {
    if (id == options_.self) {
      first += others.size();
    } else if (auto at = partition::endpoint_of(broker, options_.inter_broker_listener)) {
      others.push_back(*std::move(at));
    }
  }
  for (size_t i = 0; i < std::min(others.size(), kMaxAskedBrokers); ++i) {
    targets.insert({others[(first + i) % others.size()], /*is_broker=*/true});
  }
}

void Session::check_leaders() {
  if (!checks_leaders()) return stop_leader_checks();
  std::set<CheckLinks::Target> targets;
  for (const auto& [endpoint, candidate] : candidates_) targets.insert({endpoint});
  add_brokers_to_ask(targets);
  is_comparing_ = false;
  check_links_.ask_all(targets, leader_check());
  check_timer_.after(follower_.replacements().is_fenced() ? options_.leader_check_when_fenced
                                                          : options_.leader_check,
                     [this] { check_leaders(); });
}

void Session::leaders_checked(const CheckLinks::Target& by,
                              const proto::LeaderCheckAnswer& answer) {
  proto::LeaderCheck check = leader_check();
  if (!checks_leaders() || answer.index() <= check.known()) return;
  INJECTED_BUG("broker: leads on although it was replaced", return);
  if (!answer.compared()) {
    // The list may be long, so only the first node that has news gets it.
    if (std::exchange(is_comparing_, true)) return;
    add_led_partitions(image(), options_.self, check);
    return check_links_.ask(by, check);
  }
  is_applying_ = true;
  const metadata::Delta resigned = follower_.learn(options_.self, answer);
  if (!resigned.partitions.empty()) {
    LOG(WARNING) << "this broker reaches no active controller, and the "
                 << (by.is_broker ? "broker" : "controller") << " at " << by.at
                 << " knows that it no longer leads " << resigned.partitions.size()
                 << " partition(s); their clients are sent to the new leaders";
    events_.image_changed(acting_image(), resigned, /*own=*/true);
  }
  is_applying_ = false;
}

}  // namespace barnabas::broker
