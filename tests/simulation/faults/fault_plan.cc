#include "tests/simulation/faults/fault_plan.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kFirstGrayFaultMax = std::chrono::seconds(3);
constexpr Duration kGrayLengthMax = std::chrono::seconds(40);
constexpr Duration kBetweenGrayFaultsMax = std::chrono::seconds(200);

Duration up_to(Random& random, Duration most) {
  return Duration(1 + static_cast<int64_t>(random.below(static_cast<uint64_t>(most.count()))));
}

PlannedFault draw_fault(Random& random, const std::vector<Fault>& kinds, size_t earlier,
                        Duration at, Duration length_max) {
  PlannedFault fault;
  fault.number = static_cast<int>(earlier) + 1;
  fault.at = at;
  fault.kind = kinds[random.below(kinds.size())];
  fault.who = random.next();
  fault.other = random.next();
  fault.more = random.next();
  fault.length = up_to(random, length_max);
  return fault;
}

// One at a time, from the start of the hectic phase.
void plan_gray_faults(const SwarmOptions& options, std::vector<PlannedFault>& plan) {
  if (options.gray_faults.empty()) return;
  const auto random = seeded_random(options.seed)->fork("gray fault plan");
  Duration at = up_to(*random, kFirstGrayFaultMax);
  while (at < options.safety_phase + options.calm_phase) {
    plan.push_back(draw_fault(*random, options.gray_faults, plan.size(), at, kGrayLengthMax));
    at += plan.back().length + up_to(*random, kBetweenGrayFaultsMax);
  }
}

}  // namespace

std::vector<PlannedFault> plan_faults(const SwarmOptions& options) {
  std::vector<PlannedFault> plan;
  const std::vector<Fault> kinds = fault_kinds(options);
  if (kinds.empty()) return plan;
  const auto random = seeded_random(options.seed)->fork("fault plan");
  const Duration end = options.safety_phase + options.calm_phase;
  Duration at = options.between_faults;
  while (at < end) {
    plan.push_back(draw_fault(*random, kinds, plan.size(), at, options.fault_length_max));
    const bool calm = at >= options.safety_phase;
    at += up_to(*random, 2 * (calm ? options.calm_between_faults : options.between_faults));
  }
  plan_gray_faults(options, plan);
  return plan;
}

}  // namespace barnabas::simulation
