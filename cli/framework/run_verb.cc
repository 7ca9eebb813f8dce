#include "cli/framework/run_verb.h"

#include <absl/strings/str_cat.h>
#include <absl/time/clock.h>

#include <algorithm>

#include "cli/framework/confirm.h"
#include "cli/framework/watch.h"
#include "cli/output/still_trying.h"
#include "client/admin_grpc.h"
#include "client/find_brokers.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/text/words.h"
#include "common/escape.h"

namespace barnabas::cli {

namespace {

constexpr Milliseconds kFailover{4000};
constexpr Milliseconds kGlance{1000};  // for what is nice to have beside an error

client::Timeouts broker_timeouts(const CommandLine& line) {
  const auto limit = line.command->broker_timeout;
  if (limit.has_value()) return {.timeout = std::min(line.common.timeout, *limit)};
  return {.timeout = line.common.timeout,
          .failover = kFailover,
          .per_request = line.command->timeout_per_request};
}

// librdkafka's properties mean something to produce and consume only.
Result<void> check_properties(const CommandLine& line) {
  if (line.command->takes_properties) return {};
  for (const auto& [key, value] : line.common.properties) {
    if (key == "client.id") continue;
    return Problem{ExitCode::kUsage, absl::StrCat("set ", key, "=", value),
                   "this subcommand does not produce or consume records",
                   "only produce, consume and bench take librdkafka's properties; all others take "
                   "client.id, TLS and SASL",
                   "repeat the command without -X"};
  }
  return {};
}

std::string name_cluster(const CommonOptions& common, AdminClient& client) {
  static_cast<void>(client::identify_cluster(*common.connection.cluster, client, kGlance));
  const std::string id = common.connection.cluster->id();
  const client::ConnectionSettings& at = common.connection;
  const std::string address = at.bootstrap.empty() ? at.controllers.front() : at.bootstrap;
  return escape_text(absl::StrCat("cluster ", id.empty() ? "at " + address : id,
                                  common.origin.empty() ? "" : ", ", common.origin));
}

int run_once(const CommandLine& line, AdminClient& client, const Patience& patience, Output output,
             int64_t now_ms) {
  output.nearest_topic = [&client](const std::string& name) { return nearest_topic(client, name); };
  output.name_cluster = [&] {
    const std::string target = line.command->target ? line.command->target(line.common) : "";
    return target.empty() ? name_cluster(line.common, client) : escape_text(target);
  };
  TRY_OR_FAIL(output, check_properties(line));
  CommonOptions common = line.common;
  client::ConnectionSettings& connection = common.connection;
  if (connection.controllers_name_the_cluster) {
    // These commands have taken the brokers' addresses already. The others can ask the controllers.
    const bool has_brokers = line.command->takes_properties;
    const bool is_needed = !connection.brokers_need_no_controller;
    Milliseconds limit = has_brokers ? common.timeout : kGlance;
    if (!is_needed) limit = std::min(common.timeout, kFailover);
    const auto result = client::identify_cluster(*connection.cluster, client, limit,
                                                 !common.brokers_of_registry.empty());
    if (!result && is_needed) {
      if (has_brokers) return output.fail(result.error());
      connection.bootstrap.clear();
    }
  }
  const auto connect = [&] {
    return client::WireCluster(connection, broker_timeouts(line),
                               [&client] { return find_brokers(client); });
  };
  if (line.command->loss) {
    // The command's own client comes later: the time for a reply is not part of --timeout.
    client::WireCluster brokers = connect();
    const Context context{client, brokers, output, common, patience, now_ms};
    TRY_OR_FAIL(output, confirm_loss(output, line.command->loss(context)));
  }
  std::optional<StillTrying> still_trying;
  if (!line.command->reports_progress && !line.common.watch && !output.quiet)
    still_trying.emplace();
  client::WireCluster brokers = connect();
  return line.command->run({client, brokers, output, common, patience, now_ms});
}

}  // namespace

std::string nearest_topic(AdminClient& client, const std::string& name) {
  proto::AdminRequest request;
  request.mutable_describe_topics()->set_partitions(false);
  const auto answer = client.call(std::move(request), "list topics", kGlance);
  if (!answer) return "";
  std::vector<std::string> names;
  for (const proto::TopicView& topic : answer.value().describe_topics().topics()) {
    if (topic.name() == name) return "";  // it is there: a partition is not
    names.push_back(topic.name());
  }
  return client::nearest(name, names);
}

int64_t wall_ms() { return absl::ToUnixMillis(absl::Now()); }

int run_verb(const CommandLine& line, int64_t now_ms) {
  const Output output = terminal_output(line.common.format, line.common.quiet, line.common.headers);
  if (line.command->run_local) return line.command->run_local(output);
  const Patience patience = client::real_patience();
  AdminClient client = connect_controllers(line.common.connection, line.common.timeout);
  if (!line.common.watch) return run_once(line, client, patience, output, now_ms);
  return watch(output, patience, [&](const Output& picture) {
    return run_once(line, client, patience, picture, wall_ms());
  });
}

}  // namespace barnabas::cli
