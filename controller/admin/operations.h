// The table of admin operations and their handlers. Admin takes care of leadership, retries and
// commits. Operations on the quorum itself are in quorum_changes.h.

#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "common/random.h"
#include "controller/brokers/brokers.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "raft/node/node.h"

namespace barnabas::controller {

struct AdminState;

struct ChangeContext {
  const metadata::Image& image;  // includes decisions that are not committed yet
  Random& random;
  const Limits& limits;
  LogIndex next;  // the log index that this decision will get
  const raft::Node& quorum;
  const AdminState& state;
  const Brokers& brokers;

  // Moves the response into `field`, sets its `index`, and returns the records to commit.
  template <class Answer>
  proto::Decision finish(Decided<Answer> decided, Answer* field) const {
    *field = std::move(decided.answer);
    field->set_index((decided.decision.records().empty() ? image.index() : next).value());
    return std::move(decided.decision);
  }
  // The same, but a refusal replaces all of `answer` with the error.
  template <class Answer>
  proto::Decision finish(DecidedOrRefused<Answer> decided, Answer* field,
                         proto::AdminAnswer& answer) const {
    if (!decided.failure.failed()) return finish<Answer>(std::move(decided), field);
    answer.Clear();
    set_error(answer.mutable_error(), decided.failure);
    return {};
  }
};

struct QueryContext {
  const metadata::Image& image;  // committed state
  const Brokers& brokers;
  ControllerId self;
  const raft::Node& quorum;
  AdminState& state;
  // The topics that a listing may show to the caller; empty: all.
  std::function<bool(std::string_view)> visible_topics = {};
};

// Fills the response and returns the records to commit. It must change no state itself. The
// response is sent after the commit, and a retry gets the same response.
using ChangeHandler = proto::Decision(const ChangeContext&, const proto::AdminRequest&,
                                      proto::AdminAnswer&);
// Fills the response. Runs after a read-index round.
using QueryHandler = void(const QueryContext&, const proto::AdminRequest&, proto::AdminAnswer&);

// Exactly one handler is set.
struct Operation {
  proto::AdminRequest::KindCase kind;
  ChangeHandler* change = nullptr;
  QueryHandler* query = nullptr;
};

ChangeHandler handle_create_topics;
ChangeHandler handle_delete_topics;
QueryHandler handle_list_deleted_topics;
ChangeHandler handle_undelete_topic;
ChangeHandler handle_purge_topics;
ChangeHandler handle_alter_configs;
ChangeHandler handle_create_partitions;
ChangeHandler handle_elect_leaders;
ChangeHandler handle_unregister_broker;
ChangeHandler handle_drain_broker;
ChangeHandler handle_alter_reassignments;
ChangeHandler handle_decommission_brokers;
QueryHandler handle_list_reassignments;
QueryHandler handle_plan_balance;
ChangeHandler handle_finalize_upgrade;
ChangeHandler handle_create_acls;
ChangeHandler handle_delete_acls;
QueryHandler handle_describe_acls;
ChangeHandler handle_resume_cluster;
ChangeHandler handle_restore_topics;
QueryHandler handle_may_restart;
QueryHandler handle_list_events;
QueryHandler handle_backup_metadata;
QueryHandler handle_describe_upgrade;
QueryHandler handle_describe_topics;
QueryHandler handle_describe_cluster;
QueryHandler handle_describe_configs;
ChangeHandler handle_alter_users;
ChangeHandler handle_alter_token;
QueryHandler handle_describe_users;
ChangeHandler handle_alter_quotas;
QueryHandler handle_describe_quotas;
ChangeHandler handle_create_mirror;
ChangeHandler handle_alter_mirror;
ChangeHandler handle_promote_mirror;
ChangeHandler handle_failover_mirror;
ChangeHandler handle_delete_mirror;
QueryHandler handle_describe_mirrors;

inline constexpr Operation kOperations[] = {
    {.kind = proto::AdminRequest::kCreateTopics, .change = handle_create_topics},
    {.kind = proto::AdminRequest::kDeleteTopics, .change = handle_delete_topics},
    {.kind = proto::AdminRequest::kListDeletedTopics, .query = handle_list_deleted_topics},
    {.kind = proto::AdminRequest::kUndeleteTopic, .change = handle_undelete_topic},
    {.kind = proto::AdminRequest::kPurgeTopics, .change = handle_purge_topics},
    {.kind = proto::AdminRequest::kAlterConfigs, .change = handle_alter_configs},
    {.kind = proto::AdminRequest::kCreatePartitions, .change = handle_create_partitions},
    {.kind = proto::AdminRequest::kElectLeaders, .change = handle_elect_leaders},
    {.kind = proto::AdminRequest::kUnregisterBroker, .change = handle_unregister_broker},
    {.kind = proto::AdminRequest::kDrainBroker, .change = handle_drain_broker},
    {.kind = proto::AdminRequest::kAlterReassignments, .change = handle_alter_reassignments},
    {.kind = proto::AdminRequest::kDecommissionBrokers, .change = handle_decommission_brokers},
    {.kind = proto::AdminRequest::kListReassignments, .query = handle_list_reassignments},
    {.kind = proto::AdminRequest::kPlanBalance, .query = handle_plan_balance},
    {.kind = proto::AdminRequest::kFinalizeUpgrade, .change = handle_finalize_upgrade},
    {.kind = proto::AdminRequest::kCreateAcls, .change = handle_create_acls},
    {.kind = proto::AdminRequest::kDeleteAcls, .change = handle_delete_acls},
    {.kind = proto::AdminRequest::kDescribeAcls, .query = handle_describe_acls},
    {.kind = proto::AdminRequest::kResumeCluster, .change = handle_resume_cluster},
    {.kind = proto::AdminRequest::kRestoreTopics, .change = handle_restore_topics},
    {.kind = proto::AdminRequest::kMayRestart, .query = handle_may_restart},
    {.kind = proto::AdminRequest::kListEvents, .query = handle_list_events},
    {.kind = proto::AdminRequest::kBackupMetadata, .query = handle_backup_metadata},
    {.kind = proto::AdminRequest::kAlterUsers, .change = handle_alter_users},
    {.kind = proto::AdminRequest::kAlterToken, .change = handle_alter_token},
    {.kind = proto::AdminRequest::kAlterQuotas, .change = handle_alter_quotas},
    {.kind = proto::AdminRequest::kDescribeQuotas, .query = handle_describe_quotas},
    {.kind = proto::AdminRequest::kDescribeUsers, .query = handle_describe_users},
    {.kind = proto::AdminRequest::kDescribeUpgrade, .query = handle_describe_upgrade},
    {.kind = proto::AdminRequest::kDescribeTopics, .query = handle_describe_topics},
    {.kind = proto::AdminRequest::kDescribeCluster, .query = handle_describe_cluster},
    {.kind = proto::AdminRequest::kDescribeConfigs, .query = handle_describe_configs},
    {.kind = proto::AdminRequest::kCreateMirror, .change = handle_create_mirror},
    {.kind = proto::AdminRequest::kAlterMirror, .change = handle_alter_mirror},
    {.kind = proto::AdminRequest::kPromoteMirror, .change = handle_promote_mirror},
    {.kind = proto::AdminRequest::kFailoverMirror, .change = handle_failover_mirror},
    {.kind = proto::AdminRequest::kDeleteMirror, .change = handle_delete_mirror},
    {.kind = proto::AdminRequest::kDescribeMirrors, .query = handle_describe_mirrors},
};

// nullptr if the request is not in the table.
const Operation* find_operation(const proto::AdminRequest& request);

}  // namespace barnabas::controller
