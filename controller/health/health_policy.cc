#include "controller/health/health_policy.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "common/probe.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::Sickness;
using metadata::SicknessCause;

namespace {

// A pause and the fence that it causes are one stall.
constexpr Duration kOneStall = std::chrono::seconds(1);
// A committed finding is replaced by one with another cause once that has lasted this long.
constexpr Duration kRestateAfter = std::chrono::seconds(10);

proto::BrokerChange health_change(const BrokerImage& broker) {
  proto::BrokerChange change;
  change.set_id(broker.id.value());
  change.set_epoch(broker.epoch.value());
  return change;
}

proto::BrokerChange with_sickness(const BrokerImage& broker, const Uuid& directory,
                                  const Sickness& sickness) {
  proto::BrokerChange change = health_change(broker);
  *change.mutable_sickness() = metadata::sickness_record(directory, sickness);
  return change;
}

proto::BrokerChange without_sickness(const BrokerImage& broker, const Uuid& directory,
                                     std::string why) {
  proto::BrokerChange change =
      with_sickness(broker, directory, {broker.sickness.at(directory).cause, std::move(why)});
  change.mutable_sickness()->set_ended(true);
  return change;
}

proto::BrokerChange only_reported(const BrokerImage& broker, const Uuid& directory) {
  Sickness sickness = broker.sickness.at(directory);
  sickness.demoted = false;
  return with_sickness(broker, directory, sickness);
}

std::set<BrokerId> demoted_brokers(const Image& image) {
  std::set<BrokerId> out;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.has_demotion()) out.insert(id);
  }
  return out;
}

// S102. Other brokers that do not run cannot take over any work, so they do not count.
bool is_minority_of_running(const Image& image, const std::set<BrokerId>& demoted) {
  INJECTED_BUG("controller: demotes a majority", return true);
  const auto others = std::ranges::count_if(image.brokers(), [&](const auto& entry) {
    return entry.second.may_lead() && !demoted.contains(entry.first);
  });
  return std::ssize(demoted) < others;
}

bool has_proved_health(Duration healthy_for, const Sickness& sickness) {
  INJECTED_BUG("controller: restores a broker without a proof", return true);
  return healthy_for >= sickness.proof;
}

}  // namespace

void HealthPolicy::clear() {
  reports_.clear();
  tracks_.clear();
  restored_at_.clear();
}

void HealthPolicy::report(const BrokerImage& broker, const proto::HealthReport& report,
                          Instant now) {
  Reports& known = reports_[broker.id];
  const bool has_hung = std::exchange(known.has_expired, false);
  const bool is_first = known.epoch != broker.epoch;
  if (is_first) {
    // Only hangs count across restarts, so a stop or a kill is not flapping.
    std::erase_if(known.stalls, [](const Stall& one) { return !one.is_hang; });
    known.fenced_at.reset();
    known.was_fenced = false;
  }
  const bool has_lost_session = broker.fenced && broker.served == broker.epoch && !known.was_fenced;
  const bool has_paused = !is_first && report.pauses() != known.last.pauses();
  if ((has_hung || has_lost_session || has_paused) &&
      (known.stalls.empty() || now - known.stalls.back().at >= kOneStall)) {
    known.stalls.push_back({now, has_hung});
  }
  while (!known.stalls.empty() && now - known.stalls.front().at > HealthComparison::kStallWindow) {
    known.stalls.pop_front();
  }
  known.epoch = broker.epoch;
  known.last = report;
  known.at = now;
  known.was_fenced = broker.fenced;
  if (broker.fenced) known.fenced_at = now;
  known.is_unremarkable = HealthComparison::is_unremarkable(report) &&
                          known.stalls.size() < HealthComparison::kFlappingStalls;
}

void HealthPolicy::session_expired(const BrokerImage& broker) {
  const auto known = reports_.find(broker.id);
  // A broker that is starting or stopping leads nothing, so its silence does no harm.
  if (known != reports_.end() && broker.may_lead()) known->second.has_expired = true;
}

HealthPolicy::Changes HealthPolicy::step(const Image& image, bool enabled, Instant now) {
  std::erase_if(reports_, [&](const auto& entry) { return image.broker(entry.first) == nullptr; });
  Changes changes;
  if (needs_comparison(image)) {
    const HealthComparison comparison(observe(image, now));
    update_tracks(comparison, now);
    // One subject at a time, because each change decides which broker a bad link is held against.
    changes = end_or_lift(image, enabled, now);
    if (changes.empty()) changes = act_on_findings(image, comparison, enabled, now);
  } else {
    tracks_.clear();
  }
  return changes.empty() ? forget_demotions(image, now) : changes;
}

bool HealthPolicy::needs_comparison(const Image& image) const {
  const auto is_remarkable = [](const auto& one) { return !one.second.is_unremarkable; };
  const auto is_sick = [](const auto& one) { return !one.second.sickness.empty(); };
  return std::ranges::any_of(reports_, is_remarkable) ||
         std::ranges::any_of(image.brokers(), is_sick);
}

std::map<BrokerId, ObservedBroker> HealthPolicy::observe(const Image& image, Instant now) const {
  std::map<BrokerId, ObservedBroker> out;
  if (image.brokers().size() < metadata::kMinBrokersForDemotion) return out;
  for (const auto& [id, known] : reports_) {
    const BrokerImage* broker = image.broker(id);
    if (broker->epoch != known.epoch || !broker->may_lead() || now - known.at > kFresh) continue;
    out[id] = {
        .broker = broker,
        .report = &known.last,
        .is_settled = known.last.awake_ms() >= kSettle / std::chrono::milliseconds(1) &&
                      (!known.fenced_at || known.at - *known.fenced_at >= kSettle),
        .stalls = known.stalls.size(),
        .has_recent_stall = !known.stalls.empty() && now - known.stalls.back().at < kRecentStall};
  }
  return out;
}

void HealthPolicy::update_tracks(const HealthComparison& comparison, Instant now) {
  const auto state = [](const auto& one) {
    return std::pair(one.is_healthy,
                     one.finding.has_value() ? std::optional(one.finding->cause) : std::nullopt);
  };
  std::map<HealthSubject, Track> next;
  for (const HealthSubject& subject : comparison.subjects()) {
    HealthVerdict verdict = comparison.judge(subject);
    const auto before = tracks_.find(subject);
    const bool continues = before != tracks_.end() && state(before->second) == state(verdict);
    const Instant since = continues ? before->second.since : now;
    const Reports& known = reports_.at(subject.broker);
    const bool keeps_hanging = known.stalls.size() >= HealthComparison::kFlappingStalls;
    const bool is_confirmed =
        known.at - since >= kConfirm || (keeps_hanging && now - since >= kConfirmInSilence);
    next[subject] = {std::move(verdict.finding), verdict.is_healthy, since, is_confirmed};
  }
  tracks_ = std::move(next);
}

HealthPolicy::Changes HealthPolicy::end_or_lift(const Image& image, bool enabled,
                                                Instant now) const {
  const size_t brokers = image.brokers().size();
  const bool has_too_many = 2 * demoted_brokers(image).size() >= brokers;
  for (const auto& [id, broker] : image.brokers()) {
    for (const auto& [directory, sickness] : broker.sickness) {
      if (brokers < metadata::kMinBrokersForDemotion) {
        return {without_sickness(broker, directory, "too few brokers are left to compare")};
      }
      if (!directory.is_none() &&
          !(broker.several_directories && broker.has_directory(directory))) {
        return {without_sickness(broker, directory, "the log directory is no longer in use")};
      }
      const auto track = tracks_.find({id, directory});
      if (track != tracks_.end() && track->second.is_healthy &&
          has_proved_health(now - track->second.since, sickness)) {
        return {without_sickness(
            broker, directory,
            absl::StrCat("healthy for ", sickness.proof / std::chrono::seconds(1), " s"))};
      }
      if (sickness.demoted && (!enabled || has_too_many)) return {only_reported(broker, directory)};
    }
  }
  return {};
}

HealthPolicy::Changes HealthPolicy::act_on_findings(const Image& image,
                                                    const HealthComparison& comparison,
                                                    bool enabled, Instant now) const {
  std::vector<std::pair<HealthSubject, const Track*>> suspects;
  for (const auto& [subject, track] : tracks_) {
    if (track.finding.has_value()) suspects.emplace_back(subject, &track);
  }
  // Of the two ends of one bad link, the first in this order takes the blame.
  std::ranges::sort(suspects, std::greater(), [&](const auto& suspect) {
    const BrokerImage& broker = *image.broker(suspect.first.broker);
    const HealthFinding& finding = *suspect.second->finding;
    return std::tuple(finding.bad_links, finding.harm, !broker.sickness.empty(),
                      finding.fails_to_respond, broker.avoids_leading(), suspect.first);
  });
  for (const auto& [subject, track] : suspects) {
    const BrokerImage& broker = *image.broker(subject.broker);
    const HealthFinding& finding = *track->finding;
    const auto known = broker.sickness.find(subject.directory);
    const bool is_demoted = known != broker.sickness.end() && known->second.demoted;
    Changes changes;
    if (enabled && !is_demoted) changes = demote(image, comparison, subject, finding);
    // S101 depends on the cause kCutOff, so that is recorded at once.
    const bool is_news =
        known == broker.sickness.end() ||
        (known->second.cause != finding.cause &&
         (finding.cause == SicknessCause::kCutOff || now - track->since >= kRestateAfter));
    if (changes.empty() && is_news)
      changes = {record(broker, subject.directory, finding, is_demoted)};
    // The later suspects wait too, or the order of the heartbeats would decide the blame.
    if (!changes.empty()) return track->is_confirmed ? changes : Changes();
  }
  return {};
}

// Without room, the subject replaces a demoted broker that does clearly less harm, if there is one.
HealthPolicy::Changes HealthPolicy::demote(const Image& image, const HealthComparison& comparison,
                                           const HealthSubject& subject,
                                           const HealthFinding& finding) const {
  const proto::BrokerChange demotion =
      record(*image.broker(subject.broker), subject.directory, finding, /*demoted=*/true);
  std::set<BrokerId> demoted = demoted_brokers(image);
  if (!demoted.insert(subject.broker).second || is_minority_of_running(image, demoted)) {
    return {demotion};
  }
  const BrokerId without = subject.is_whole_broker() ? subject.broker : kNoBroker;
  const std::string why = absl::StrCat("broker ", subject.broker.value(), " is worse");
  Changes best;
  Duration max_harm = finding.harm / HealthComparison::kRatio;
  for (const BrokerId id : demoted) {
    const BrokerImage& other = *image.broker(id);
    std::set<BrokerId> rest = demoted;
    rest.erase(id);
    const bool is_unknown = other.may_lead() && !tracks_.contains({id});
    if (id == subject.broker || is_unknown || !is_minority_of_running(image, rest)) continue;
    Changes lifted;
    Duration harm{0};
    for (const auto& [directory, sickness] : other.sickness) {
      if (!sickness.demoted) continue;
      const HealthVerdict verdict = comparison.judge({id, directory}, without);
      if (verdict.finding.has_value()) harm = std::max(harm, verdict.finding->harm);
      lifted.push_back(verdict.is_healthy ? without_sickness(other, directory, why)
                                          : only_reported(other, directory));
    }
    if (harm > max_harm) continue;
    max_harm = harm;
    best = std::move(lifted);
  }
  if (!best.empty()) best.push_back(demotion);
  return best;
}

proto::BrokerChange HealthPolicy::record(const BrokerImage& broker, const Uuid& directory,
                                         const HealthFinding& finding, bool demoted) const {
  const auto known = broker.sickness.find(directory);
  const bool was_demoted = known != broker.sickness.end() && known->second.demoted;
  Duration proof = options_.first_proof;
  for (int32_t i = 0; i < broker.demotions && proof < options_.max_proof; ++i) proof *= 2;
  proof = was_demoted ? Duration(known->second.proof) : std::min(proof, options_.max_proof);
  proto::BrokerChange change =
      with_sickness(broker, directory,
                    {finding.cause, finding.evidence, demoted,
                     std::chrono::duration_cast<std::chrono::milliseconds>(proof)});
  if (demoted && !was_demoted) change.set_demotions(broker.demotions + 1);
  return change;
}

HealthPolicy::Changes HealthPolicy::forget_demotions(const Image& image, Instant now) {
  std::erase_if(restored_at_, [&](const auto& entry) {
    const BrokerImage* broker = image.broker(entry.first);
    return broker == nullptr || broker->demotions == 0 || !broker->sickness.empty();
  });
  Changes changes;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.demotions == 0 || !broker.sickness.empty()) continue;
    if (now - restored_at_.try_emplace(id, now).first->second < kForgetAfter) continue;
    changes.push_back(health_change(broker));
    changes.back().set_demotions(0);
  }
  return changes;
}

}  // namespace barnabas::controller
