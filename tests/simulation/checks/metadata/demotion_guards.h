// I68: a demotion causes no outage of its own. It leaves a majority of the brokers undemoted, and
// min ISR members, or two, in each ISR that it shrinks. It elects no leader uncleanly, and does not
// happen while the policy only reports.

#pragma once

#include <cstdint>
#include <set>

#include "metadata/image.h"
#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class DemotionGuards {
 public:
  DemotionGuards(Findings& findings, bool may_demote)
      : findings_(findings), may_demote_(may_demote) {}

  // The image of any controller. One that is not newer than the newest is ignored.
  void committed(const metadata::Image& image);
  // How often a broker without a demotion has got one.
  uint64_t count() const { return count_; }
  const std::set<BrokerId>& ever_demoted() const { return ever_demoted_; }

 private:
  void check_new_demotion(const metadata::Image& image, BrokerId id);
  void check_partitions(const metadata::Image& image, const metadata::BrokerImage& before,
                        const metadata::BrokerImage& after);

  Findings& findings_;
  const bool may_demote_;
  metadata::Image newest_;
  uint64_t count_ = 0;
  std::set<BrokerId> ever_demoted_;
};

}  // namespace barnabas::simulation
