#include "cli/commands/doctor/doctor_lost_replicas.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "cli/output/output.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

constexpr size_t kLostPartitionsNamed = 100;

}  // namespace

Advice advise_lost_replicas(const ClusterView& view, const Endpoint& bootstrap) {
  std::string names;
  for (size_t i = 0; i < std::min(kLostPartitionsNamed, view.lost.size()); ++i) {
    absl::StrAppend(&names, i == 0 ? "" : ", ", view.lost[i].first, "-", view.lost[i].second);
  }
  if (view.lost.size() > kLostPartitionsNamed) names += ", ...";
  // An election on all partitions would also hit those that only wait for a stopped broker.
  const bool all = view.lost.size() > 1 && view.leaderless.empty();
  const bool several = view.lost.size() > 1 && !all;
  const std::string scope = all ? "--all-topic-partitions"
                                : absl::StrCat("--topic ", shell_quote(view.lost[0].first),
                                               " --partition ", view.lost[0].second);
  return {absl::StrCat(counted(std::ssize(view.lost), "partition", "partitions"),
                       " without a leader (LEADER_NOT_AVAILABLE 5): ", names),
          "their brokers run, but no replica is known to hold all committed records: a disk was "
          "replaced, is not mounted, has failed, or lost writes",
          absl::StrCat("if the old data exists, restart its broker with it in log.dirs; if not, or "
                       "if no leader follows, accept the loss of what the elected replica lacks",
                       several ? ", partition by partition" : "",
                       ": barnabas kafka-leader-election --bootstrap-server ",
                       shell_quote(to_string(bootstrap)), " --election-type unclean ", scope)};
}

}  // namespace barnabas::cli
