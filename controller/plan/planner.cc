#include "controller/plan/planner.h"

#include <algorithm>

#include "controller/plan/draft.h"
#include "controller/plan/steps.h"

namespace barnabas::plan {
namespace {

// Every round improves the draft, so the rounds end by themselves. This only bounds the time.
constexpr int kMaxRounds = 64;

int64_t byte_tolerance(const Draft& draft, int64_t ignored_bytes) {
  int64_t total = 0;
  for (const NodeIndex node : draft.active()) total += draft.nodes()[node].bytes;
  const auto brokers = std::max<int64_t>(1, static_cast<int64_t>(draft.active().size()));
  return std::max(total / brokers / 10, ignored_bytes);
}

Plan plan_from(const Draft& draft, std::vector<Load> before) {
  Plan plan;
  plan.before = std::move(before);
  plan.after = draft.loads();
  for (ItemIndex item = 0; item < draft.layout().partitions.size(); ++item) {
    const Draft::Slots& slots = draft.slots(item);
    if (std::any_of(slots.begin(), slots.end(), [&](const Draft::Slot& slot) {
          return draft.nodes()[slot.node].role == Role::kLeaving;
        })) {
      plan.stranded.push_back(item);
    }
    if (!draft.is_changed(item)) continue;
    Move& move = plan.moves.emplace_back();
    move.partition = item;
    for (const Draft::Slot& slot : slots) {
      move.replicas.push_back(draft.layout().brokers[slot.node].id);
      if (draft.held_originally(slot.node, item)) continue;
      ++plan.replicas_to_copy;
      plan.bytes_to_copy += draft.bytes(item);
    }
  }
  return plan;
}

}  // namespace

Plan plan_balance(const Layout& layout, int64_t ignored_bytes) {
  Draft draft(layout);
  std::vector<Load> before = draft.loads();
  bool changed = true;
  for (int round = 0; changed && round < kMaxRounds; ++round) {
    changed = evacuate(draft);
    changed |= spread_over_racks(draft);
    changed |= level_counts(draft);
    const int64_t tolerance = byte_tolerance(draft, ignored_bytes);
    if (level_bytes(draft, tolerance)) {
      // Leave a margin, so that a little growth does not cause the next plan.
      level_bytes(draft, tolerance / 2);
      changed = true;
    }
  }
  level_leaders(draft, /*only_changed_partitions=*/false);
  return plan_from(draft, std::move(before));
}

Plan plan_evacuation(const Layout& layout) {
  Draft draft(layout);
  std::vector<Load> before = draft.loads();
  evacuate(draft);
  level_leaders(draft, /*only_changed_partitions=*/true);
  return plan_from(draft, std::move(before));
}

}  // namespace barnabas::plan
