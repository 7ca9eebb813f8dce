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
  static Bar of_health(std::optional<Baseline> peers = std::nullopt) {
    return {kFloor / 2, kRatio / 2, peers.value_or(Baseline())};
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
  bool is_doubtful(const Link& link) const {
    return is_slow_or_lossy(*link.outgoing) || is_slow_or_lossy(*link.incoming);
  }

  Duration floor;
  int ratio;
  Baseline peers;
};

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
    return one.full() || bar.is_slow(one.sync());
  };
  const auto is_bad_link = [&](const proto::HealthReport::Peer& one) {
    return bar.is_slow_or_lossy(one.round_trip());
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
  if (!subject.is_whole_broker()) return judge_disk(subject.broker, subject.directory);
  const metadata::BrokerImage& broker = *found->second.broker;
  HealthVerdict verdict = judge_links(broker, without);
  add_verdict(judge_stalls(found->second), verdict);
  if (!broker.several_directories) {
    add_verdict(judge_disk(broker.id, broker.directories.front()), verdict);
  }
  return verdict;
}

// ---- Disks ----

// Each peer counts with its slowest disk, so a kind of disk that every broker has is not sick.
std::optional<HealthComparison::Baseline> HealthComparison::disk_baseline(BrokerId suspect) const {
  std::vector<uint32_t> means;
  std::vector<uint32_t> peaks;
  for (const auto& [id, peer] : observed_) {
    const auto& directories = peer.report->directories();
    if (id == suspect || std::ranges::none_of(directories, &Directory::has_sync)) continue;
    means.push_back(0);
    peaks.push_back(0);
    for (const Directory& directory : directories) {
      means.back() = std::max(means.back(), directory.sync().mean());
      peaks.back() = std::max(peaks.back(), directory.sync().peak());
    }
  }
  if (means.empty()) return std::nullopt;
  return Baseline{Duration(upper_median(means)), Duration(upper_median(peaks))};
}

bool HealthComparison::are_most_peers_full(BrokerId suspect) const {
  const auto full = std::ranges::count_if(observed_, [&](const auto& peer) {
    return peer.first != suspect &&
           std::ranges::any_of(peer.second.report->directories(), &Directory::full);
  });
  return 2 * full >= std::ssize(observed_) - 1;
}

HealthVerdict HealthComparison::judge_disk(BrokerId broker, const Uuid& id) const {
  const auto& reported = observed_.at(broker).report->directories();
  const auto directory =
      std::ranges::find_if(reported, [&](const Directory& one) { return id.view() == one.id(); });
  if (directory == reported.end()) return {};
  const auto path = [&] { return escape_text(cut_utf8(directory->path(), kMaxPathInEvidence)); };
  if (directory->full() && !are_most_peers_full(broker)) {
    return {
        HealthFinding{.cause = SicknessCause::kFullDisk,
                      .harm = kHarmOfStopping,
                      .evidence = absl::StrCat(path(), " has only ", directory->free_bytes(),
                                               " bytes free, while most other brokers have room")}};
  }
  if (!directory->has_sync()) return {};
  const Latency& sync = directory->sync();
  if (!Bar::of_health().is_slow(sync)) return {.is_healthy = true};
  const std::optional<Baseline> peers = disk_baseline(broker);
  if (!peers.has_value() || !Bar::of_sickness(*peers).is_slow(sync)) {
    return {.is_healthy = !Bar::of_health(peers).is_slow(sync)};
  }
  const Duration mean(sync.mean());
  return {HealthFinding{
      .cause = SicknessCause::kSlowDisk,
      .harm = harm_of_delay(mean),
      .evidence = absl::StrCat("syncs in ", path(), " have waited ", evidence_ms(mean),
                               " on average, while those of the other brokers take ",
                               evidence_ms(peers->mean))}};
}

// ---- Links ----

// From the links between other brokers. With the lower median, two brokers that are cut off from
// three others are still found.
std::optional<HealthComparison::Baseline> HealthComparison::link_baseline(BrokerId suspect,
                                                                          bool with_sick) const {
  std::vector<BrokerId> others;
  std::vector<Duration> means;
  std::vector<Duration> peaks;
  for (const auto& [id, links] : links_) {
    if (others.size() == kMaxBaselineBrokers) break;
    if (id == suspect || (!with_sick && observed_.at(id).broker->sickness.contains(Uuid())))
      continue;
    for (const BrokerId other : others) {
      const auto found = links.find(other);
      if (found == links.end()) continue;
      const Link& link = found->second;
      means.push_back(link.mean());
      peaks.emplace_back(std::max(link.outgoing->peak(), link.incoming->peak()));
    }
    others.push_back(id);
  }
  if (means.empty()) return std::nullopt;
  const size_t middle = (means.size() - 1) / 2;
  return Baseline{nth_lowest(means, middle), nth_lowest(peaks, middle)};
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
  Links doubtful;
  size_t late = 0;
  for (const auto& [id, link] : known->second) {
    if (is_blamed(*observed_.at(id).broker)) continue;
    if (Bar::of_health().is_doubtful(link)) {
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
            return Bar::of_health(peers).is_doubtful(one.second);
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
  std::vector<int32_t> named = cut.empty() ? slow : cut;
  if (named.empty()) return std::nullopt;
  const bool has_more = named.size() > kMaxPeersInEvidence;
  if (has_more) named.resize(kMaxPeersInEvidence);
  const bool gets_responses = std::ranges::all_of(
      links, [](const auto& one) { return Duration(one.second.outgoing->mean()) < kFloor; });
  const bool responds = std::ranges::all_of(
      links, [](const auto& one) { return Duration(one.second.incoming->mean()) < kFloor; });
  return HealthFinding{
      .cause = cut.empty() ? SicknessCause::kSlowLink : SicknessCause::kCutOff,
      .harm = cut.empty() ? harm_of_delay(delay) : kHarmOfStopping,
      .fails_to_respond = gets_responses && !responds,
      .evidence = absl::StrCat(
          "probes between it and broker ", absl::StrJoin(named, ", "), has_more ? " and more" : "",
          cut.empty() ? " repeatedly take " + evidence_ms(delay) : " get no response",
          ", while those between the other brokers take ", evidence_ms(peers.mean))};
}

// ---- Flapping ----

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
