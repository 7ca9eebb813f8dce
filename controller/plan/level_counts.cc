// Moves replicas from the broker with the most to the broker with the fewest. It chooses sizes that
// level the bytes at the same time, so that level_bytes() has little left to do.

#include <algorithm>
#include <cmath>
#include <optional>

#include "controller/plan/steps.h"

namespace barnabas::plan {
namespace {

// A move compares this many candidates, and looks no further than kScanLimit once it has one.
constexpr size_t kCandidates = 12;
constexpr size_t kScanLimit = 96;

class CountLeveler {
 public:
  explicit CountLeveler(Draft& draft)
      : draft_(draft),
        nodes_(draft.nodes()),
        routes_(draft),
        cursors_(nodes_.size()),
        blocked_(nodes_.size() * nodes_.size()) {}

  bool run() {
    bool changed = false;
    std::vector<NodeIndex> receivers = draft_.active();
    while (!receivers.empty()) {
      const auto to = std::min_element(receivers.begin(), receivers.end(),
                                       [this](NodeIndex a, NodeIndex b) { return is_less(a, b); });
      const std::optional<NodeIndex> from = donor_for(*to);
      if (!from.has_value()) {
        receivers.erase(to);
        continue;
      }
      const std::optional<ItemIndex> item =
          routes_.is_open(*from, *to) ? choose(*from, *to) : std::nullopt;
      if (item.has_value()) {
        draft_.move(*item, *from, *to);
        changed = true;
      } else {
        blocked_[*to * nodes_.size() + *from] = 1;
      }
    }
    return changed;
  }

 private:
  bool is_less(NodeIndex a, NodeIndex b) const {
    return std::pair(nodes_[a].count(), nodes_[a].bytes) <
           std::pair(nodes_[b].count(), nodes_[b].bytes);
  }

  std::optional<NodeIndex> donor_for(NodeIndex to) const {
    std::optional<NodeIndex> best;
    for (const NodeIndex from : draft_.active()) {
      if (nodes_[from].count() < nodes_[to].count() + 2) continue;
      if (blocked_[to * nodes_.size() + from] != 0) continue;
      if (!best.has_value() || is_less(*best, from)) best = from;
    }
    return best;
  }

  std::optional<ItemIndex> choose(NodeIndex from, NodeIndex to) {
    const std::vector<ItemIndex>& held = nodes_[from].held;
    std::optional<ItemIndex> best;
    double best_cost = 0;
    size_t candidates = 0;
    for (size_t seen = 0; seen < held.size(); ++seen) {
      if (candidates == kCandidates || (candidates > 0 && seen >= kScanLimit)) break;
      size_t& cursor = cursors_[from];
      cursor = cursor + 1 < held.size() ? cursor + 1 : 0;
      const ItemIndex item = held[cursor];
      if (!draft_.may_move(item, from, to) || !draft_.has_room(to, item)) continue;
      ++candidates;
      const double cost = cost_of(item, from, to);
      if (best.has_value() && cost >= best_cost) continue;
      best = item;
      best_cost = cost;
    }
    return best;
  }

  double cost_of(ItemIndex item, NodeIndex from, NodeIndex to) const {
    const Draft::Node& source = nodes_[from];
    const Draft::Node& target = nodes_[to];
    // With replicas of this size, counts and bytes become equal together.
    const double ideal = std::max(0.0, static_cast<double>(source.bytes - target.bytes) /
                                           static_cast<double>(source.count() - target.count()));
    const int64_t whole_average = source.bytes / source.count();
    const double average = 1 + static_cast<double>(whole_average);
    const double misfit = std::abs(static_cast<double>(draft_.bytes(item)) - ideal) / average;
    // From -1, if the move spreads the topic, to 1, if it concentrates it.
    const double on_source = draft_.topic_count(item, from);
    const double on_target = draft_.topic_count(item, to);
    const double crowding = (on_target + 1 - on_source) / (on_target + on_source);
    // Redirecting a planned move, or undoing one, copies nothing more.
    const int copies =
        (draft_.held_originally(from, item) ? 1 : 0) - (draft_.held_originally(to, item) ? 1 : 0);
    return misfit + crowding + 2 * copies;
  }

  Draft& draft_;
  const std::vector<Draft::Node>& nodes_;
  RackRoutes routes_;
  std::vector<size_t> cursors_;
  std::vector<uint8_t> blocked_;  // [to][from]: no replica can move
};

}  // namespace

bool level_counts(Draft& draft) { return CountLeveler(draft).run(); }

}  // namespace barnabas::plan
