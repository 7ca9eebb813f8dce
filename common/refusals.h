// Counts the clients that this process refuses because a shared limit is used up. Such a client has
// done nothing wrong and often retries silently, so the operator must learn of it:
// common/limits/refusal_report.h shows the counts in `status`, `doctor` and the metrics.
//
// To cover a limit, add a row below and call note_refusal() where it refuses. A limit on one
// request needs no row, because its client gets an error that says what to change. Nothing that a
// node does depends on these counts.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/clock.h"

namespace barnabas {

enum class SharedLimit : uint8_t {
  kConnections,
  kOpenFiles,
  kConnectionsPerIp,
  kConnectionRate,
  kPendingLogins,
  kPasswordChecks,
  kRequestMemory,
  kHttpConnections,
  kPartitionProducers,
  kUserProducers,
  kProducerIdWaiters,
  kAutoCreations,
  kGroupSize,
  kShareGroups,
  kShareSessions,
  kSharePartitions,
  kShareState,
  kTransactionalIds,
  kOpenTransactions,
  kTransactionRequests,
  kForwardedRequests,
  kEventReaders,
  kDelegationTokens,
  kRegistrySize,
  kRegistryRequests,
};

struct SharedLimitType {
  const char* name;  // stable: the label of the metric
  const char* fix;
  bool blocks_all_clients = false;
};

// In the order of SharedLimit.
inline constexpr SharedLimitType kSharedLimitTypes[] = {
    {"connections", "raise max.connections or the limit of open files", true},
    {"open_files", "raise the limit of open files", true},
    {"connections_per_ip", "raise max.connections.per.ip or its override"},
    {"connection_rate", "raise the quota connection_creation_rate"},
    {"pending_logins",
     "stop the clients that stall before their login, or raise a broker's "
     "max.unauthenticated.connections"},
    {"password_checks", "let clients keep their connections, or log in with SCRAM"},
    {"request_memory", "raise queued.max.request.bytes"},
    {"http_connections", "let HTTP clients share their connections and read their responses"},
    {"partition_producers", "let applications keep their producers"},
    {"user_producers", "let that user's applications keep their producers"},
    {"producer_id_waiters", "bring back the quorum"},
    {"auto_creations", "create topics before their clients start"},
    {"group_size", "use fewer members, or raise the max.size setting of that kind of group"},
    {"share_groups", "delete unused share groups"},
    {"share_sessions", "raise group.share.max.share.sessions"},
    {"share_partitions", "raise share.fetch.max.share.partitions"},
    {"share_state", "delete unused share groups"},
    {"transactional_ids", "raise transaction.state.max.ids.per.partition"},
    {"open_transactions", "end the transactions that barnabas txn list shows"},
    {"transaction_requests", "bring back the leaders of the transactions' partitions"},
    {"forwarded_requests", "bring back the quorum, or send fewer admin requests"},
    {"event_readers", "close unused watches of events"},
    {"delegation_tokens", "expire unused delegation tokens"},
    {"registry_size", "delete unused subjects and versions permanently"},
    {"registry_requests", "send fewer requests to the schema registry"},
};

struct RefusalCount {
  uint64_t count = 0;
  Instant last{};       // by system_clock()
  std::string subject;  // of the last refusal
};

// Thread-safe. `subject` is the refused address, user, group or partition, if it is known.
void note_refusal(SharedLimit limit, std::string_view subject = {});
RefusalCount refusals_at(SharedLimit limit);

}  // namespace barnabas
