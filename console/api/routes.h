// Every call of the API, as POST /api/NAME. A handler blocks until the cluster responds, and
// returns a JSON object.

#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "client/admin_client.h"
#include "client/kafka_admin/wire_cluster.h"
#include "console/api/params.h"
#include "console/api/reachable_brokers.h"

namespace barnabas::console {

using client::error_of;
using kafka::ErrorCode;

class History;
class RegistryLink;

// The clients have the credentials of the user who makes the call.
struct Call {
  Params& params;
  client::AdminClient& controllers;
  client::WireCluster& brokers;
  const client::ConnectionSettings& connection;  // for commands that open their own clients
  client::Milliseconds timeout;
  int64_t now_ms = 0;  // since 1970
  bool read_only = false;
  std::string change = {};  // set by begin_change(), for the log
  // Fails if no controller is active. A view then asks the brokers.
  std::function<client::Result<void>()> check_quorum = [] { return client::Result<void>(); };
  ReachableBrokers reachable{brokers, connection};  // for views
  // Looks for the schema registry at the first use, so that other calls do not pay for it.
  std::function<RegistryLink&()> registry = nullptr;
  History* history = nullptr;

  // Every handler calls this before it changes the cluster. A problem in read-only mode.
  client::Result<void> begin_change(const std::string& what) {
    if (read_only) {
      return client::Problem{client::ExitCode::kUnauthorised, what, "this console is read-only",
                             "it was started with --read-only", "use the barnabas command"};
    }
    change = what;
    return {};
  }
};

using Handler = client::Result<std::string>(Call& call);

Handler run_command;
Handler describe_brokers;
Handler sample_throughput;
Handler read_history;
Handler sample_history;  // has no route: the server calls it for each user
Handler list_events;
Handler list_topics;
Handler list_deleted_topics;
Handler describe_topic;
Handler list_partitions;
Handler read_messages;
Handler produce_message;
Handler list_subjects;
Handler describe_subject;
Handler compare_schemas;
Handler check_schema;
Handler register_schema;
Handler describe_topic_schemas;
Handler describe_record_schema;
Handler list_groups;
Handler describe_group;
Handler list_share_groups;
Handler describe_share_group;
Handler list_transactions;
Handler list_clients;
Handler describe_client;
Handler list_moves;
Handler list_mirrors;
Handler describe_mirror;
Handler list_users;
Handler list_acls;
Handler list_quotas;

struct Route {
  std::string_view name;
  Handler* handler;
};

inline constexpr Route kRoutes[] = {
    {"command", run_command},
    {"brokers", describe_brokers},
    {"throughput", sample_throughput},
    {"history", read_history},
    {"events", list_events},
    {"topics", list_topics},
    {"deleted-topics", list_deleted_topics},
    {"topic", describe_topic},
    {"partitions", list_partitions},
    {"messages", read_messages},
    {"produce", produce_message},
    {"subjects", list_subjects},
    {"subject", describe_subject},
    {"schema-diff", compare_schemas},
    {"schema-check", check_schema},
    {"schema-register", register_schema},
    {"topic-schemas", describe_topic_schemas},
    {"record-schema", describe_record_schema},
    {"groups", list_groups},
    {"group", describe_group},
    {"share-groups", list_share_groups},
    {"share-group", describe_share_group},
    {"transactions", list_transactions},
    {"clients", list_clients},
    {"client", describe_client},
    {"moves", list_moves},
    {"mirrors", list_mirrors},
    {"mirror", describe_mirror},
    {"users", list_users},
    {"acls", list_acls},
    {"quotas", list_quotas},
};

}  // namespace barnabas::console
