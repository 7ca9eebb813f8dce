#include "broker/session/leader_checks.h"

#include <algorithm>
#include <vector>

#include "broker/partition/partitions.h"
#include "common/probe.h"

namespace barnabas::broker {

namespace {

// Named limit: the brokers that are asked at a time. Without a quorum, every broker asks.
constexpr size_t kMaxAskedBrokers = 3;
constexpr Duration kNextBrokerEvery = std::chrono::seconds(1);
constexpr Duration kSurveyLinksStay = std::chrono::seconds(1);

}  // namespace

proto::LeaderCheck LeaderChecks::leader_check() const {
  proto::LeaderCheck check;
  check.set_broker(options_.self.value());
  check.set_incarnation(options_.incarnation.bytes());
  check.set_epoch(registration_.epoch().value());
  metadata::write_tenure(follower_.image().history().newest(), *check.mutable_seen());
  check.set_known(std::max(follower_.applied(), follower_.replacements().index()).value());
  return check;
}

std::set<CheckLinks::Target> LeaderChecks::controllers_to_ask() const {
  std::set<CheckLinks::Target> targets;
  for (const Endpoint& endpoint : finder_.others()) targets.insert({endpoint});
  return targets;
}

void LeaderChecks::start() {
  timer_.after(options_.first_leader_check, [this] { ask(); });
}

void LeaderChecks::answer_survey() {
  links_.ask_all(controllers_to_ask(), leader_check());
  timer_.after(kSurveyLinksStay, [this] { stop(); });
}

void LeaderChecks::stop() {
  timer_.cancel();
  links_.close_all();
}

bool LeaderChecks::is_needed() const { return finder_.is_searching() && registration_.is_ready(); }

// A window that moves through the other brokers, because the nearest may be cut off too.
void LeaderChecks::add_brokers_to_ask(std::set<CheckLinks::Target>& targets) const {
  if (options_.peers == nullptr) return;
  std::vector<Endpoint> others;
  auto first = static_cast<size_t>((loop_.now() - finder_.searching_since()) / kNextBrokerEvery);
  for (const auto& [id, broker] : follower_.image().brokers()) {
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

void LeaderChecks::ask() {
  if (!is_needed()) return stop();
  std::set<CheckLinks::Target> targets = controllers_to_ask();
  add_brokers_to_ask(targets);
  is_comparing_ = false;
  links_.ask_all(targets, leader_check());
  timer_.after(follower_.replacements().is_fenced() ? options_.leader_check_when_fenced
                                                    : options_.leader_check,
               [this] { ask(); });
}

void LeaderChecks::answered(const CheckLinks::Target& by, const proto::LeaderCheckAnswer& answer) {
  proto::LeaderCheck check = leader_check();
  if (!is_needed() || answer.index() <= check.known()) return;
  INJECTED_BUG("broker: leads on although it was replaced", return);
  if (!answer.compared()) {
    // The list may be long, so only the first node that has news gets it.
    if (std::exchange(is_comparing_, true)) return;
    add_led_partitions(follower_.image(), options_.self, check);
    return links_.ask(by, check);
  }
  compared_(by, answer);
}

}  // namespace barnabas::broker
