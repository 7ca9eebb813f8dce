// kafka-consumer-groups --describe: offsets and lag, members, or state.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <set>

#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/groups.h"
#include "client/operations/groups.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr size_t kColumn = 15;  // columns are this wide, or as wide as what stands in them

// Only groups of the consumer protocol have epochs.
std::string epoch_text(const std::optional<int32_t>& epoch) {
  return epoch.has_value() ? absl::StrCat(*epoch) : "-";
}

std::string assignment_text(const std::vector<TopicPartition>& partitions) {
  return partitions_text(partitions, ";", "-");
}

struct OffsetRow {
  TopicPartition id;
  std::optional<int64_t> committed, end, epoch;
  const GroupMember* member = nullptr;
};

void print_rows(const Group& group, const std::vector<OffsetRow>& rows, bool verbose,
                Streams streams) {
  size_t name = std::max(kColumn, escape_text(group.name).size());
  size_t topic = kColumn, consumer = kColumn, host = kColumn;
  for (const OffsetRow& row : rows) {
    topic = std::max(topic, row.id.topic.size());
    if (row.member == nullptr) continue;
    consumer = std::max(consumer, row.member->id.size());
    host = std::max(host, row.member->host.size());
  }
  const auto line = [&](std::string_view a, std::string_view b, std::string_view c,
                        std::string_view epoch, std::string_view d, std::string_view e,
                        std::string_view f, std::string_view g, std::string_view h,
                        std::string_view i) {
    streams.out << pad(a, name) << ' ' << pad(b, topic) << ' ' << pad(c, 10) << ' ';
    if (verbose) streams.out << pad(epoch, 15) << ' ';
    streams.out << pad(d, 15) << ' ' << pad(e, 15) << ' ' << pad(f, 15) << ' ' << pad(g, consumer)
                << ' ' << pad(h, host) << ' ' << i << '\n';
  };
  streams.out << '\n';
  line("GROUP", "TOPIC", "PARTITION", "LEADER-EPOCH", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG",
       "CONSUMER-ID", "HOST", "CLIENT-ID");
  const auto number = [](const std::optional<int64_t>& value) {
    return value.has_value() ? absl::StrCat(*value) : std::string("-");
  };
  for (const OffsetRow& row : rows) {
    std::optional<int64_t> lag;
    if (row.committed.has_value() && row.end.has_value()) lag = *row.end - *row.committed;
    const bool owned = row.member != nullptr;
    line(group.name, row.id.topic, absl::StrCat(row.id.partition), number(row.epoch),
         number(row.committed), number(row.end), number(lag), owned ? row.member->id : "-",
         owned ? row.member->host : "-", owned ? row.member->client_id : "-");
  }
}

using EndOffsets = std::map<TopicPartition, OffsetAnswer>;

// Of the partitions that the groups read, except those that are deleted or have no leader.
Result<EndOffsets> end_offsets(WireCluster& cluster, const std::vector<Group>& groups) {
  std::set<TopicPartition> read;
  for (const Group& group : groups) {
    for (const auto& [id, known] : group.committed) read.insert(id);
    for (const GroupMember& member : group.members) {
      read.insert(member.assigned.begin(), member.assigned.end());
    }
  }
  if (read.empty()) return EndOffsets();
  std::vector<TopicPartition> ids(read.begin(), read.end());
  TRY_ASSIGN(const auto leaders, leaders_of(cluster, ids));
  std::erase_if(ids, [&](const TopicPartition& id) {
    const auto leader = leaders.find(id);
    return leader == leaders.end() || leader->second < 0;
  });
  return list_offsets(cluster, ids, kLatest);
}

void describe_offsets(const Group& group, const EndOffsets& ends, bool verbose, Streams streams) {
  std::map<TopicPartition, OffsetRow> rows;
  for (const auto& [id, known] : group.committed) {
    OffsetRow& row = rows[id];
    row.committed = known.offset;
    if (known.leader_epoch >= 0) row.epoch = known.leader_epoch;
  }
  for (const GroupMember& member : group.members) {
    for (const TopicPartition& id : member.assigned) rows[id].member = &member;
  }
  if (rows.empty()) return;
  std::vector<OffsetRow> out;
  for (auto& [id, row] : rows) {
    row.id = id;
    if (const auto end = ends.find(id); end != ends.end()) row.end = end->second.offset;
    out.push_back(row);
  }
  print_rows(group, out, verbose, streams);
}

void describe_members(const Group& group, bool verbose, Streams streams) {
  size_t name = std::max(kColumn, escape_text(group.name).size());
  size_t consumer = kColumn, instance = 17, host = kColumn, client = kColumn;
  bool instances = false;
  for (const GroupMember& member : group.members) {
    consumer = std::max(consumer, member.id.size());
    host = std::max(host, member.host.size());
    client = std::max(client, member.client_id.size());
    instances = instances || member.instance.has_value();
    instance = std::max(instance, member.instance.value_or("").size());
  }
  size_t current = 20, target = 20;
  std::set<std::optional<bool>> protocols;
  for (const GroupMember& member : group.members) {
    current = std::max(current, assignment_text(member.assigned).size());
    target = std::max(target, assignment_text(member.target).size());
    protocols.insert(member.upgraded);
  }
  const auto line = [&](const std::array<std::string, 11>& cells) {
    streams.out << pad(cells[0], name) << ' ' << pad(cells[1], consumer) << ' ';
    if (instances) streams.out << pad(cells[2], instance) << ' ';
    streams.out << pad(cells[3], host) << ' ' << pad(cells[4], client) << ' ' << pad(cells[5], 15)
                << ' ';
    if (verbose) {
      streams.out << pad(cells[6], 15) << ' ' << pad(cells[7], current) << ' ' << pad(cells[8], 15)
                  << ' ' << pad(cells[9], target);
      if (protocols.size() > 1) streams.out << ' ' << cells[10];  // during a migration
    }
    streams.out << '\n';
  };
  streams.out << '\n';
  line({"GROUP", "CONSUMER-ID", "GROUP-INSTANCE-ID", "HOST", "CLIENT-ID", "#PARTITIONS",
        "CURRENT-EPOCH", "CURRENT-ASSIGNMENT", "TARGET-EPOCH", "TARGET-ASSIGNMENT", "UPGRADED"});
  for (const GroupMember& member : group.members) {
    line({group.name, member.id, member.instance.value_or("-"), member.host, member.client_id,
          absl::StrCat(member.assigned.size()), epoch_text(member.epoch),
          assignment_text(member.assigned), epoch_text(group.assignment_epoch),
          assignment_text(member.target), member.upgraded == true ? "true" : "false"});
  }
}

void describe_state(const Group& group, bool verbose, Streams streams) {
  const std::string coordinator =
      absl::StrCat(group.coordinator.endpoint, "  (", group.coordinator.id, ")");
  const size_t name = std::max(kColumn, escape_text(group.name).size());
  const size_t width = std::max<size_t>(25, coordinator.size());
  const auto line = [&](std::string_view a, std::string_view b, std::string_view c,
                        std::string_view d, std::string_view epoch, std::string_view target,
                        std::string_view e) {
    streams.out << pad(a, name) << ' ' << pad(b, width) << ' ' << pad(c, 20) << ' ' << pad(d, 20)
                << ' ';
    if (verbose) streams.out << pad(epoch, 15) << ' ' << pad(target, 25) << ' ';
    streams.out << e << '\n';
  };
  streams.out << '\n';
  line("GROUP", "COORDINATOR (ID)", "ASSIGNMENT-STRATEGY", "STATE", "GROUP-EPOCH",
       "TARGET-ASSIGNMENT-EPOCH", "#MEMBERS");
  line(group.name, coordinator, group.assignor.empty() ? "-" : group.assignor, group.state,
       epoch_text(group.epoch), epoch_text(group.assignment_epoch),
       absl::StrCat(group.members.size()));
}

}  // namespace

Result<void> describe_groups(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto names, meant_groups(cluster, arguments));
  const bool verbose = arguments.has("verbose");
  const bool offsets = !arguments.has("members") && !arguments.has("state");
  return visit_groups(
      cluster, names, offsets, [&](const std::vector<Group>& groups) -> Result<void> {
        TRY_ASSIGN(const auto ends, offsets ? end_offsets(cluster, groups) : EndOffsets());
        for (const Group& group : groups) {
          if (!group.exists()) {
            return tool_error(group.missing.empty()
                                  ? exception(ErrorCode::kGroupIdNotFound, std::nullopt)
                                  : group.missing);
          }
          if (group.streams.has_value()) return not_of_type(group, "consumer");
          if (offsets) {
            describe_offsets(group, ends, verbose, streams);
          } else if (arguments.has("members")) {
            describe_members(group, verbose, streams);
          } else {
            describe_state(group, verbose, streams);
          }
          const std::string name = escape_text(group.name);
          if (group.state == "Empty") {
            streams.err << "\nConsumer group '" + name + "' has no active members.\n";
          } else if (group.state != "Stable") {
            streams.err << "\nWarning: Consumer group '" + name + "' is rebalancing.\n";
          }
        }
        return {};
      });
}

}  // namespace barnabas::cli::kafka_tools
