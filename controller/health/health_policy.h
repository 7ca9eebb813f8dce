// Decides which brokers and log directories are demoted, from the brokers' reports and the image.
//
//   healthy --finding, confirmed--> demoted  --in good health for Sickness::proof--> healthy
//      |                             ^    |
//      |            there is room,   |    | demotions are disabled,
//      |            or it is worse   |    v or another is clearly worse
//      '---finding, but no room----> reported --in good health for Sickness::proof--> healthy
//
// The states are in the image. A new active controller only begins the confirmations and the proofs
// again. Fewer than half of the brokers are demoted (S102).
//
// Pure: time and events are passed in.

#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "controller/health/comparison.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

struct HealthOptions {
  // Sickness::proof doubles with each recent demotion, from the first value to the second.
  Duration first_proof = std::chrono::seconds(10);
  Duration max_proof = std::chrono::minutes(2);
};

class HealthPolicy {
 public:
  // An older report is unknown. Shorter than the two seconds that a finding needs, so a broker that
  // has died is not taken for one that is cut off.
  static constexpr Duration kFresh = std::chrono::milliseconds(1500);
  static constexpr Duration kSettle = std::chrono::seconds(3);
  // A finding counts once the suspect has sent a report this much later.
  static constexpr Duration kConfirm = std::chrono::milliseconds(200);
  // A broker that keeps hanging may send none before its next fence. Its finding counts after this
  // long, in which the other brokers have reported again.
  static constexpr Duration kConfirmInSilence = std::chrono::milliseconds(400);
  static constexpr Duration kRecentStall = std::chrono::seconds(20);
  static constexpr Duration kForgetAfter = std::chrono::hours(1);

  explicit HealthPolicy(HealthOptions options) : options_(options) {}

  // For each heartbeat with a report. `broker` is its sender.
  void report(const metadata::BrokerImage& broker, const proto::HealthReport& report, Instant now);
  // `broker` is about to be fenced for missing heartbeats. Its next report counts that as a stall,
  // even if it comes from a new process.
  void session_expired(const metadata::BrokerImage& broker);
  // The next changes, to be committed in order. `enabled`: broker.demotion.enable.
  std::vector<proto::BrokerChange> step(const metadata::Image& image, bool enabled, Instant now);
  void clear();

 private:
  using Changes = std::vector<proto::BrokerChange>;
  struct Stall {
    Instant at;
    bool is_hang = false;  // the session expired
  };
  // Of one incarnation, except for the hangs.
  struct Reports {
    BrokerEpoch epoch = kNoBrokerEpoch;
    proto::HealthReport last;
    Instant at;
    std::optional<Instant> fenced_at;  // of its last report as a fenced broker
    bool was_fenced = false;
    bool is_unremarkable = true;
    bool has_expired = false;  // since the last report
    std::deque<Stall> stalls;
  };
  struct Track {
    std::optional<HealthFinding> finding;
    bool is_healthy = false;
    Instant since;  // the cause, or the good health, has not changed since
    bool is_confirmed = false;
  };

  bool needs_comparison(const metadata::Image& image) const;
  std::map<BrokerId, ObservedBroker> observe(const metadata::Image& image, Instant now) const;
  void update_tracks(const HealthComparison& comparison, Instant now);
  Changes end_or_lift(const metadata::Image& image, bool enabled, Instant now) const;
  Changes act_on_findings(const metadata::Image& image, const HealthComparison& comparison,
                          bool enabled, Instant now) const;
  Changes demote(const metadata::Image& image, const HealthComparison& comparison,
                 const HealthSubject& subject, const HealthFinding& finding) const;
  proto::BrokerChange record(const metadata::BrokerImage& broker, const Uuid& directory,
                             const HealthFinding& finding, bool demoted) const;
  Changes forget_demotions(const metadata::Image& image, Instant now);

  const HealthOptions options_;
  std::map<BrokerId, Reports> reports_;
  std::map<HealthSubject, Track> tracks_;
  std::map<BrokerId, Instant> restored_at_;  // of the healthy brokers with recent demotions
};

}  // namespace barnabas::controller
