#include "cli/commands/doctor/doctor_shares.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "cli/output/output.h"
#include "client/share/share_findings.h"
#include "common/escape.h"

namespace barnabas::cli {

std::vector<Advice> advise_share_group(const std::string& group,
                                       const client::ShareOffsets& offsets) {
  std::map<std::string, int64_t> blocked;  // pending dead letters by cause
  std::map<ErrorCode, int64_t> failed;     // partitions by error
  for (const auto& [id, partition] : offsets) {
    if (partition.code != ErrorCode::kNone) ++failed[partition.code];
    if (partition.dead_letter_error.empty()) continue;
    blocked[partition.dead_letter_error] += partition.dead_letters_pending;
  }
  std::vector<Advice> out;
  for (const auto& [cause, records] : blocked) {
    out.push_back(
        {absl::StrCat("share group ", group, " keeps ", counted(records, "record", "records"),
                      " that it cannot write to its dead letter topic"),
         cause,
         absl::StrCat("fix the cause, and the broker writes them; watch it with: "
                      "barnabas share describe ",
                      shell_quote(group))});
  }
  for (const auto& [id, partition] : offsets) {
    if (partition.held_records == 0) continue;
    out.push_back({absl::StrCat("share group ", group, " has a partition that waits for one key"),
                   client::held_text(id, partition),
                   "find out why that record fails or is slow; a larger "
                   "share.partition.max.waiting.records lets more records pass it"});
  }
  for (const auto& [code, partitions] : failed) {
    out.push_back({absl::StrCat("the state of share group ", group, " cannot be read for ",
                                counted(partitions, "partition", "partitions")),
                   client::code_text(code), "barnabas topic describe __share_group_state"});
  }
  return out;
}

std::vector<Advice> advise_shares(client::WireCluster& cluster) {
  client::ShareAdmin admin(cluster);
  // Other steps report brokers and coordinators that do not respond.
  const auto groups = admin.list();
  if (!groups || groups.value().empty()) return {};
  std::set<std::string> names;
  for (const GroupListing& group : groups.value()) {
    if (names.size() < kMaxShareGroupsChecked) names.insert(group.id);
  }
  auto offsets = admin.offsets(names);
  if (!offsets) {
    return {{"share groups were not checked", offsets.error().came_back, "barnabas share list"}};
  }
  std::vector<Advice> out;
  for (auto& [group, partitions] : offsets.value()) {
    if (out.size() > kMaxShareAdviceShown) break;
    client::read_held_keys(cluster, partitions);
    std::ranges::move(advise_share_group(group, partitions), std::back_inserter(out));
    const auto settings = admin.settings(group);
    // With a code, this user lacks the permission. Without, each further group would time out.
    if (!settings && settings.error().error_code == ErrorCode::kNone) {
      out.push_back(
          {"not all share groups were checked", settings.error().came_back, "barnabas share list"});
      break;
    }
    if (!settings) continue;
    for (const std::string& warning :
         client::retention_warnings(cluster, settings.value(), partitions)) {
      out.push_back({absl::StrCat("share group ", group, " can lose records to retention"), warning,
                     "raise the topic's retention.ms, or lower the delay"});
    }
  }
  if (out.size() > kMaxShareAdviceShown || names.size() < groups.value().size()) {
    out.resize(std::min(out.size(), kMaxShareAdviceShown));
    out.push_back({"more share groups may need attention", "only the first ones are shown",
                   "barnabas share list"});
  }
  return out;
}

}  // namespace barnabas::cli
