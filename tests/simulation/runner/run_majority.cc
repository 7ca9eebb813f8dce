// The first half of healing: a majority is back, the others stay away, and must not be needed.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <utility>

#include "tests/simulation/checks/metadata/working_majority.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kBetweenLooks = std::chrono::milliseconds(50);
constexpr int32_t kTopicResource = 2;

// Something that has to be committed, and changes nothing for anybody.
proto::AdminRequest a_change() {
  proto::AdminRequest request;
  auto* const resource = request.mutable_alter_configs()->add_resources();
  resource->set_type(kTopicResource);
  resource->set_name(Workload::topic_name(0));
  auto* const change = resource->add_changes();
  change->set_key("max.message.bytes");
  change->set_value("1000000");
  return request;
}

}  // namespace

void Run::work_as_a_majority() {
  if (findings_.any() || !faults_.heal_majority()) return;
  bool committed = false;
  AdminCalls calls(cluster_, cluster_.fork("a majority's command"), findings_);
  calls.call(a_change(), [&committed](const proto::AdminAnswer& answer, bool) {
    committed = answer.alter_configs().resources_size() == 1 &&
                answer.alter_configs().resources(0).error().code() == 0;
  });
  WorkingMajority majority(findings_);
  Instant next_look;
  until(
      [&] {
        const Instant now = cluster_.simulation().now();
        if (now < next_look) return false;
        next_look = now + kBetweenLooks;
        return majority.look(committed && badly_led().empty(), workload_.acknowledged());
      },
      options_.liveness_limit, "");
  if (findings_.any()) return;
  if (majority.works()) {
    ++happened_.majorities;
    cluster_.note("a majority works");
    return;
  }
  const std::string missed = faults_.who_is_missed();
  if (!missed.empty()) return cluster_.note(absl::StrCat("a majority cannot work: ", missed));
  majority.judge(absl::StrCat("not in time without ", absl::StrJoin(faults_.away(), " "), ": ",
                              committed ? "" : absl::StrCat("not committed: ", calls.describe()),
                              badly_led(), workload_.unfinished(), describe_quorum()));
}

}  // namespace barnabas::simulation
