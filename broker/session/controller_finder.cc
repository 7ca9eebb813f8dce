#include "broker/session/controller_finder.h"

#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

namespace barnabas::broker {

ControllerFinder::Candidate& ControllerFinder::candidate_at(const Endpoint& endpoint) {
  const Backoff backoff(options_.backoff_min, options_.backoff_max, /*growth_percent=*/150);
  return candidates_.try_emplace(endpoint, Candidate{nullptr, backoff, Timer(loop_)}).first->second;
}

void ControllerFinder::start() {
  for (const Endpoint& endpoint : options_.controllers) candidate_at(endpoint);
  search();
  unasked_ = learned_;
  std::erase_if(unasked_, [&](const Endpoint& endpoint) { return candidates_.contains(endpoint); });
  if (unasked_.empty()) return;
  unasked_timer_.after(options_.learned_grace, [this] { dial_learned_controllers(); });
}

void ControllerFinder::dial_learned_controllers() {
  unasked_timer_.cancel();
  for (const Endpoint& endpoint : std::exchange(unasked_, {})) {
    Candidate& candidate = candidate_at(endpoint);
    candidate.backoff.reset();
    if (candidate.link == nullptr) dial(endpoint);
  }
}

void ControllerFinder::search() {
  searching_since_ = loop_.now();
  is_warning_due_ = true;
  for (auto& [endpoint, candidate] : candidates_) {
    candidate.backoff.reset();
    if (candidate.link == nullptr) dial(endpoint);
  }
}

void ControllerFinder::dial(const Endpoint& to) {
  if (!is_searching()) return;
  Candidate& candidate = candidate_at(to);
  candidate.link = std::make_unique<ControllerLink>(to, transport_, loop_, owner_);
  candidate.timer.after(options_.attempt_limit, [this, to] {
    retire(std::move(candidate_at(to).link));
    retry_later(to);
  });
}

void ControllerFinder::retry_later(const Endpoint& to) {
  if (!is_searching()) return;
  warn_if_search_is_slow();
  Candidate& candidate = candidate_at(to);
  candidate.failed = true;
  if (!unasked_.empty() &&
      std::all_of(options_.controllers.begin(), options_.controllers.end(),
                  [&](const Endpoint& each) { return candidate_at(each).failed; })) {
    tasks_.post([this] { dial_learned_controllers(); });
  }
  const Duration wait =
      candidate.backoff.next() +
      Duration(random_.below(static_cast<uint64_t>(options_.backoff_min.count()) / 2 + 1));
  candidate.timer.after(wait, [this, to] { dial(to); });
}

// A starting broker blocks until it finds the active controller, so tell the operator why.
void ControllerFinder::warn_if_search_is_slow() {
  if (!is_warning_due_ || loop_.now() - searching_since_ < options_.search_limit) return;
  is_warning_due_ = false;
  LOG(WARNING) << "found no active controller within " << options_.search_limit.count() / 1000000
               << " s, asked "
               << absl::StrJoin(candidates_, ", ",
                                [](std::string* out, const auto& candidate) {
                                  *out += to_string(candidate.first);
                                })
               << ". Usual cause: most of the controllers are down, or controller.quorum.voters "
               << "names no current voter. The search continues; barnabas quorum status shows "
               << "the voters";
}

// Links are destroyed from the loop itself, never inside one of their own events.
void ControllerFinder::retire(std::unique_ptr<ControllerLink> link) {
  if (link == nullptr) return;
  link->silence();
  link->close();
  if (retired_.empty()) {
    tasks_.post([this] { retired_.clear(); });
  }
  retired_.push_back(std::move(link));
}

void ControllerFinder::give_up_searching() {
  unasked_timer_.cancel();
  for (const Endpoint& endpoint : std::exchange(unasked_, {})) candidate_at(endpoint);
  for (auto& [endpoint, candidate] : candidates_) {
    candidate.timer.cancel();
    retire(std::move(candidate.link));
  }
}

void ControllerFinder::stop() {
  stopped_ = true;
  give_up_searching();
  drop_active();
}

void ControllerFinder::failed(const ControllerLink& link, const std::string& hint) {
  const Endpoint& asked = link.endpoint();  // a retired link lives until the next turn
  retire(std::move(candidate_at(asked).link));
  retry_later(asked);
  if (hint.empty()) return;
  const auto endpoint = parse_endpoint(hint);
  if (endpoint.ok() && !candidates_.contains(*endpoint)) dial(*endpoint);
}

void ControllerFinder::found(const ControllerLink& link) {
  active_ = std::move(candidate_at(link.endpoint()).link);
  give_up_searching();
}

// No candidate has a link or a timer now, so any may be erased.
bool ControllerFinder::set_voters(
    const google::protobuf::RepeatedPtrField<std::string>& endpoints) {
  if (endpoints.empty()) return false;  // this controller does not report the voters
  std::vector<Endpoint> told;
  for (const std::string& text : endpoints) {
    if (const auto endpoint = parse_endpoint(text); endpoint.ok()) told.push_back(*endpoint);
  }
  std::sort(told.begin(), told.end());
  const bool changed = told != learned_;
  learned_ = std::move(told);
  std::set<Endpoint> known(options_.controllers.begin(), options_.controllers.end());
  known.insert(learned_.begin(), learned_.end());
  std::erase_if(candidates_, [&](const auto& entry) { return !known.contains(entry.first); });
  for (const Endpoint& endpoint : known) candidate_at(endpoint);
  return changed;
}

bool ControllerFinder::has_attempts() const {
  return std::ranges::any_of(candidates_, [](const auto& entry) {
    return entry.second.link != nullptr || entry.second.timer.pending();
  });
}

std::vector<Endpoint> ControllerFinder::others() const {
  std::vector<Endpoint> out;
  for (const auto& [endpoint, candidate] : candidates_) {
    if (active_ == nullptr || endpoint != active_->endpoint()) out.push_back(endpoint);
  }
  return out;
}

}  // namespace barnabas::broker
