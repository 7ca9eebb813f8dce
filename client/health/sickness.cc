#include "client/health/sickness.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>
#include <utility>

#include "metadata/values/sickness.h"

namespace barnabas::client {
namespace {

using metadata::SicknessCause;

bool has_cause(const proto::BrokerHealth::Finding& finding, SicknessCause cause) {
  return finding.cause() == metadata::name_of(cause);
}

const char* repair_for(const proto::BrokerHealth::Finding& finding) {
  if (has_cause(finding, SicknessCause::kSlowDisk)) {
    return "check the device (iostat -x, dmesg) and the volume's limits";
  }
  if (has_cause(finding, SicknessCause::kFullDisk)) return "free space, or lower retention";
  if (has_cause(finding, SicknessCause::kFlapping)) {
    return "check its disks, its CPU, its memory and its network path to the other nodes";
  }
  return "check the network, its MTU and the firewalls at both ends, and the brokers' logs";
}

}  // namespace

std::vector<SicknessAdvice> advise_sickness(const proto::DescribeClusterAnswer& cluster) {
  const bool any_is_demoted = std::ranges::any_of(
      cluster.brokers(), [](const proto::BrokerView& one) { return one.health().demoted(); });
  std::vector<SicknessAdvice> out;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    for (const proto::BrokerHealth::Finding& finding : broker.health().findings()) {
      const char* state = finding.demoted() ? "demoted" : "sick";
      const std::string what = finding.directory().empty()
                                   ? absl::StrCat("is ", state)
                                   : absl::StrCat("has a ", state, " log directory");
      Advice advice{absl::StrCat("broker ", broker.id(), " ", what, ": ", finding.cause(), ": ",
                                 finding.evidence()),
                    "", repair_for(finding)};
      if (finding.demoted()) {
        advice.cause = "it leads, and is in an ISR, only where it is needed";
        absl::StrAppend(&advice.fix, ". It returns after ", finding.proof_ms() / 1000,
                        " s in good health");
      } else {
        advice.cause =
            "acks=all may wait for it: broker.demotion.enable is false, or too few other brokers "
            "are healthy to demote it";
        // With too few healthy brokers, a drain brings the demoted ones back into the ISRs.
        if (!any_is_demoted) {
          absl::StrAppend(&advice.fix, ". barnabas node drain ", broker.id(), " demotes it");
        }
      }
      const bool is_severe = has_cause(finding, SicknessCause::kFullDisk) ||
                             has_cause(finding, SicknessCause::kCutOff);
      out.push_back({std::move(advice), is_severe && !finding.demoted()});
    }
  }
  return out;
}

}  // namespace barnabas::client
