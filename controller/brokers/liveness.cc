#include "controller/brokers/liveness.h"

#include <algorithm>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

bool is_isolated_refusal(size_t recent_refusals) {
  INJECTED_BUG("controller: believes every refusal", return true);
  return recent_refusals == 1;
}

}  // namespace

void Liveness::reset(const std::vector<Incarnation>& counted, Instant now) {
  entries_.clear();
  refused_.clear();
  postponed_.reset();
  for (const Incarnation& who : counted) {
    Entry& entry = entries_[who.broker];
    entry.epoch = who.epoch;
    entry.since = now;
    entry.deadline = now + options_.session_timeout;
    entry.probe_at = now + options_.attach_grace;
  }
}

void Liveness::registered(Incarnation who, Instant now) {
  if (find(who) != nullptr) return;
  Entry& entry = entries_[who.broker];
  entry = Entry{};
  entry.epoch = who.epoch;
  entry.since = now;
  entry.deadline = now + options_.session_timeout;
}

Liveness::Entry* Liveness::find(Incarnation who) {
  const auto found = entries_.find(who.broker);
  return found == entries_.end() || found->second.epoch != who.epoch ? nullptr : &found->second;
}

const Liveness::Entry* Liveness::find(Incarnation who) const {
  return const_cast<Liveness*>(this)->find(who);
}

void Liveness::attached(Incarnation who, Instant now) {
  Entry& entry = entries_[who.broker];
  if (entry.epoch > who.epoch) return;
  if (entry.epoch != who.epoch) {
    entry = Entry{};
    entry.epoch = who.epoch;
    entry.since = now;
  }
  entry.attached = true;
  entry.probe_at.reset();
  refused_.erase(who.broker);
  heard(who, now);
}

void Liveness::heard(Incarnation who, Instant now) {
  Entry* entry = find(who);
  if (entry == nullptr) return;
  entry->heard = now;
  postponed_.reset();
  entry->deadline = now + options_.session_timeout;
}

void Liveness::closed(Incarnation who, Instant now) {
  Entry* entry = find(who);
  if (entry == nullptr) return;
  entry->attached = false;
  entry->probe_at = entry->closed_at = now;
}

void Liveness::stopping(Incarnation who) {
  if (Entry* entry = find(who)) entry->stopping = true;
}

void Liveness::fenced(Incarnation who) {
  Entry* entry = find(who);
  if (entry == nullptr) return;
  if (!entry->attached) {
    entries_.erase(who.broker);
    return;
  }
  entry->deadline.reset();
  entry->probe_at.reset();
}

bool Liveness::probed(Incarnation who, Probe result, Instant now) {
  Entry* const entry = find(who);
  if (entry == nullptr || entry->attached || !entry->deadline) return false;
  if (result == Probe::kAccepted) {
    entry->probe_at =
        now + std::clamp(now - entry->closed_at, options_.probe_soon, options_.probe_again);
  }
  if (result != Probe::kRefused) return false;
  if (entry->stopping) return true;
  std::erase_if(refused_, [&](const auto& refusal) {
    return refusal.second + options_.refusal_window < now;
  });
  refused_[who.broker] = now;
  if (!is_isolated_refusal(refused_.size())) return false;
  // After a crash of all nodes, the brokers that stay down are fenced together and stay eligible.
  const bool another_is_unheard = std::ranges::any_of(entries_, [&](const auto& other) {
    return other.first != who.broker && other.second.deadline && !other.second.heard;
  });
  if (another_is_unheard && entry->closed_at == Instant{}) {
    entry->probe_at = now + options_.probe_again;
    return false;
  }
  if (!earliest_overdue_deadline(now)) return true;
  entry->deadline = now;  // the broker is dead; its fence waits only for the overdue broker
  return false;
}

void Liveness::stalled(Duration time) {
  for (auto& [broker, entry] : entries_) {
    if (entry.deadline) *entry.deadline += time;
  }
}

bool Liveness::is_about_to_be_fenced(BrokerId broker, const Entry& entry, Instant now) const {
  if (*entry.deadline <= now) return true;
  return !entry.attached &&
         (refused_.count(broker) > 0 || *entry.deadline - now <= options_.refusal_window);
}

std::optional<Instant> Liveness::earliest_overdue_deadline(Instant now) const {
  std::optional<Instant> out;
  for (const auto& [broker, entry] : entries_) {
    if (!entry.deadline || is_about_to_be_fenced(broker, entry, now)) continue;
    if (now - entry.heard.value_or(entry.since) <= options_.overdue) continue;
    out = out ? std::min(*out, *entry.deadline) : *entry.deadline;
  }
  return out;
}

Liveness::Due Liveness::due(Instant now) {
  Due out;
  bool any = false, at_once = false;
  for (const auto& [broker, entry] : entries_) {
    if (!entry.deadline || *entry.deadline > now) continue;
    any = true;
    at_once |= now - *entry.deadline >= options_.session_timeout;
  }
  postponed_.reset();
  if (any && !at_once) postponed_ = earliest_overdue_deadline(now);
  for (auto& [broker, entry] : entries_) {
    if (any && !postponed_ && entry.deadline && is_about_to_be_fenced(broker, entry, now)) {
      entry.deadline.reset();
      entry.probe_at.reset();
      out.fence.push_back({broker, entry.epoch});
    } else if (entry.probe_at && *entry.probe_at <= now) {
      entry.probe_at.reset();
      out.probe.push_back({broker, entry.epoch});
    }
  }
  check_invariants(out, now);
  return out;
}

void Liveness::check_invariants(const Due& due, Instant now) {
  for (const Incarnation& who : due.fence) {
    invariants_.require(!is_attached(who) || last_heard(who) <= now - options_.session_timeout,
                        "a broker with an open link is fenced before its session timeout (S12)");
  }
  for (const auto& [broker, entry] : entries_) {
    invariants_.require(now - entry.deadline.value_or(now) < options_.session_timeout,
                        "a fence is postponed for more than one session timeout");
  }
  invariants_.require(next().value_or(Instant::max()) > now,
                      "a probe or a fence stays due after it was handled");
}

std::optional<Instant> Liveness::next() const {
  std::optional<Instant> out;
  const auto consider = [&](Instant when) {
    if (!out || when < *out) out = when;
  };
  for (const auto& [broker, entry] : entries_) {
    if (entry.deadline) consider(std::max(*entry.deadline, postponed_.value_or(*entry.deadline)));
    if (entry.probe_at) consider(*entry.probe_at);
  }
  return out;
}

std::optional<Instant> Liveness::last_heard(Incarnation who) const {
  const Entry* entry = find(who);
  return entry == nullptr ? std::nullopt : entry->heard;
}

bool Liveness::is_attached(Incarnation who) const {
  const Entry* entry = find(who);
  return entry != nullptr && entry->attached;
}

bool Liveness::has_deadline(Incarnation who) const {
  const Entry* entry = find(who);
  return entry != nullptr && entry->deadline.has_value();
}

}  // namespace barnabas::controller
