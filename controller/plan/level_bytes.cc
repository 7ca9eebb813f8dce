// Levels bytes without unleveling counts: a heavy broker swaps a large replica for a small one, or
// gives one away if it has more replicas than the light broker. Each step narrows their gap.

#include <absl/container/btree_set.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "controller/plan/steps.h"

namespace barnabas::plan {
namespace {

// A step may copy at most this many bytes for each byte by which it improves both brokers.
constexpr int64_t kMaxCopiedPerGain = 8;
// A heavy broker gives up after this many of the lightest brokers.
constexpr int kPartners = 4;
// Replicas above the wanted size that a step considers.
constexpr int kLargerCandidates = 8;

using Sized = std::pair<int64_t, ItemIndex>;
using BySize = absl::btree_set<Sized>;

class Exchange {
 public:
  Exchange(Draft& draft, NodeIndex heavy, NodeIndex light)
      : draft_(draft),
        heavy_(heavy),
        light_(light),
        outgoing_(movable(heavy, light)),
        incoming_(movable(light, heavy)) {}

  // Shifts about `wanted` bytes; less than `slack` may remain.
  bool run(int64_t wanted, int64_t slack) {
    bool changed = false;
    while (wanted > slack) {
      const std::optional<Step> step = best_step(wanted);
      if (!step.has_value()) break;
      outgoing_.erase(step->give);
      if (!fits(*step)) continue;
      draft_.move(step->give.second, heavy_, light_);
      if (step->take.has_value()) {
        incoming_.erase(*step->take);
        draft_.move(step->take->second, light_, heavy_);
      }
      wanted -= step->shift();
      changed = true;
    }
    return changed;
  }

 private:
  struct Step {
    Sized give;
    std::optional<Sized> take;

    int64_t taken() const { return take.has_value() ? take->first : 0; }
    int64_t shift() const { return give.first - taken(); }
  };

  BySize movable(NodeIndex from, NodeIndex to) const {
    std::vector<Sized> list;
    for (const ItemIndex item : draft_.nodes()[from].held) {
      if (draft_.may_move(item, from, to)) list.emplace_back(draft_.bytes(item), item);
    }
    std::sort(list.begin(), list.end());
    return {list.begin(), list.end()};
  }

  bool fits(const Step& step) const {
    return draft_.has_room(light_, step.give.second) &&
           (!step.take.has_value() || (draft_.nodes()[heavy_].room + step.shift() >= 0 &&
                                       draft_.fits_directory(heavy_, step.take->second)));
  }

  std::optional<Step> best_step(int64_t wanted) const {
    const Draft::Node& heavy = draft_.nodes()[heavy_];
    const Draft::Node& light = draft_.nodes()[light_];
    const bool may_give = heavy.count() > light.count();
    if (!may_give && incoming_.empty()) return std::nullopt;
    std::optional<Step> best;
    double best_cost = 0;
    const auto consider = [&](const Step& step) {
      const int64_t gain = std::min(step.shift(), heavy.bytes - light.bytes - step.shift());
      const int64_t copied = step.give.first + step.taken();
      if (gain <= 0 || copied / kMaxCopiedPerGain > gain) return;
      const double cost = static_cast<double>(std::abs(wanted - step.shift())) +
                          static_cast<double>(copied) / (2 * kMaxCopiedPerGain);
      if (best.has_value() && cost >= best_cost) return;
      best = step;
      best_cost = cost;
    };
    const std::optional<Sized> least = may_give ? std::nullopt : std::optional(*incoming_.begin());
    auto give = outgoing_.lower_bound(Sized(wanted + (may_give ? 0 : least->first) + 1, 0));
    if (give != outgoing_.begin()) consider({*std::prev(give), least});
    for (int i = 0; i < kLargerCandidates && give != outgoing_.end(); ++i, ++give) {
      if (may_give) consider({*give, std::nullopt});
      const auto take = incoming_.lower_bound(Sized(give->first - wanted, 0));
      if (take != incoming_.end()) consider({*give, *take});
      if (take != incoming_.begin()) consider({*give, *std::prev(take)});
    }
    return best;
  }

  Draft& draft_;
  const NodeIndex heavy_;
  const NodeIndex light_;
  BySize outgoing_;
  BySize incoming_;
};

// `by_bytes`: the active brokers, lightest first.
bool relieve(Draft& draft, RackRoutes& routes, NodeIndex heavy,
             const std::vector<NodeIndex>& by_bytes, int64_t mean, int64_t tolerance) {
  const int64_t load = draft.nodes()[heavy].bytes;
  int tried = 0;
  for (const NodeIndex light : by_bytes) {
    const Draft::Node& partner = draft.nodes()[light];
    if (load - partner.bytes <= tolerance || tried == kPartners) break;
    if (partner.room <= 0 || !routes.is_open(heavy, light)) continue;
    ++tried;
    // Stop at the mean if possible: bytes beyond it would have to move a second time.
    const int64_t to_mean = std::min(load - mean, mean - partner.bytes);
    const int64_t wanted = to_mean > tolerance / 2 ? to_mean : (load - partner.bytes) / 2;
    if (Exchange(draft, heavy, light).run(wanted, tolerance / 4)) return true;
  }
  return false;
}

}  // namespace

bool level_bytes(Draft& draft, int64_t tolerance) {
  std::vector<NodeIndex> by_bytes = draft.active();
  if (by_bytes.empty()) return false;
  int64_t total = 0;
  for (const NodeIndex node : by_bytes) total += draft.nodes()[node].bytes;
  const int64_t mean = total / static_cast<int64_t>(by_bytes.size());
  RackRoutes routes(draft);
  std::vector<bool> is_level(draft.nodes().size());
  bool changed = false;
  for (;;) {
    std::sort(by_bytes.begin(), by_bytes.end(), [&](NodeIndex a, NodeIndex b) {
      return std::pair(draft.nodes()[a].bytes, a) < std::pair(draft.nodes()[b].bytes, b);
    });
    const auto heavy = std::find_if(by_bytes.rbegin(), by_bytes.rend(),
                                    [&](NodeIndex node) { return !is_level[node]; });
    if (heavy == by_bytes.rend()) return changed;
    if (relieve(draft, routes, *heavy, by_bytes, mean, tolerance)) {
      changed = true;
    } else {
      is_level[*heavy] = true;
    }
  }
}

}  // namespace barnabas::plan
