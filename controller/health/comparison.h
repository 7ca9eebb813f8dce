// Judges each broker and log directory against its peers, at one moment. Pure.
//
// A finding needs three things: a latency above an absolute floor, a multiple of the peers'
// latency, and persistence. The suspect is measured by its best values and the peers by their worst
// or average ones, so an overloaded machine gives no finding (S103). Good health is judged by half
// the floor and half the ratio. Between the two, and without reports, there is no verdict.

#pragma once

#include <chrono>
#include <compare>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// A broker or log directory that can be demoted. `directory` is a key of BrokerImage::sickness.
struct HealthSubject {
  BrokerId broker;
  Uuid directory = {};
  bool is_whole_broker() const { return directory.is_none(); }
  friend auto operator<=>(const HealthSubject&, const HealthSubject&) = default;
};

// A broker that may lead, and has sent a report recently.
struct ObservedBroker {
  const metadata::BrokerImage* broker = nullptr;
  const proto::HealthReport* report = nullptr;
  // False for a while after a start, a pause or a fence, which its peers' probes still show.
  bool is_settled = false;
  size_t stalls = 0;  // pauses and lost sessions within HealthComparison::kStallWindow
  bool has_recent_stall = false;
};

struct HealthFinding {
  metadata::SicknessCause cause = metadata::SicknessCause::kSlowDisk;
  Duration harm{0};      // roughly what it adds to a write; orders findings of different causes
  size_t bad_links = 0;  // also those that have only begun to fail
  bool fails_to_respond = false;  // only the peer's probes are late, not its own
  std::string evidence = {};
};

struct HealthVerdict {
  std::optional<HealthFinding> finding = {};
  bool is_healthy = false;
};

class HealthComparison {
 public:
  static constexpr Duration kFloor = std::chrono::milliseconds(100);
  static constexpr int kRatio = 4;
  // TCP waits at least this long before it sends a lost packet again.
  static constexpr Duration kLossFloor = std::chrono::milliseconds(200);
  // For a disk that is slow nearly all the time. Links have no such rule: distance looks the same.
  static constexpr Duration kSteadyFloor = kFloor / 2;
  static constexpr int kSteadyRatio = 8;
  // A shorter wait for a disk or a link is no stall.
  static constexpr Duration kStallFloor = std::chrono::milliseconds(500);
  static constexpr size_t kFlappingStalls = 3;  // more than the peers have
  static constexpr Duration kStallWindow = std::chrono::seconds(60);

  // The pointers in `observed` must outlive this object.
  explicit HealthComparison(std::map<BrokerId, ObservedBroker> observed);

  // True if the report cannot lead to a finding, whatever the others say.
  static bool is_unremarkable(const proto::HealthReport& report);

  std::vector<HealthSubject> subjects() const;
  // The link to `without` does not count, as if that broker were demoted.
  HealthVerdict judge(const HealthSubject& subject, BrokerId without = kNoBroker) const;

 private:
  using Latency = proto::HealthReport::Latency;
  using Directory = proto::HealthReport::Directory;
  // The probes of each end. One that is unknown has no latency.
  struct Link {
    const Latency* outgoing = &Latency::default_instance();
    const Latency* incoming = &Latency::default_instance();
    Duration mean() const;
    Duration recurring() const;
  };
  using Links = std::map<BrokerId, Link>;  // of one broker, by the other end
  struct Baseline {
    Duration mean{0};
    Duration median{0};
    Duration peak{0};
    Duration longest{0};

    // Keeps the higher of each value.
    void add(const Latency& latency);
    // The value of that rank, from the lowest, in each field.
    static Baseline of_rank(const std::vector<Baseline>& all, size_t rank);
  };
  struct Bar;
  using Causes = std::initializer_list<metadata::SicknessCause>;

  void add_links(const ObservedBroker& from);
  std::vector<const ObservedBroker*> disk_peers(BrokerId suspect, Causes excluded) const;
  std::optional<Baseline> disk_baseline(BrokerId suspect, bool is_sick) const;
  bool are_most_peers_full(BrokerId suspect, bool is_sick) const;
  HealthVerdict judge_disk(const HealthSubject& subject, const Uuid& id) const;
  std::optional<Baseline> link_baseline(BrokerId suspect, bool with_sick) const;
  HealthVerdict judge_links(const metadata::BrokerImage& suspect, BrokerId without) const;
  static std::optional<HealthFinding> find_bad_links(const Links& links, Baseline peers);
  static std::optional<HealthFinding> find_stalling_links(const Links& links, Baseline peers);
  HealthVerdict judge_stalls(const ObservedBroker& suspect) const;

  const std::map<BrokerId, ObservedBroker> observed_;
  std::map<BrokerId, Links> links_;  // between settled brokers
};

}  // namespace barnabas::controller
