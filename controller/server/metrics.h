// A controller's /metrics: the cluster state from its committed image, and its view of the quorum.
// Every controller exports both. The help text marks metrics that only the active controller has.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "common/metrics/histogram.h"
#include "common/metrics/metrics.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "raft/node/node.h"

namespace barnabas::controller {

struct ClusterFacts {
  int64_t topics = 0;
  int64_t partitions = 0;
  int64_t leaderless = 0;
  int64_t not_preferred = 0;  // the leader is not the preferred replica
  int64_t under_replicated = 0;
  int64_t brokers_alive = 0;
  int64_t brokers_fenced = 0;
  int64_t metadata_index = 0;
  int32_t metadata_version = 0;
  bool recovery_pending = false;
  int64_t waiting_elections = 0;
  int64_t deleted_topics = 0;  // in the trash
  struct Health {
    bool is_sick = false;
    bool is_demoted = false;
  };
  std::map<BrokerId, Health> health = {};
};

// Scans the whole image. Call it with a copy, off the controller's loop.
ClusterFacts collect_cluster_facts(const metadata::Image& image);

// Counts unclean elections since the first scan. Each one increments its partition's lineage, so
// the image shows those of every controller. Deleting a topic does not lower the count.
class UncleanElections {
 public:
  void update(const metadata::Image& image);
  int64_t count() const { return count_; }

 private:
  std::map<metadata::TopicPartition, int64_t> lineages_;  // only lineages above 0
  bool first_ = true;
  int64_t count_ = 0;
};

struct ControllerFacts {
  bool started = false;
  bool active = false;
  int64_t sessions = 0;  // brokers that are attached
  int64_t hand_overs = 0;
  int64_t cut_off_brokers = 0;
  int64_t unclean_elections = 0;
  std::optional<WallTime> last_backup;
  ClusterFacts cluster;
  proto::ListReassignmentsAnswer moves;  // totals only
  raft::Status quorum;
};

class ControllerMetrics {
 public:
  ControllerMetrics(ControllerId self, std::string directory)
      : self_(self), directory_(std::move(directory)) {}

  void collect(const ControllerFacts& facts, Instant now, Exposition& into);

 private:
  void show_quorum(const ControllerFacts& facts, Instant now, Exposition& into);

  const ControllerId self_;
  const std::string directory_;
  RecentHistogram commits_;
  std::optional<Instant> looked_at_;
  int64_t last_index_ = 0;
  double append_rate_ = 0;
};

// A voter counts as lost when the leader has had no contact with it for this long.
inline constexpr Duration kVoterLostAfter = std::chrono::seconds(2);

}  // namespace barnabas::controller
