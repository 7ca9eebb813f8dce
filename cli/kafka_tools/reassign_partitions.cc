// kafka-reassign-partitions: generates, executes, verifies, cancels and lists reassignments.

#include <absl/algorithm/container.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "cli/kafka_tools/directory_moves.h"
#include "cli/kafka_tools/framework/json_input.h"
#include "cli/kafka_tools/reassignments.h"
#include "cli/output/json_text.h"
#include "controller/plan/planner.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::string dashed(const TopicPartition& id) { return absl::StrCat(id.topic, "-", id.partition); }

std::string dashed_list(const Assignments& partitions) {
  return absl::StrJoin(partitions, ",",
                       [](std::string* out, const auto& entry) { *out += dashed(entry.first); });
}

const char* plural_s(size_t count) { return count == 1 ? "" : "s"; }

// With `directories`, it names the present directory of each replica.
std::string assignment_json(const Assignments& assignments, DirectoryMoves* directories = nullptr) {
  std::vector<Json> entries;
  for (const auto& [id, replicas] : assignments) {
    std::vector<std::string> paths;
    for (const int32_t broker : replicas) {
      paths.push_back(directories == nullptr ? kAnyLogDir : directories->current_path(broker, id));
    }
    entries.push_back(Json{{"topic", id.topic},
                           {"partition", id.partition},
                           {"replicas", replicas},
                           {"log_dirs", paths}});
  }
  return json_text({{"version", 1}, {"partitions", std::move(entries)}});
}

class ReassignTool {
 public:
  ReassignTool(WireCluster& cluster, const Arguments& arguments, std::ostream& out)
      : cluster_(cluster), arguments_(arguments), out_(out) {}

  Result<void> run() {
    if (arguments_.has("generate")) return generate();
    TRY_ASSIGN(active_, active_reassignments(cluster_));
    if (arguments_.has("list")) return list();
    TRY_ASSIGN(const AssignmentFile file,
               read_assignments(arguments_.value_or("reassignment-json-file", "")));
    targets_ = file.replicas;
    TRY(directories_.choose(file));
    TRY_ASSIGN(const int64_t timeout_ms, arguments_.number_or("timeout", timeout_.count()));
    timeout_ = std::chrono::milliseconds(timeout_ms);
    for (const auto& [id, replicas] : targets_) topics_.insert(id.topic);
    TRY_ASSIGN(current_, current_assignments(cluster_, topics_));
    if (arguments_.has("execute")) return execute();
    return arguments_.has("verify") ? verify() : cancel();
  }

 private:
  Result<void> list() {
    out_ << (active_.empty() ? "No partition reassignments found.\n"
                             : "Current partition reassignments:\n");
    for (const auto& [id, move] : active_) {
      out_ << dashed(id) << ": replicas: " << absl::StrJoin(move.replicas, ",") << '.';
      if (!move.adding.empty()) out_ << " adding: " << absl::StrJoin(move.adding, ",") << '.';
      if (!move.removing.empty()) out_ << " removing: " << absl::StrJoin(move.removing, ",") << '.';
      out_ << '\n';
    }
    return {};
  }

  Result<std::map<int32_t, plan::Broker>> listed_brokers() {
    std::map<int32_t, plan::Broker> out;
    const std::vector<client::Node> nodes = cluster_.pool().nodes();
    const std::string list = arguments_.value_or("broker-list", "");
    size_t with_rack = 0;
    for (const absl::string_view word : absl::StrSplit(list, ',')) {
      int32_t id = 0;
      const bool is_number = absl::SimpleAtoi(word, &id);
      const auto node = absl::c_find_if(nodes, [&](const auto& one) { return one.id == id; });
      if (!is_number || node == nodes.end()) {
        return input_error(absl::StrCat("Unknown broker id ", word));
      }
      const std::string rack = arguments_.has("disable-rack-aware") ? "" : node->rack.value_or("");
      with_rack += rack.empty() ? 0 : 1;
      if (!out.try_emplace(id, plan::Broker{BrokerId{id}, rack}).second) {
        return input_error(absl::StrCat("Broker list contains duplicate entries: [", id, "]"));
      }
    }
    if (with_rack == 0 || with_rack == out.size()) return out;
    return input_error(
        "Not all brokers have rack information. Use --disable-rack-aware to ignore racks.");
  }

  // Unlike Kafka's tool, this keeps replicas where they are as far as balance allows.
  Result<void> generate() {
    TRY_ASSIGN(topics_, read_topic_names(arguments_.value_or("topics-to-move-json-file", "")));
    TRY_ASSIGN(current_, current_assignments(cluster_, topics_));
    for (const std::string& topic : topics_) {
      if (current_.contains({topic, 0})) continue;
      return tool_error(absl::StrCat("Topic ", topic, " not found."));
    }
    TRY_ASSIGN(auto brokers, listed_brokers());
    plan::Layout layout;
    std::vector<TopicPartition> listed;
    uint32_t topic_number = 0;
    for (const auto& [id, replicas] : current_) {
      listed.push_back(id);
      plan::Partition& partition = layout.partitions.emplace_back();
      partition.topic = id.partition == 0 ? ++topic_number : topic_number;
      for (const int32_t replica : replicas) {
        brokers.try_emplace(replica, plan::Broker{BrokerId{replica}, "", plan::Role::kLeaving});
        partition.replicas.push_back(BrokerId{replica});
      }
    }
    for (const auto& [id, broker] : brokers) layout.brokers.push_back(broker);
    const plan::Plan plan = plan::plan_balance(layout, /*ignored_bytes=*/0);
    if (!plan.stranded.empty()) {
      return input_error(absl::StrCat(dashed(listed[plan.stranded.front()]),
                                      " has more replicas than --broker-list has brokers."));
    }
    Assignments proposed = current_;
    for (const plan::Move& move : plan.moves) {
      absl::c_transform(move.replicas, proposed[listed[move.partition]].begin(),
                        [](BrokerId id) { return id.value(); });
    }
    out_ << "Current partition replica assignment\n"
         << assignment_json(current_, &directories_)
         << "\n\nProposed partition reassignment configuration\n"
         << assignment_json(proposed) << '\n';
    return {};
  }

  Result<void> execute() {
    TRY_ASSIGN(const int64_t throttle, arguments_.number_or("throttle", -1));
    TRY_ASSIGN(const int64_t disk_throttle,
               arguments_.number_or("replica-alter-log-dirs-throttle", -1));
    if (targets_.empty()) {
      return input_error("Partition reassignment list cannot be empty");
    }
    if (!active_.empty() && !arguments_.has("additional")) {
      return tool_error(
          "Cannot execute because there is an existing partition assignment. Use --additional to "
          "add to it, or to change its throttle.",
          kTerse);
    }
    const std::set<int32_t> running = running_brokers();
    Assignments rollback;
    for (const auto& [id, replicas] : targets_) {
      if (!current_.contains(id)) return tool_error("Unable to find partition: " + dashed(id));
      rollback[id] = current_[id];
      for (const int32_t broker : replicas) {
        if (running.contains(broker)) continue;
        return tool_error(absl::StrCat("Unknown broker id ", broker));
      }
    }
    TRY(directories_.check_paths());
    out_ << "Current partition replica assignment\n\n"
         << assignment_json(rollback, &directories_)
         << "\n\nSave this to use as the --reassignment-json-file option during rollback\n";
    TRY(apply_throttles(throttle, disk_throttle));
    TRY(alter(targets_, "Error reassigning partition(s):"));
    out_ << "Successfully started partition reassignment" << plural_s(targets_.size()) << " for "
         << dashed_list(targets_) << '\n';
    return directories_.start(timeout_);
  }

  Result<void> apply_throttles(int64_t brokers, int64_t disks) {
    if (brokers < 0 && disks < 0) return {};
    out_ << "Warning: You must run --verify periodically, until the reassignment completes, to "
            "ensure the throttle is removed.\n";
    if (brokers >= 0) {
      TRY(set_throttles(cluster_, active_, current_, targets_, brokers));
      out_ << "The inter-broker throttle limit was set to " << brokers << " B/s\n";
    }
    if (disks >= 0) {
      TRY(set_log_dir_throttles(cluster_, directories_.brokers(), disks));
      out_ << "The replica-alter-dir throttle limit was set to " << disks << " B/s\n";
    }
    return {};
  }

  Result<void> verify() {
    out_ << "Status of partition reassignment:\n";
    for (const auto& [id, target] : targets_) {
      if (active_.contains(id)) {
        out_ << "Reassignment of partition " << dashed(id) << " is still in progress.\n";
      } else if (current_[id] == target) {
        out_ << "Reassignment of partition " << dashed(id) << " is completed.\n";
      } else {
        out_ << "There is no active reassignment of partition " << dashed(id)
             << ", but replica set is " << absl::StrJoin(current_[id], ",") << " rather than "
             << absl::StrJoin(target, ",") << ".\n";
      }
    }
    return directories_.verify() && active_.empty() ? remove_throttles() : Result<void>();
  }

  Result<void> cancel() {
    // First, because a cancelled reassignment removes its new replicas.
    TRY(directories_.cancel(timeout_));
    Assignments cancelled;
    for (const auto& [id, target] : targets_) {
      if (active_.contains(id)) cancelled[id] = {};
    }
    TRY(alter(cancelled, "Error cancelling partition reassignments for:"));
    if (cancelled.empty()) {
      out_ << "None of the specified partition reassignments are active.\n";
    } else {
      out_ << "Successfully cancelled partition reassignment" << plural_s(cancelled.size())
           << " for: " << dashed_list(cancelled) << '\n';
    }
    return remove_throttles();
  }

  Result<void> alter(const Assignments& targets, std::string headline) {
    const bool allow_factor_change = !arguments_.has("disallow-replication-factor-change");
    TRY_ASSIGN(const auto refused, alter_reassignments(cluster_, targets, allow_factor_change));
    for (const auto& [id, why] : refused) absl::StrAppend(&headline, "\n", dashed(id), ": ", why);
    return refused.empty() ? Result<void>() : tool_error(headline, kTerse);
  }

  Result<void> remove_throttles() {
    if (arguments_.has("preserve-throttles")) return {};
    std::set<int32_t> brokers = running_brokers();
    for (const auto& [id, target] : targets_) brokers.insert(target.begin(), target.end());
    out_ << "Clearing broker-level throttles on broker" << plural_s(brokers.size()) << ' '
         << absl::StrJoin(brokers, ",") << "\nClearing topic-level throttles on topic"
         << plural_s(topics_.size()) << ' ' << absl::StrJoin(topics_, ",") << '\n';
    return clear_throttles(cluster_, brokers, topics_);
  }

  std::set<int32_t> running_brokers() {
    std::set<int32_t> out;
    for (const client::Node& node : cluster_.pool().nodes()) out.insert(node.id);
    return out;
  }

  WireCluster& cluster_;
  const Arguments& arguments_;
  std::ostream& out_;
  DirectoryMoves directories_{cluster_, out_};
  std::chrono::milliseconds timeout_{10'000};
  ActiveReassignments active_;
  Assignments targets_;  // from the file
  std::set<std::string> topics_;
  Assignments current_;  // of those topics
};

// Empty if the action has the flags that it needs.
std::string reassign_misuse(const Arguments& arguments) {
  const std::vector<std::string> actions = {"generate", "execute", "verify", "cancel", "list"};
  if (absl::c_count_if(actions, [&](const auto& action) { return arguments.has(action); }) != 1) {
    return "Command must include exactly one action: --" + absl::StrJoin(actions, ", --");
  }
  std::vector<std::string> needed = {"bootstrap-server"};
  if (arguments.has("generate")) {
    needed.insert(needed.end(), {"topics-to-move-json-file", "broker-list"});
  } else if (!arguments.has("list")) {
    needed.emplace_back("reassignment-json-file");
  }
  for (const std::string& flag : needed) {
    if (!arguments.has(flag)) return absl::StrCat("Missing required argument \"[", flag, "]\"");
  }
  if (arguments.has("throttle") && !arguments.has("execute")) return "--throttle needs --execute";
  return "";
}

}  // namespace

int reassign_partitions(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"generate", Takes::kNothing, "Propose an assignment"},
      {"execute", Takes::kNothing, "Start the moves in the file"},
      {"verify", Takes::kNothing, "Show whether they are done, and then remove throttles"},
      {"cancel", Takes::kNothing, "Cancel the moves in the file"},
      {"list", Takes::kNothing, "List the moves in progress"},
      {"reassignment-json-file", Takes::kValue, "JSON file with partitions and their replicas"},
      {"topics-to-move-json-file", Takes::kValue, "JSON file with topics (for --generate)"},
      {"broker-list", Takes::kValue, "Comma-separated broker IDs (for --generate)"},
      {"disable-rack-aware", Takes::kNothing, "Ignore racks (for --generate)"},
      {"throttle", Takes::kValue, "Bytes per second and broker"},
      {"additional", Takes::kNothing, "Execute although other moves are in progress"},
      {"preserve-throttles", Takes::kNothing, "Do not remove throttles"},
      {"disallow-replication-factor-change", Takes::kNothing, "Refuse to change replica counts"},
      {"replica-alter-log-dirs-throttle", Takes::kValue,
       "Bytes per second between log directories"},
      {"timeout", Takes::kValue, "Milliseconds to wait for moves between log directories to start"},
  });
  Invocation call("Move partitions between brokers and log directories.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (const std::string wrong = reassign_misuse(call); !wrong.empty()) return call.misuse(wrong);
  const auto cluster = find_cluster(call);
  const Result<void> outcome =
      cluster ? ReassignTool(**cluster, call, streams.out).run() : cluster.error();
  if (outcome) return 0;
  // Kafka's tool prints its errors on stdout, and refusals without a prefix.
  streams.out << (outcome.error().exit == kTerse && outcome.error().tried.empty() ? "" : "Error: ")
              << message_of(outcome.error()) << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
