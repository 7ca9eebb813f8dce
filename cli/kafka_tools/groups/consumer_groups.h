// The actions of kafka-consumer-groups, one function each. Messages that Kafka's tool prints to
// stdout although something went wrong go there here too.

#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/offsets_csv.h"
#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/groups/groups.h"
#include "client/operations/offset_reset.h"

namespace barnabas::cli::kafka_tools {

// Of an action that has failed and has printed why itself.
inline Problem said_already() { return tool_error(""); }

// --group, or all for --all-groups.
Result<std::vector<std::string>> meant_groups(WireCluster& cluster, const Arguments& arguments);

// Each value of `flag`, which is "topic" or "topic:0,1".
Result<std::vector<TopicPartition>> meant_partitions(WireCluster& cluster,
                                                     const Arguments& arguments,
                                                     const char* flag = "topic");
// --to-datetime or --by-duration, in milliseconds since 1970; nullopt without them. Earlier times
// give 0, because negative ones have other meanings in ListOffsets.
Result<std::optional<int64_t>> reset_time_of(const Arguments& arguments);
// The position that a target other than --from-file names; the start if there is none. `time` is
// from reset_time_of().
Result<client::Position> reset_position_of(const Arguments& arguments, std::optional<int64_t> time);

// `kind` is "consumer", "share" or "streams". The names in `deleted` are quoted; `failed` has the
// reasons.
void print_deletions(const char* kind, const std::vector<std::string>& deleted,
                     const std::map<std::string, std::string>& failed, std::ostream& out);

// An error message if a word of `text` is not in `known`; otherwise empty. For the filters of
// --list.
std::string wrong_filter(const std::optional<std::string>& text, const char* filter,
                         const char* words, const std::vector<std::string>& known);
// --to-earliest and the other flags of reset_groups(), between `flags` and the common ones.
std::vector<Flag> with_reset_flags(std::vector<Flag> flags);
// An error message unless exactly one of them names the new offsets; otherwise empty.
std::string wrong_reset_target(const Arguments& arguments);

// The steps of --reset-offsets that differ between tools. Groups with members are skipped.
struct ResetSteps {
  // Called before the group is changed. With --from-file, only an error counts.
  std::function<Result<std::vector<TopicPartition>>(const Group&)> partitions;
  // Optional. Called with --execute, after the group's offsets were committed.
  std::function<Result<void>(const Group&)> committed;
  // The new offsets by group, unless --export is given.
  void (*print)(const std::map<std::string, Offsets>& plan, Streams streams);
};
Result<void> reset_groups(WireCluster& cluster, const Arguments& arguments,
                          const std::vector<std::string>& names, const ResetSteps& steps,
                          Streams streams);
// The offsets that --to-earliest or another target names for `ids`, or --from-file for its rows.
Result<Offsets> plan_offsets(WireCluster& cluster, const Arguments& arguments, const Group& group,
                             std::vector<TopicPartition> ids, Streams streams);
// Each of `topics` is "topic" or "topic:0,1".
Result<void> delete_group_offsets(WireCluster& cluster, const std::string& name,
                                  const std::vector<std::string>& topics, Streams streams);

Result<void> describe_groups(WireCluster& cluster, const Arguments& arguments, Streams streams);
Result<void> reset_offsets(WireCluster& cluster, const Arguments& arguments, Streams streams);

}  // namespace barnabas::cli::kafka_tools
