#include "client/health/damage.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "metadata/settings/discarded_offsets.h"

namespace barnabas::client {

std::vector<Advice> advise_damage(const proto::DescribeClusterAnswer& cluster) {
  std::vector<std::pair<int32_t, const proto::DamagedRange*>> ranges;
  // The setting is replaced as a whole, so the command lists all of a topic's ranges.
  std::map<std::string, std::vector<metadata::DiscardedOffsets>> lost;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.state() != "running") continue;
    for (const proto::DamagedRange& range : broker.damaged()) {
      ranges.emplace_back(broker.id(), &range);
      if (!range.no_good_copy()) continue;
      const metadata::DiscardedOffsets offsets{PartitionIndex{range.partition()},
                                               Offset{range.first_offset()},
                                               Offset{range.last_offset()}};
      std::vector<metadata::DiscardedOffsets>& of_topic = lost[range.topic()];
      if (std::ranges::find(of_topic, offsets) == of_topic.end()) of_topic.push_back(offsets);
    }
  }
  std::vector<Advice> out;
  for (const auto& [broker, range] : ranges) {
    Advice& advice = out.emplace_back();
    advice.met =
        absl::StrCat(range->topic(), "-", range->partition(), " is damaged on broker ", broker,
                     " at offsets ", range->first_offset(), " to ", range->last_offset());
    advice.cause =
        absl::StrCat(range->no_good_copy() ? "there is no good copy" : "the broker is repairing it",
                     range->detail().empty() ? "" : ": ", range->detail());
    advice.fix = range->no_good_copy()
                     ? absl::StrCat(
                           "start any stopped replica, restore the segment from a backup, or give "
                           "these records up: ",
                           metadata::discard_command(range->topic(), lost[range->topic()]))
                     : absl::StrCat("check the disk of broker ", broker);
  }
  return out;
}

}  // namespace barnabas::client
