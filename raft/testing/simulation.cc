#include "raft/testing/simulation.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "common/sim/probes.h"
#include "raft/core/describe.h"
#include "raft/testing/simulated_cluster.h"

namespace barnabas::raft::testing {

using std::chrono::milliseconds;

void Happenings::operator+=(const Happenings& other) {
  steps += other.steps;
  elections += other.elections;
  crashes += other.crashes;
  truncations += other.truncations;
  installs += other.installs;
  commits += other.commits;
  reads += other.reads;
  stale_completions += other.stale_completions;
  changes += other.changes;
  wipes += other.wipes;
  tears += other.tears;
  transfers_asked += other.transfers_asked;
  transfers_refused += other.transfers_refused;
  majorities += other.majorities;
  lost += other.lost;
  doubled += other.doubled;
  cut_off += other.cut_off;
}

SimulationResult Cluster::run() {
  for (size_t i = 0; i < nodes_.size(); ++i) start(i);
  schedule_unrest();
  schedule_workload();
  schedule_operator();
  const Instant calm = simulation_.now() + options_.safety_phase;
  while (simulation_.now() < calm && checker_.violation().empty()) {
    if (!simulation_.step()) break;
  }
  happened_.lost = network_.lost();
  happened_.doubled = network_.doubled();
  happened_.cut_off = network_.cut_off();
  if (checker_.violation().empty()) recover();
  return {checker_.violation(), simulation_.fingerprint() ^ mixed_, happened_};
}

// ---- The second phase ----

void Cluster::recover() {
  calm_ = true;
  network_.reachability().heal();
  network_.options() = DatagramOptions{};
  weather_.slowest_sync = milliseconds(5);
  const auto random = simulation_.random().fork("healing");
  if (random->chance(options_.majority_first_percent) && keep_a_minority_away(*random)) {
    bring_up();
    if (works_again()) {
      ++happened_.majorities;
    } else if (!somebody_is_missed()) {
      return checker_.fail(absl::StrCat("I25: a majority does not work without the others for ",
                                        options_.liveness_limit.count() / 1000,
                                        " ms: ", standing()));
    }
    for (Node& node : nodes_) node.away = false;
    network_.reachability().heal();
  }
  bring_up();
  if (!works_again()) {
    checker_.fail(absl::StrCat("I25: after healing, no progress for ",
                               options_.liveness_limit.count() / 1000, " ms: ", standing()));
  }
}

void Cluster::bring_up() {
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i].bench->running() && !nodes_[i].away) start(i);
  }
}

// True once a new write is acknowledged and applied by every voter, or an invariant is violated.
bool Cluster::works_again() {
  const LogIndex goal = acknowledged_;
  return simulation_.run_until(
      [this, goal] {
        if (!checker_.violation().empty()) return true;
        return acknowledged_ > goal && everybody_has(goal);
      },
      simulation_.now() + options_.liveness_limit);
}

// Checks the voters of the newest committed configuration, except wiped ones and those kept away.
bool Cluster::everybody_has(LogIndex goal) const {
  const Configuration voters = checker_.committed_configuration().configuration;
  return std::all_of(nodes_.begin(), nodes_.end(), [&](const Node& node) {
    return !voters.contains(node.bench->id()) || node.away ||
           (node.bench->running() && node.bench->applied() > goal);
  });
}

// Crashes or isolates voters until a bare majority is left. Does nothing after a lost disk or a
// torn tail, because then every other voter may be needed (S6).
bool Cluster::keep_a_minority_away(Random& random) {
  if (!lost_.empty() || !torn_.empty()) return false;
  const Configuration voters = checker_.committed_configuration().configuration;
  size_t left = (voters.voters.size() - 1) / 2;
  if (left == 0) return false;
  const size_t first = random.below(nodes_.size());
  for (size_t n = 0; n < nodes_.size() && left > 0; ++n) {
    const size_t i = (first + n) % nodes_.size();
    Node& node = nodes_[i];
    if (!voters.contains(node.bench->id())) continue;
    --left;
    node.away = true;
    if (random.chance(50)) {
      network_.reachability().isolate(node.name);
    } else if (node.bench->running()) {
      crash(i);
    }
  }
  return true;
}

// A change of the voters that was under way may leave fewer than a majority of the new ones.
bool Cluster::somebody_is_missed() const {
  return std::any_of(nodes_.begin(), nodes_.end(), [this](const Node& knows) {
    if (knows.away || !knows.bench->running()) return false;
    const Configuration& voters = knows.bench->core().configuration();
    const auto able = std::count_if(nodes_.begin(), nodes_.end(), [&voters](const Node& node) {
      return voters.contains(node.bench->id()) && !node.away && node.bench->running() &&
             !node.bench->core().hard_state().abstaining;
    });
    return static_cast<size_t>(able) < voters.majority();
  });
}

std::string Cluster::standing() const {
  std::string out;
  for (const Node& node : nodes_) {
    if (!node.bench->running()) {
      absl::StrAppend(&out, node.name, " down; ");
      continue;
    }
    const Core& core = node.bench->core();
    absl::StrAppend(&out, node.name, " ", to_string(core.role()), " ", describe(core.hard_state()),
                    " log ", core.log().base().index.value(), "..", core.log().durable().value(),
                    "/", core.log().last_index().value(), " commit ", core.commit().value(),
                    " applied ", core.applied().value(), " ", describe(core.configuration()),
                    " of ", core.configurations().latest().index.value(), "; ");
  }
  return out;
}

SimulationResult simulate(const SimulationOptions& options) {
  const Planted mistake(options.planted);
  return Cluster(options).run();
}

}  // namespace barnabas::raft::testing
