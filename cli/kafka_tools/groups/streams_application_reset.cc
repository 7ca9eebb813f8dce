// kafka-streams-application-reset: rewinds an application's input and deletes its internal topics.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "cli/kafka_tools/framework/offsets_csv.h"
#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/groups.h"
#include "cli/kafka_tools/groups/internal_topics.h"
#include "common/escape.h"
#include "kafka/errors.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/streams_group_heartbeat.h"

namespace barnabas::cli::kafka_tools {
namespace {

using TopicNames = std::vector<std::string>;

TopicNames listed_topics(const Arguments& arguments, const char* flag) {
  return absl::StrSplit(absl::StrJoin(arguments.values(flag), ","), ',', absl::SkipEmpty());
}

std::string bracketed(const TopicNames& names) {
  return absl::StrCat("[", escape_text(absl::StrJoin(names, ", ")), "]");
}

// Reads and checks everything first, so that a mistake in the arguments changes nothing.
class ApplicationReset {
 public:
  ApplicationReset(WireCluster& cluster, const Arguments& arguments, std::ostream& out)
      : cluster_(cluster), arguments_(arguments), out_(out) {}

  Result<void> run() {
    TRY(read_cluster());
    TRY_ASSIGN(const TopicNames internal, internal_topics());
    const bool execute = !arguments_.has("dry-run");
    if (!members_.empty()) {
      out_ << "Force deleting all active members in the group: " << shown_id_ << '\n';
    }
    if (!execute) {
      out_ << "----Dry run displays the actions which will be performed when running Streams Reset "
              "Tool----\n";
    }
    const bool all_exist = print_topics();
    TRY(plan_input());
    TRY(plan_intermediate());
    if (execute && !members_.empty()) {
      TRY(group_.streams.has_value() ? remove_streams_members() : remove_members());
    }
    if (!plan_.empty()) {
      if (execute) TRY(commit_offsets(cluster_, group_, plan_));
      out_ << "Done.\n";
    }
    out_ << "Deleting " << (chosen_.empty() ? "inferred" : "specified") << " internal topics "
         << bracketed(internal) << '\n';
    if (execute) TRY(delete_internal_topics(cluster_, {internal.begin(), internal.end()}));
    out_ << "Done.\n";
    return all_exist ? Result<void>() : tool_error("some topics were not found");
  }

 private:
  Result<void> read_cluster() {
    TRY(visit_groups(cluster_, {id_}, /*with_offsets=*/true,
                     [&](const std::vector<Group>& groups) -> Result<void> {
                       if (!groups.empty()) group_ = groups.front();
                       return {};
                     }));
    if (!group_.members.empty()) {
      if (!arguments_.has("force")) {
        return tool_error(
            absl::StrCat("Consumer group '", shown_id_, "' is still active, with member ",
                         group_.members.front().id,
                         ". Stop all instances of the application. Then wait for their sessions to "
                         "end, or use --force."));
      }
      // The ids in group_ are escaped.
      TRY_ASSIGN(const auto views, cluster_.describe_groups({id_}));
      members_ = views.front().members;
    }
    TRY_ASSIGN(const auto metadata, as_result(cluster_.pool().metadata(std::nullopt)));
    for (const auto& topic : metadata.body.topics) {
      partition_counts_.emplace(topic.name.value_or(""),
                                static_cast<int32_t>(topic.partitions.size()));
    }
    return {};
  }

  Result<TopicNames> internal_topics() const {
    TopicNames inferred;
    for (const auto& [name, count] : partition_counts_) {
      if (std::ranges::count(input_, name) + std::ranges::count(intermediate_, name) > 0) continue;
      if (has_internal_topic_name(id_, name)) inferred.push_back(name);
    }
    for (const std::string& name : chosen_) {
      if (std::ranges::binary_search(inferred, name)) continue;
      return input_error(absl::StrCat("--internal-topics: ", escape_text(name),
                                      " is not one of the application's internal topics ",
                                      bracketed(inferred)));
    }
    return chosen_.empty() ? inferred : chosen_;
  }

  // Returns whether all exist.
  bool print_topics() const {
    if (input_.empty() && intermediate_.empty()) {
      out_ << "No input or intermediate topics specified. Skipping seek.\n";
    }
    if (!input_.empty()) out_ << "Reset-offsets for input topics " << bracketed(input_) << '\n';
    if (!intermediate_.empty()) {
      out_ << "Seek-to-end for intermediate topics " << bracketed(intermediate_) << '\n';
    }
    const auto print_missing = [&](TopicNames names, const char* kind, const char* label) {
      std::erase_if(names,
                    [&](const std::string& name) { return partition_counts_.contains(name); });
      if (!names.empty()) out_ << "Following " << kind << " topics are not found, skipping them\n";
      for (const std::string& name : names) out_ << label << escape_text(name) << '\n';
      return names.empty();
    };
    const bool input_exists = print_missing(input_, "input", "Topic: ");
    return print_missing(intermediate_, "intermediate", "Topic:") && input_exists;
  }

  std::vector<TopicPartition> unplanned_partitions(const TopicNames& names) const {
    std::vector<TopicPartition> ids;
    for (const auto& [name, count] : partition_counts_) {
      if (std::ranges::count(names, name) == 0 || plan_.contains({name, 0})) continue;
      for (int32_t i = 0; i < count; ++i) ids.push_back({name, i});
    }
    return ids;
  }

  Result<void> plan_input() {
    const std::vector<TopicPartition> ids = unplanned_partitions(input_);
    if (ids.empty()) return {};
    out_ << "Following input topics offsets will be reset to (for consumer group " << shown_id_
         << ")\n";
    TRY_ASSIGN(const std::optional<int64_t> time, reset_time_of(arguments_));
    if (const auto path = arguments_.value("from-file")) {
      TRY_ASSIGN(const ResetPlan file, read_reset_plan(*path));
      from_file_ = file.offsets_of(id_);
    }
    std::map<TopicPartition, OffsetAnswer> at_time;
    if (time.has_value()) {
      TRY_ASSIGN(at_time, list_offsets(cluster_, ids, *time));
    }
    TRY_ASSIGN(const auto starts, list_offsets(cluster_, ids, kEarliest));
    TRY_ASSIGN(const auto ends, list_offsets(cluster_, ids, kLatest));
    for (const TopicPartition& id : ids) {
      client::KnownOffsets known{
          .start = starts.at(id).offset, .end = ends.at(id).offset, .at_time = at_time[id].offset};
      if (group_.committed.contains(id)) known.current = group_.committed.at(id).offset;
      TRY_ASSIGN(const client::Position position, position_of(id, time));
      plan_[id] = new_offset(id, position, known);
    }
    for (const auto& [id, offset] : plan_) {
      out_ << "Topic: " << id.topic << " Partition: " << id.partition << " Offset: " << offset
           << '\n';
    }
    return {};
  }

  Result<client::Position> position_of(const TopicPartition& id,
                                       std::optional<int64_t> time) const {
    const auto path = arguments_.value("from-file");
    if (!path.has_value()) return reset_position_of(arguments_, time);
    if (from_file_.contains(id))
      return client::Position{client::Position::Kind::kOffset, from_file_.at(id)};
    return tool_error(absl::StrCat(*path, " has no offset for ", id.topic, "-", id.partition));
  }

  int64_t new_offset(const TopicPartition& id, const client::Position& position,
                     const client::KnownOffsets& known) const {
    using enum client::Position::Kind;
    const auto [wanted, offset] = client::resolve_position(position, known);
    if (position.kind == kTime && known.at_time < 0) {
      out_ << "Partition " << id.partition << " from topic " << id.topic
           << " is empty, without a committed record. Falling back to latest known offset.\n";
    }
    // Kafka's tool also prints this for an offset that equals the start or the end.
    if ((position.kind == kOffset || position.kind == kShift) &&
        (wanted <= known.start || wanted >= known.end)) {
      out_ << "New offset (" << wanted << ") is "
           << (wanted < known.end ? "lower than earliest" : "higher than latest")
           << " offset. Value will be set to " << offset << '\n';
    }
    return offset;
  }

  Result<void> plan_intermediate() {
    const std::vector<TopicPartition> ids = unplanned_partitions(intermediate_);
    if (ids.empty()) return {};
    out_ << "Following intermediate topics offsets will be reset to end (for consumer group "
         << shown_id_ << ")\n";
    TRY_ASSIGN(const auto ends, list_offsets(cluster_, ids, kLatest));
    for (const auto& [id, end] : ends) {
      out_ << "Topic: " << id.topic << '\n';
      plan_[id] = end.offset;
    }
    return {};
  }

  Result<void> remove_members() {
    kafka::LeaveGroupRequest request;
    request.group_id = id_;
    for (const GroupMember& member : members_) {
      auto& leaving = request.members.emplace_back();
      leaving.member_id = member.id;
      leaving.group_instance_id = member.instance;
    }
    const auto leave = [&](client::Connection& link) -> absl::StatusOr<client::CoordinatorReply> {
      ASSIGN_OR_RETURN(const auto response,
                       link.call<kafka::LeaveGroupResponse>(request, cluster_.pool().deadline()));
      for (const auto& member : response.body.members) {
        const auto error = error_of(member);
        if (error == ErrorCode::kNone || error == ErrorCode::kUnknownMemberId) continue;
        return client::CoordinatorReply{error_of(member)};
      }
      return client::CoordinatorReply{error_of(response.body)};
    };
    return cluster_.pool().ask_coordinator(id_, "remove the members", leave);
  }

  // LeaveGroup does not apply to a streams group. A member leaves with its last heartbeat.
  Result<void> remove_streams_members() {
    constexpr int32_t kLeaveEpoch = -1;
    kafka::StreamsGroupHeartbeatRequest request;
    request.group_id = id_;
    request.member_epoch = kLeaveEpoch;
    const auto leave = [&](client::Connection& link) -> absl::StatusOr<client::CoordinatorReply> {
      for (const GroupMember& member : members_) {
        request.member_id = member.id;
        ASSIGN_OR_RETURN(const auto response, link.call<kafka::StreamsGroupHeartbeatResponse>(
                                                  request, cluster_.pool().deadline()));
        const auto error = error_of(response.body);
        if (error != ErrorCode::kNone && error != ErrorCode::kUnknownMemberId) {
          return client::CoordinatorReply{error_of(response.body)};
        }
      }
      return client::CoordinatorReply{};
    };
    return cluster_.pool().ask_coordinator(id_, "remove the members", leave);
  }

  WireCluster& cluster_;
  const Arguments& arguments_;
  std::ostream& out_;
  const std::string id_ = arguments_.value_or("application-id", "");
  const std::string shown_id_ = escape_text(id_);
  const TopicNames input_ = listed_topics(arguments_, "input-topics");
  const TopicNames intermediate_ = listed_topics(arguments_, "intermediate-topics");
  const TopicNames chosen_ = listed_topics(arguments_, "internal-topics");
  Group group_;
  std::vector<GroupMember> members_;  // to remove
  std::map<std::string, int32_t> partition_counts_;
  Offsets from_file_;
  Offsets plan_;
};

}  // namespace

int streams_application_reset(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"application-id", Takes::kValue, "The application.id"},
      {"input-topics", Takes::kValues, "Topics whose offsets to reset, separated by commas"},
      {"intermediate-topics", Takes::kValues, "Topics to skip to the end"},
      {"internal-topics", Takes::kValues, "Delete only these of the internal topics"},
      {"to-earliest", Takes::kNothing, "Reset to the earliest offset (default)"},
      {"to-latest", Takes::kNothing, "Reset to the latest offset"},
      {"to-offset", Takes::kValue, "Reset to this offset"},
      {"shift-by", Takes::kValue, "Shift the offset by this number, which may be negative"},
      {"to-datetime", Takes::kValue, "Reset to the first record since YYYY-MM-DDTHH:mm:SS.sss"},
      {"by-duration", Takes::kValue, "Reset to the first record of the last PnDTnHnMnS"},
      {"from-file", Takes::kValue, "Reset to the offsets in a CSV file"},
      {"force", Takes::kNothing, "Remove the members that stopped instances left in the group"},
      {"dry-run", Takes::kNothing, "Only show the changes"},
      {"config-file", Takes::kValue, "", "command-config"},
  });
  Invocation call(
      "Reset a stopped Kafka Streams application: rewind its input and delete its internal "
      "topics.\n"
      "Use --dry-run first: the ID 'shop' also matches the internal topics of 'shop-v2'.\n"
      "Afterwards, delete the application's state.dir on each instance.",
      flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (call.value_or("application-id", "").empty()) return call.missing("application-id");
  if (call.count({"to-earliest", "to-latest", "to-offset", "shift-by", "to-datetime", "by-duration",
                  "from-file"}) > 1) {
    return call.misuse(
        "Give only one of --to-earliest, --to-latest, --to-offset, --shift-by, --to-datetime, "
        "--by-duration and --from-file");
  }
  const auto cluster = find_cluster(call);
  return exit_code(cluster ? ApplicationReset(**cluster, call, streams.out).run() : cluster.error(),
                   streams.err, "ERROR: ");
}

}  // namespace barnabas::cli::kafka_tools
