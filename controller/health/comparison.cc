#include "controller/health/comparison.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"
#include "common/probe.h"
#include "common/utf8.h"

namespace barnabas::controller {

using metadata::SicknessCause;

namespace {

// Named limits, for large clusters and for the size of a record.
constexpr size_t kMaxBaselineBrokers = 16;
constexpr size_t kMaxPeersInEvidence = 8;
constexpr size_t kMaxPathInEvidence = 200;

// A fault that stops writes is more than kRatio times worse than any that only delays them.
constexpr Duration kHarmOfStopping = std::chrono::seconds(30);
constexpr Duration kMaxHarmOfDelay = std::chrono::seconds(5);
constexpr Duration kHarmOfFlapping = std::chrono::seconds(1);

Duration harm_of_delay(Duration delay) {
  return std::clamp(delay, HealthComparison::kFloor, kMaxHarmOfDelay);
}

std::string evidence_ms(Duration time) {
  constexpr Duration kOne = std::chrono::milliseconds(1);
  return time < kOne ? "under 1 ms" : absl::StrCat(time / kOne, " ms");
}

template <class T>
T nth_lowest(std::vector<T> values, size_t rank) {
  std::ranges::nth_element(values, values.begin() + static_cast<std::ptrdiff_t>(rank));
  return values[rank];
}

// Of two peers, the worse one.
template <class T>
T upper_median(const std::vector<T>& values) {
  return nth_lowest(values, values.size() / 2);
}

// The rank of the peer that a disk is compared with. Of two peers, the worse one must be much
// better for a new finding. A sick disk must match the better one, or a second fault would restore
// it.
size_t rank_of_peer(size_t peers, bool is_sick) { return (is_sick ? peers - 1 : peers) / 2; }

bool is_sick_with(const metadata::BrokerImage& broker, const Uuid& directory, SicknessCause cause) {
  const auto found = broker.sickness.find(directory);
  return found != broker.sickness.end() && found->second.cause == cause;
}

std::string evidence_peers(std::vector<int32_t> ids) {
  const bool has_more = ids.size() > kMaxPeersInEvidence;
  if (has_more) ids.resize(kMaxPeersInEvidence);
  return absl::StrCat(absl::StrJoin(ids, ", "), has_more ? " and more" : "");
}

// Keeps the finding with the greater harm.
void add_verdict(HealthVerdict part, HealthVerdict& whole) {
  whole.is_healthy &= part.is_healthy;
  if (!part.finding.has_value()) return;
  if (whole.finding.has_value()) {
    if (part.finding->harm <= whole.finding->harm) return;
    part.finding->bad_links = whole.finding->bad_links;
  }
  whole.finding = std::move(part.finding);
}

}  // namespace

struct HealthComparison::Bar {
  static Bar of_sickness(Baseline peers) {
    INJECTED_BUG("controller: demotes without a comparison", peers = Baseline());
    return {kFloor, kRatio, peers};
  }
  // Without a baseline, only a latency below the floor proves health.
  static Bar of_health(bool is_flapping, std::optional<Baseline> peers = std::nullopt) {
    return {kFloor / 2, kRatio / 2, peers.value_or(Baseline()), is_flapping};
  }

  // All the time for two seconds, or half of the time for ten and still now.
  bool is_slow(const Latency& latency) const {
    return Duration(latency.mean()) >= floor &&
           (Duration(latency.least()) >= std::max(floor, ratio * peers.mean) ||
            Duration(latency.median()) >= std::max(floor, ratio * peers.peak));
  }
  bool is_lossy(const Latency& latency) const {
    return Duration(latency.repeated()) >= std::max(kLossFloor, ratio * peers.peak);
  }
  bool is_slow_or_lossy(const Latency& latency) const {
    return is_slow(latency) || is_lossy(latency);
  }
  bool is_steadily_slow(const Latency& latency) const {
    return Duration(std::min(latency.steady(), latency.mean())) >=
           std::max(kSteadyFloor, kSteadyRatio * std::max(peers.mean, peers.median));
  }
  // Four stalls, the last one recently. The peers had nothing like them, not even once.
  bool keeps_stalling(const Latency& latency) const {
    return Duration(latency.peak()) >= kStallFloor &&
           Duration(latency.recurring()) >= std::max(kStallFloor, ratio * peers.longest);
  }
  // After repeated stalls, each further one interrupts the proof of health.
  bool has_stalled_again(const Latency& latency) const {
    return (is_flapping || Duration(latency.recurring()) >= kStallFloor) &&
           Duration(latency.peak()) >= std::max(kStallFloor, ratio * peers.peak);
  }
  bool is_doubtful(const Link& link) const {
    return is_slow_or_lossy(*link.outgoing) || is_slow_or_lossy(*link.incoming) ||
           has_stalled_again(*link.outgoing) || has_stalled_again(*link.incoming);
  }

  Duration floor;
  int ratio;
  Baseline peers;
  bool is_flapping = false;  // the suspect's committed cause
};

void HealthComparison::Baseline::add(const Latency& latency) {
  mean = std::max(mean, Duration(latency.mean()));
  median = std::max(median, Duration(latency.median()));
  peak = std::max(peak, Duration(latency.peak()));
  longest = std::max(longest, Duration(latency.longest()));
}

HealthComparison::Baseline HealthComparison::Baseline::of_rank(const std::vector<Baseline>& all,
                                                               size_t rank) {
  const auto ranked = [&](Duration Baseline::* field) {
    std::vector<Duration> values;
    values.reserve(all.size());
    for (const Baseline& one : all) values.push_back(one.*field);
    return nth_lowest(std::move(values), rank);
  };
  return {ranked(&Baseline::mean), ranked(&Baseline::median), ranked(&Baseline::peak),
          ranked(&Baseline::longest)};
}

Duration HealthComparison::Link::recurring() const {
  return Duration(std::max(outgoing->recurring(), incoming->recurring()));
}

Duration HealthComparison::Link::mean() const {
  return Duration(std::max(outgoing->mean(), incoming->mean()));
}

HealthComparison::HealthComparison(std::map<BrokerId, ObservedBroker> observed)
    : observed_(std::move(observed)) {
  for (const auto& [id, from] : observed_) {
    if (from.is_settled) add_links(from);
  }
}

// S103: a peer that is dead, fenced, starting or stopping is no evidence against this broker.
void HealthComparison::add_links(const ObservedBroker& from) {
  const BrokerId self = from.broker->id;
  for (const proto::HealthReport::Peer& peer : from.report->peers()) {
    const BrokerId other{peer.broker()};
    const auto to = observed_.find(other);
    if (other == self || to == observed_.end() || !to->second.is_settled ||
        to->second.broker->epoch.value() != peer.epoch() || !peer.has_round_trip()) {
      continue;
    }
    links_[self][other].outgoing = links_[other][self].incoming = &peer.round_trip();
  }
}

bool HealthComparison::is_unremarkable(const proto::HealthReport& report) {
  const Bar bar = Bar::of_sickness(Baseline());
  const auto is_bad_disk = [&](const Directory& one) {
    return one.full() || bar.is_slow(one.sync()) || bar.is_steadily_slow(one.sync()) ||
           bar.keeps_stalling(one.sync());
  };
  const auto is_bad_link = [&](const proto::HealthReport::Peer& one) {
    return bar.is_slow_or_lossy(one.round_trip()) || bar.keeps_stalling(one.round_trip());
  };
  return std::ranges::none_of(report.directories(), is_bad_disk) &&
         std::ranges::none_of(report.peers(), is_bad_link);
}

std::vector<HealthSubject> HealthComparison::subjects() const {
  std::vector<HealthSubject> out;
  for (const auto& [id, one] : observed_) {
    out.push_back({id});
    if (!one.broker->several_directories) continue;
    for (const Uuid& directory : one.broker->directories) out.push_back({id, directory});
  }
  return out;
}

HealthVerdict HealthComparison::judge(const HealthSubject& subject, BrokerId without) const {
  const auto found = observed_.find(subject.broker);
  if (found == observed_.end() || observed_.size() == 1) return {};
  if (!subject.is_whole_broker()) return judge_disk(subject, subject.directory);
  const metadata::BrokerImage& broker = *found->second.broker;
  HealthVerdict verdict = judge_links(broker, without);
  add_verdict(judge_stalls(found->second), verdict);
  if (!broker.several_directories) {
    add_verdict(judge_disk(subject, broker.directories.front()), verdict);
  }
  return verdict;
}

// ---- Disks ----

// A peer that is known to have such a fault is no standard, unless all peers have one.
std::vector<const ObservedBroker*> HealthComparison::disk_peers(BrokerId suspect,
                                                                Causes excluded) const {
  const auto is_excluded = [&](const auto& entry) {
    return std::ranges::count(excluded, entry.second.cause) > 0;
  };
  std::vector<const ObservedBroker*> sound;
  std::vector<const ObservedBroker*> sick;
  for (const auto& [id, peer] : observed_) {
    if (id == suspect) continue;
    (std::ranges::any_of(peer.broker->sickness, is_excluded) ? sick : sound).push_back(&peer);
  }
  return sound.empty() ? sick : sound;
}

// Each peer counts with its slowest disk, so a kind of disk that every broker has is not sick.
std::optional<HealthComparison::Baseline> HealthComparison::disk_baseline(BrokerId suspect,
                                                                          bool is_sick) const {
  std::vector<Baseline> all;
  for (const ObservedBroker* peer :
       disk_peers(suspect, {SicknessCause::kSlowDisk, SicknessCause::kFlapping})) {
    const auto& directories = peer->report->directories();
    if (std::ranges::none_of(directories, &Directory::has_sync)) continue;
    Baseline& slowest = all.emplace_back();
    for (const Directory& directory : directories) slowest.add(directory.sync());
  }
  if (all.empty()) return std::nullopt;
  return Baseline::of_rank(all, rank_of_peer(all.size(), is_sick));
}

bool HealthComparison::are_most_peers_full(BrokerId suspect, bool is_sick) const {
  const std::vector<const ObservedBroker*> peers = disk_peers(suspect, {SicknessCause::kFullDisk});
  const auto with_room = std::ranges::count_if(peers, [](const ObservedBroker* peer) {
    return std::ranges::none_of(peer->report->directories(), &Directory::full);
  });
  return std::cmp_less_equal(with_room, rank_of_peer(peers.size(), is_sick));
}

HealthVerdict HealthComparison::judge_disk(const HealthSubject& subject, const Uuid& id) const {
  const ObservedBroker& suspect = observed_.at(subject.broker);
  const auto is_sick = [&](SicknessCause cause) {
    return is_sick_with(*suspect.broker, subject.directory, cause);
  };
  const auto& reported = suspect.report->directories();
  const auto directory =
      std::ranges::find_if(reported, [&](const Directory& one) { return id.view() == one.id(); });
  if (directory == reported.end()) return {};
  const auto path = [&] { return escape_text(cut_utf8(directory->path(), kMaxPathInEvidence)); };
  if (directory->full() &&
      !are_most_peers_full(subject.broker, is_sick(SicknessCause::kFullDisk))) {
    return {HealthFinding{.cause = SicknessCause::kFullDisk,
                          .harm = kHarmOfStopping,
                          .evidence = absl::StrCat(path(), " has only ", directory->free_bytes(),
                                                   " bytes free, while other brokers have room")}};
  }
  if (!directory->has_sync()) return {};
  const Latency& sync = directory->sync();
  const bool is_flapping = is_sick(SicknessCause::kFlapping);
  const auto is_healthy = [&](std::optional<Baseline> peers) {
    const Bar bar = Bar::of_health(is_flapping, peers);
    return !bar.is_slow(sync) && !bar.has_stalled_again(sync);
  };
  if (is_healthy(std::nullopt)) return {.is_healthy = true};
  const std::optional<Baseline> peers =
      disk_baseline(subject.broker, is_flapping || is_sick(SicknessCause::kSlowDisk));
  if (!peers.has_value()) return {};
  const Bar bar = Bar::of_sickness(*peers);
  if (bar.is_slow(sync) || bar.is_steadily_slow(sync)) {
    const Duration mean(sync.mean());
    return {HealthFinding{
        .cause = SicknessCause::kSlowDisk,
        .harm = harm_of_delay(mean),
        .evidence = absl::StrCat("syncs in ", path(), " have waited ", evidence_ms(mean),
                                 " on average, while those of the other brokers take ",
                                 evidence_ms(peers->mean))}};
  }
  if (!bar.keeps_stalling(sync)) return {.is_healthy = is_healthy(peers)};
  return {HealthFinding{.cause = SicknessCause::kFlapping,
                        .harm = kHarmOfFlapping,
                        .evidence = absl::StrCat("syncs in ", path(), " keep stalling for ",
                                                 evidence_ms(Duration(sync.recurring())),
                                                 ", while those of the other brokers take at most ",
                                                 evidence_ms(peers->longest))}};
}

// ---- Links ----

// From the links between other brokers. With the lower median, two brokers that are cut off from
// three others are still found.
std::optional<HealthComparison::Baseline> HealthComparison::link_baseline(BrokerId suspect,
                                                                          bool with_sick) const {
  std::vector<BrokerId> others;
  std::vector<Baseline> all;
  for (const auto& [id, links] : links_) {
    if (others.size() == kMaxBaselineBrokers) break;
    if (id == suspect || (!with_sick && observed_.at(id).broker->sickness.contains(Uuid())))
      continue;
    for (const BrokerId other : others) {
      const auto found = links.find(other);
      if (found == links.end()) continue;
      Baseline& link = all.emplace_back();
      link.add(*found->second.outgoing);
      link.add(*found->second.incoming);
    }
    others.push_back(id);
  }
  if (all.empty()) return std::nullopt;
  return Baseline::of_rank(all, (all.size() - 1) / 2);
}

HealthVerdict HealthComparison::judge_links(const metadata::BrokerImage& suspect,
                                            BrokerId without) const {
  const auto known = links_.find(suspect.id);
  if (known == links_.end()) return {};
  // A bad link is held against one end only.
  const auto is_blamed = [&](const metadata::BrokerImage& other) {
    const auto whole = other.sickness.find(Uuid());
    return other.id == without ||
           (whole != other.sickness.end() && (whole->second.demoted || !suspect.has_demotion()));
  };
  const bool is_flapping = is_sick_with(suspect, Uuid(), SicknessCause::kFlapping);
  Links doubtful;
  size_t late = 0;
  for (const auto& [id, link] : known->second) {
    if (is_blamed(*observed_.at(id).broker)) continue;
    if (Bar::of_health(is_flapping).is_doubtful(link)) {
      doubtful.emplace(id, link);
    } else if (link.mean() >= kFloor) {
      ++late;
    }
  }
  if (doubtful.empty()) return {.is_healthy = true};
  std::optional<Baseline> peers = link_baseline(suspect.id, /*with_sick=*/false);
  if (!peers.has_value()) peers = link_baseline(suspect.id, /*with_sick=*/true);
  std::optional<HealthFinding> finding;
  if (peers.has_value()) finding = find_bad_links(doubtful, *peers);
  if (finding.has_value()) {
    finding->bad_links = doubtful.size() + late;
    return {std::move(finding)};
  }
  return {.is_healthy = std::ranges::none_of(doubtful, [&](const auto& one) {
            return Bar::of_health(is_flapping, peers).is_doubtful(one.second);
          })};
}

std::optional<HealthFinding> HealthComparison::find_bad_links(const Links& links, Baseline peers) {
  const Bar bar = Bar::of_sickness(peers);
  std::vector<int32_t> cut;
  std::vector<int32_t> slow;
  Duration delay{0};
  for (const auto& [id, link] : links) {
    const auto is_cut = [&](const Latency& one) { return one.stuck() && bar.is_slow(one); };
    // Loss delays the probes of both ends. A busy broker only responds late.
    const bool is_lossy = bar.is_lossy(*link.outgoing) && bar.is_lossy(*link.incoming);
    if (is_cut(*link.outgoing) || is_cut(*link.incoming)) {
      cut.push_back(id.value());
    } else if (bar.is_slow(*link.outgoing) || bar.is_slow(*link.incoming)) {
      slow.push_back(id.value());
      delay = std::max(delay, link.mean());
    } else if (is_lossy) {
      slow.push_back(id.value());
      delay =
          std::max(delay, Duration(std::min(link.outgoing->repeated(), link.incoming->repeated())));
    }
  }
  if (cut.empty() && slow.empty()) return find_stalling_links(links, peers);
  const bool gets_responses = std::ranges::all_of(
      links, [](const auto& one) { return Duration(one.second.outgoing->mean()) < kFloor; });
  const bool responds = std::ranges::all_of(
      links, [](const auto& one) { return Duration(one.second.incoming->mean()) < kFloor; });
  return HealthFinding{
      .cause = cut.empty() ? SicknessCause::kSlowLink : SicknessCause::kCutOff,
      .harm = cut.empty() ? harm_of_delay(delay) : kHarmOfStopping,
      .fails_to_respond = gets_responses && !responds,
      .evidence =
          absl::StrCat("probes between it and broker ", evidence_peers(cut.empty() ? slow : cut),
                       cut.empty() ? " repeatedly take " + evidence_ms(delay) : " get no response",
                       ", while those between the other brokers take ", evidence_ms(peers.mean))};
}

// ---- Flapping ----

// One direction is enough: the short pauses of a process show only in its peers' probes.
std::optional<HealthFinding> HealthComparison::find_stalling_links(const Links& links,
                                                                   Baseline peers) {
  const Bar bar = Bar::of_sickness(peers);
  std::vector<int32_t> stalling;
  Duration length{0};
  bool gets_responses = true;
  for (const auto& [id, link] : links) {
    if (!bar.keeps_stalling(*link.outgoing) && !bar.keeps_stalling(*link.incoming)) continue;
    stalling.push_back(id.value());
    length = std::max(length, link.recurring());
    gets_responses &= Duration(link.outgoing->longest()) < kStallFloor;
  }
  if (stalling.empty()) return std::nullopt;
  return HealthFinding{
      .cause = SicknessCause::kFlapping,
      .harm = kHarmOfFlapping,
      .fails_to_respond = gets_responses,
      .evidence = absl::StrCat("probes between it and broker ", evidence_peers(std::move(stalling)),
                               " keep stalling for ", evidence_ms(length),
                               ", while those between the other brokers take at most ",
                               evidence_ms(peers.longest))};
}

HealthVerdict HealthComparison::judge_stalls(const ObservedBroker& suspect) const {
  if (suspect.stalls < kFlappingStalls || !suspect.has_recent_stall) return {.is_healthy = true};
  std::vector<size_t> others;
  for (const auto& [id, peer] : observed_) {
    if (id != suspect.broker->id) others.push_back(peer.stalls);
  }
  const size_t usual = upper_median(others);
  if (suspect.stalls < usual + kFlappingStalls) return {.is_healthy = true};
  return {HealthFinding{
      .cause = SicknessCause::kFlapping,
      .harm = kHarmOfFlapping,
      .evidence = absl::StrCat("it has paused or lost its session ", suspect.stalls,
                               " times within ", kStallWindow / std::chrono::seconds(1),
                               " s, against ", usual, " for the other brokers")}};
}

}  // namespace barnabas::controller
