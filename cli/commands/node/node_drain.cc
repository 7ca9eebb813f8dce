// barnabas node drain, barnabas node undrain.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/commands/node/node_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "client/operations/nodes.h"
#include "client/operations/settings.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kLook{50};
constexpr Milliseconds kStill{500};  // without progress: see what does not move
constexpr Milliseconds kWord{2000};
constexpr Milliseconds kDroppedFollowers{5000};
constexpr Milliseconds kLateHeartbeat{3000};  // the controller counts a late broker as missing

// A reason why a node cannot be stopped yet.
struct Stuck {
  std::string partition;  // "board:3"
  std::string reason;
};

struct Look {
  int32_t leaders = -1;    // -1: no such broker
  std::set<int32_t> able;  // brokers that may become leaders
  std::set<int32_t> demoted;
};

Result<Look> look(AdminClient& client, int32_t node, const std::string& tried) {
  TRY_ASSIGN(const auto answer, client.describe_cluster(tried));
  Look found;
  for (const proto::BrokerView& broker : answer.brokers()) {
    if (broker.id() == node) found.leaders = broker.leaders();
    if (broker.state() == "running" && !broker.draining()) found.able.insert(broker.id());
    if (broker.health().demoted()) found.demoted.insert(broker.id());
  }
  return found;
}

// Why a partition cannot be led by anybody else; empty: it can.
std::string reason_of(const proto::PartitionView& partition, const Look& cluster, int32_t node) {
  if (partition.replicas_size() == 1) return "this is its only replica";
  std::vector<int32_t> behind;
  std::vector<int32_t> unable;  // in sync, but stopped or drained themselves
  std::vector<int32_t> demoted;
  for (const int32_t replica : partition.replicas()) {
    if (replica == node) continue;
    const auto& in_sync = partition.in_sync();
    if (std::find(in_sync.begin(), in_sync.end(), replica) == in_sync.end()) {
      behind.push_back(replica);
    } else if (cluster.able.count(replica) == 0) {
      unable.push_back(replica);
    } else if (cluster.demoted.contains(replica)) {
      demoted.push_back(replica);
    } else {
      return "";
    }
  }
  std::string out;
  if (!behind.empty()) absl::StrAppend(&out, "not in sync: broker ", absl::StrJoin(behind, ", "));
  if (!unable.empty()) {
    absl::StrAppend(&out, out.empty() ? "" : "; ", "draining or not running: broker ",
                    absl::StrJoin(unable, ", "));
  }
  if (!demoted.empty()) {
    absl::StrAppend(&out, out.empty() ? "" : "; ", "demoted: broker ",
                    absl::StrJoin(demoted, ", "));
  }
  return out;
}

Result<std::vector<Stuck>> what_stays(AdminClient& client, int32_t node, const Look& cluster,
                                      const std::string& tried) {
  TRY_ASSIGN(const auto answer, client.describe_topics({}, /*partitions=*/true, tried));
  std::vector<Stuck> out;
  for (const proto::TopicView& topic : answer.topics()) {
    for (const proto::PartitionView& partition : topic.partitions()) {
      if (partition.leader() != node) continue;
      out.push_back({absl::StrCat(topic.name(), ":", partition.index()),
                     reason_of(partition, cluster, node)});
    }
  }
  return out;
}

// Where producers with acks=all would be refused if the node stopped.
Result<std::vector<Stuck>> what_needs_it(AdminClient& client, int32_t node,
                                         const std::string& tried) {
  TRY_ASSIGN(const auto answer, client.describe_topics({}, /*partitions=*/true, tried));
  std::string ignored;
  const auto common =
      client::settings_of(client, nullptr, {client::ConfigTarget::Kind::kCluster, ""}, ignored);
  if (!common && common.error().exit == ExitCode::kUnauthorised) {
    return std::vector<Stuck>();  // confirm_drained() still checks every partition
  }
  if (!common) return common.error();
  metadata::ConfigMap defaults;
  for (const client::Setting& one : common.value()) defaults[one.key] = one.value;
  std::vector<Stuck> out;
  for (const proto::TopicView& topic : answer.topics()) {
    metadata::ConfigMap own;
    for (const proto::ConfigEntry& one : topic.configs()) own[one.key()] = one.value();
    const metadata::TopicSettings settings = metadata::topic_settings(own, defaults);
    for (const proto::PartitionView& partition : topic.partitions()) {
      const auto& in_sync = partition.in_sync();
      if (std::find(in_sync.begin(), in_sync.end(), node) == in_sync.end()) continue;
      const int32_t least = metadata::effective_min_in_sync(
          settings, static_cast<size_t>(partition.replicas_size() - partition.adding_size()));
      if (in_sync.size() > least) continue;
      out.push_back({absl::StrCat(topic.name(), ":", partition.index()),
                     absl::StrCat(in_sync.size() - 1, " of ", partition.replicas_size(),
                                  " replicas in sync without it, min.insync.replicas is ",
                                  settings.min_in_sync_replicas)});
    }
  }
  return out;
}

bool all_stuck(const std::vector<Stuck>& stays) {
  return std::all_of(stays.begin(), stays.end(),
                     [](const Stuck& one) { return !one.reason.empty(); });
}

void print_json(const Output& output, int32_t node, bool draining, int32_t leaders,
                const std::vector<Stuck>& stays) {
  std::vector<Json> rows;
  for (const Stuck& one : stays) {
    rows.push_back(Json{{"partition", one.partition}, {"reason", one.reason}});
  }
  output.print_data(
      Json{{"node", node}, {"draining", draining}, {"leaders", leaders}, {"stays", rows}}, "stays");
}

int end(const Output& output, const NodeOptions& options, int32_t leaders,
        const std::vector<Stuck>& stays, ExitCode exit, Milliseconds waited) {
  if (output.data()) {
    print_json(output, options.node, true, leaders, stays);
  } else if (leaders > 0 && !output.quiet && !stays.empty()) {
    Table table({{"stays on it"}, {"because"}});
    for (const Stuck& one : stays) {
      table.add({one.partition, one.reason.empty() ? "it has not moved yet" : one.reason});
    }
    output.print(table);
  }
  if (exit == ExitCode::kOk) {
    if (!output.data() && !output.quiet) {
      output.out << "node " << options.node << " is drained: ";
      if (leaders > 0) {
        output.out << "it still leads " << counted(leaders, "partition", "partitions") << '\n';
      } else {
        output.out << "it leads nothing\n";
      }
    }
    return 0;
  }
  const std::string left = counted(leaders, "partition", "partitions");
  if (exit == ExitCode::kTimedOut) {
    return output.fail({exit, absl::StrCat("see node ", options.node, " drained"),
                        absl::StrCat("after ", text_of(waited), " it still leads ", left),
                        "leaders are still moving, or replicas are catching up",
                        absl::StrCat("barnabas node drain ", options.node,
                                     " again continues to wait; --timeout gives more time")});
  }
  return output.fail(
      {exit, absl::StrCat("drain node ", options.node, " completely"),
       absl::StrCat("it still leads ", left, " that no other broker can lead"),
       "their other replicas are missing or behind; stopping the node now makes them unavailable",
       absl::StrCat("barnabas status; when the others are in sync: barnabas node drain ",
                    options.node)});
}

int end_needed(const Output& output, const NodeOptions& options, const std::vector<Stuck>& needs) {
  if (output.data()) {
    print_json(output, options.node, true, 0, needs);
  } else if (!output.quiet) {
    Table table({{"needs it"}, {"because"}});
    for (const Stuck& one : needs) table.add({one.partition, one.reason});
    output.print(table);
  }
  return output.fail(
      {ExitCode::kPrecondition, absl::StrCat("make node ", options.node, " safe to stop"),
       absl::StrCat("it leads no partition, but without it ",
                    counted(std::ssize(needs), "partition has", "partitions have"),
                    " too few replicas in sync"),
       "other replicas are missing or behind, or there is none to spare; producers with acks=all "
       "are refused while it is stopped",
       absl::StrCat("barnabas status; when the others are in sync: barnabas node drain ",
                    options.node)});
}

// Why the node should not stop, or empty. The controller also sees the topics and settings that
// ACLs hide from this user.
Result<std::string> objections_to_stop(AdminClient& client, int32_t node,
                                       const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_may_restart()->set_id(node);
  request.mutable_may_restart()->set_role(proto::MayRestartRequest::BROKER);
  TRY_ASSIGN(const auto response, client.call(request, tried));
  const proto::MayRestartAnswer& verdict = response.may_restart();
  return absl::StrJoin(verdict.reasons().empty() ? verdict.warnings() : verdict.reasons(), "; ");
}

int end_objected(const Output& output, int32_t node, int32_t leaders,
                 const std::string& objections) {
  if (output.data()) print_json(output, node, true, leaders, {});
  return output.fail({ExitCode::kPrecondition, absl::StrCat("make node ", node, " safe to stop"),
                      objections, "other replicas are missing or behind, or there is none to spare",
                      absl::StrCat("barnabas node may-restart ", node)});
}

int confirm_drained(AdminClient& client, const Output& output, const NodeOptions& options,
                    const Patience& patience, Milliseconds deadline) {
  const std::string tried = absl::StrCat("make node ", options.node, " safe to stop");
  deadline = std::min(deadline, patience.now() + kLateHeartbeat);
  while (true) {
    ASSIGN_OR_FAIL(output, const auto objections, objections_to_stop(client, options.node, tried));
    if (objections.empty()) return end(output, options, 0, {}, ExitCode::kOk, {});
    if (patience.now() >= deadline) return end_objected(output, options.node, 0, objections);
    patience.wait(kLook);
  }
}

}  // namespace

int node_drain(AdminClient& client, const Output& output, const NodeOptions& options,
               const Patience& patience, Milliseconds timeout) {
  const std::string tried = absl::StrCat("drain node ", options.node);
  ASSIGN_OR_FAIL(output, auto asked,
                 client::drain_broker(client, options.node, /*undo=*/false, tried));
  const Milliseconds start = patience.now();
  Milliseconds moved = start;
  Milliseconds last_change = start;
  Milliseconds word = start + kWord;
  const int32_t first = asked;
  for (int32_t last = first;;) {
    ASSIGN_OR_FAIL(output, auto seen, look(client, options.node, tried));
    const int32_t leaders = std::max(seen.leaders, 0);
    const Milliseconds now = patience.now();
    if (!options.wait) return end(output, options, leaders, {}, ExitCode::kOk, now - start);
    if (leaders != last) moved = last_change = now;
    last = leaders;
    const bool late = now - start >= timeout;
    if (leaders == 0) {
      ASSIGN_OR_FAIL(output, auto needs, what_needs_it(client, options.node, tried));
      if (needs.empty()) {
        return confirm_drained(client, output, options, patience, start + timeout);
      }
      // A demoted broker leaves an ISR once the followers that it had dropped have caught up.
      const Milliseconds still = seen.demoted.contains(options.node) ? kDroppedFollowers : kStill;
      if (late || now - moved >= still) return end_needed(output, options, needs);
    } else if (late || now - moved >= kStill) {
      ASSIGN_OR_FAIL(output, auto stays, what_stays(client, options.node, seen, tried));
      const auto left = static_cast<int32_t>(stays.size());
      if (left > 0 && (late || all_stuck(stays))) {
        return end(output, options, left, stays,
                   all_stuck(stays) ? ExitCode::kPrecondition : ExitCode::kTimedOut, now - start);
      }
      // ACLs may hide the partitions that it leads.
      if (left == 0 && (late || now - last_change >= kLateHeartbeat)) {
        ASSIGN_OR_FAIL(output, const auto objections,
                       objections_to_stop(client, options.node, tried));
        if (!objections.empty()) {
          return end_objected(output, options.node, leaders, objections);
        }
      }
      if (late) return end(output, options, leaders, {}, ExitCode::kTimedOut, now - start);
      moved = now;
    }
    if (now >= word) {
      word = now + kWord;
      output.note(absl::StrCat("node ", options.node, " still leads ", leaders, " of ",
                               std::max(first, leaders), " after ", text_of(now - start)));
    }
    patience.wait(kLook);
  }
}

int node_undrain(AdminClient& client, const Output& output, const NodeOptions& options) {
  const std::string tried = absl::StrCat("undrain node ", options.node);
  ASSIGN_OR_FAIL(output, auto asked,
                 client::drain_broker(client, options.node, /*undo=*/true, tried));
  if (output.data()) {
    print_json(output, options.node, false, asked, {});
  } else if (!output.quiet) {
    output.out << "node " << options.node << " may lead again\n";
  }
  return 0;
}

void define_node_drain(Command& command) {
  auto& options = command.store<NodeOptions>();
  auto& no_wait = command.store<bool>();
  command.default_timeout = std::chrono::minutes(1);
  command.reports_progress = true;
  command.option("node", options.node, "Broker ID").required();
  command.option("--no-wait", no_wait, "Do not wait for the leaders to move");
  command.validate([&](const Input&) -> Result<void> {
    options.wait = !no_wait;
    return {};
  });
  command.run = [&](const Context& context) {
    return node_drain(context.client, context.output, options, context.patience,
                      context.common.timeout);
  };
}

void define_node_undrain(Command& command) {
  auto& options = command.store<NodeOptions>();
  command.option("node", options.node, "Broker ID").required();
  command.run = [&](const Context& context) {
    return node_undrain(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
