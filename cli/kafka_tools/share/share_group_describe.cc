// kafka-share-groups --describe.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "cli/kafka_tools/groups/group_tables.h"
#include "cli/kafka_tools/share/share_group_actions.h"
#include "client/operations/groups.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

using client::ShareGroupView;

void print_share_table(std::ostream& out, const std::vector<GroupColumn>& columns, GroupRows rows,
                       bool verbose) {
  out << '\n';
  print_group_table(out, columns, std::move(rows), verbose);
}

void note_if_empty(const ShareGroupView& group, Streams streams) {
  if (!group.members.empty()) return;
  streams.err << "\nShare group '" << escape_text(group.id) << "' has no active members.\n";
}

void print_share_state(const ShareGroupView& group, bool verbose, Streams streams) {
  note_if_empty(group, streams);
  print_share_table(
      streams.out,
      {{"GROUP", 15},
       {"COORDINATOR (ID)", 25},
       {"STATE", 15},
       {"GROUP-EPOCH", 12, true},
       {"ASSIGNMENT-EPOCH", 17, true},
       {"#MEMBERS", 0}},
      {{group.id, absl::StrCat(group.coordinator.endpoint, "  (", group.coordinator.id, ")"),
        group.state, absl::StrCat(group.epoch), absl::StrCat(group.assignment_epoch),
        absl::StrCat(group.members.size())}},
      verbose);
}

void print_share_members(const ShareGroupView& group, bool verbose, Streams streams) {
  note_if_empty(group, streams);
  if (group.members.empty()) return;
  std::vector<std::vector<std::string>> rows;
  for (const client::ShareMemberView& member : group.members) {
    const std::string assignment = partitions_text(member.assigned, ";", "");
    rows.push_back({group.id, member.id, member.host, member.client_id,
                    absl::StrCat(member.assigned.size()), absl::StrCat(member.epoch), assignment});
  }
  print_share_table(streams.out,
                    {{"GROUP", 15},
                     {"CONSUMER-ID", 15},
                     {"HOST", 15},
                     {"CLIENT-ID", 15},
                     {"#PARTITIONS", 12},
                     {"MEMBER-EPOCH", 13, true},
                     {"ASSIGNMENT", 0}},
                    std::move(rows), verbose);
}

void print_share_offsets(const std::string& group, const client::ShareOffsets& offsets,
                         bool verbose, Streams streams) {
  const auto number = [](int64_t value) { return value < 0 ? "-" : absl::StrCat(value); };
  std::vector<std::vector<std::string>> rows;
  for (const auto& [id, partition] : offsets) {
    if (partition.code != ErrorCode::kNone) {
      streams.err << "\nError: " << id.topic << '-' << id.partition << ": "
                  << exception(partition.code, partition.message) << '\n';
      continue;
    }
    rows.push_back({group, id.topic, absl::StrCat(id.partition), number(partition.leader_epoch),
                    number(partition.start_offset), number(partition.lag)});
  }
  if (rows.empty()) {
    streams.out << "\nShare group '" << escape_text(group) << "' has no offset information.\n";
    return;
  }
  print_share_table(streams.out,
                    {{"GROUP", 15},
                     {"TOPIC", 15},
                     {"PARTITION", 10},
                     {"LEADER-EPOCH", 13, true},
                     {"START-OFFSET", 13},
                     {"LAG", 0}},
                    std::move(rows), verbose);
}

}  // namespace

void print_cells(std::ostream& out, const std::vector<size_t>& widths,
                 const std::vector<std::string>& cells) {
  for (size_t i = 0; i < cells.size(); ++i) {
    out << (i == 0 ? '\n' : ' ') << pad(cells[i], i + 1 < cells.size() ? widths[i] : 0);
  }
}

Result<void> describe_share_groups(WireCluster& cluster, const Arguments& arguments,
                                   Streams streams) {
  client::ShareAdmin admin(cluster);
  TRY_ASSIGN(const std::vector<std::string> names, meant_share_groups(admin, arguments));
  TRY_ASSIGN(const auto groups, admin.describe(names));
  for (const ShareGroupView& group : groups) {
    TRY(check_code(group.code, group.message));
  }
  const bool verbose = arguments.has("verbose");
  if (arguments.has("members") || arguments.has("state")) {
    const auto print = arguments.has("members") ? print_share_members : print_share_state;
    for (const ShareGroupView& group : groups) print(group, verbose, streams);
    return {};
  }
  TRY_ASSIGN(const auto offsets, admin.offsets({names.begin(), names.end()}));
  for (const auto& [group, partitions] : offsets) {
    print_share_offsets(group, partitions, verbose, streams);
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
