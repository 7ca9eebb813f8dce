// A node's problems that would otherwise appear only in its log: a setting that is not in force, a
// part that does not work, a weakened guarantee. A condition reaches `status`, `doctor`, the metric
// barnabas_condition and its alerts. To add one, add a row below and raise it.

#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/mutex.h"

namespace barnabas {

class Executor;
class Exposition;

enum class Condition : uint8_t {
  kSettingNotEnforced,
  kSettingIgnored,
  kTopicDefaultsNotInForce,
  kLevelNotRecorded,
  kPlaintextListener,
  kOpenListener,
  kReplicationImpossible,
  kCertificateExpired,
  kCertificatesNotReloaded,
  kJwksUnavailable,
  kAuditLogFailing,
  kCoordinatorNotLoading,
  kBadRecordsSkipped,
  kFewOpenFiles,
  kVotersDiffer,
  kNodeLoginFailing,
  kNodeWithoutLogin,
  kTopicDefaultOverridden,
  kInternalTopicMissing,
  kUpkeepFailing,
  kTrashDropped,
  kUndeletedEmpty,
  kCredentialsReadable,
  kTemporaryDirectory,
  kReplicasShareMachine,
  kVotersShareMachine,
  kSingleMachine,
  kClientMemoryHigh,
  kClientsRefused,
  kConnectionsFull,
  kLimitReached,
  kTieredStoreFailing,
  kTieredStoreMismatch,
  kTieredObjectDamaged,
  kLogDirectoryOffline,
  kReplicasWithoutDirectory,
  kLogDirectoryMoveFailed,
  kOnlyReplicaOffline,
  kReplicaOffline,
  kReplicaRetry,
  kOldCopyKept,
  kSchemasUnavailable,
  kSchemasReadOnly,
  kSchemasAtRisk,
  kSchemasLost,
  kSchemasNotEnforced,
  kMirrorFailing,
  kMirrorStopped,
  kMirrorUnverified,
  kMirrorLateWrite,
  kMirrorAclsDiffer,
  kSchemaIdsCollide,
  kRuntimeSettingFailed,
  kKerberosFailing,
  kTokenKeyDiffers,
  kMetadataRolledBack,
  kClockWrong,
  kClockUnconfirmed,
  kControllerCutOff,
  kControllerTookOver,
  kInvariantBroken,
};

enum class Severity : uint8_t {
  kNotice,    // no alert
  kWarning,   // an alert
  kDegraded,  // an alert, and `status` is degraded
};

struct ConditionType {
  const char* name;  // stable: programs match it
  Severity severity;
  const char* meaning;
  const char* fix;
};

// In the order of Condition.
inline constexpr ConditionType kConditionTypes[] = {
    {"setting_not_enforced", Severity::kWarning,
     "a setting asks for a rule or a limit that the node does not enforce",
     "correct or remove the line, and restart the node"},
    {"setting_ignored", Severity::kNotice,
     "a line of the settings has no effect, or not the stated one",
     "barnabas config check FILE lists these lines; correct them, and restart the node"},
    {"topic_defaults_not_in_force", Severity::kDegraded,
     "topics do not get the defaults in this broker's file, such as min.insync.replicas",
     "correct what the controller names; the broker keeps trying"},
    {"level_not_recorded", Severity::kWarning,
     "the broker does not use the finalized metadata.version until it can record it",
     "make the data directory writable, or free some space"},
    {"plaintext_listener", Severity::kWarning,
     "the nodes use TLS, but this one still accepts plaintext from any client",
     "finish the last step of \"Secure a running cluster\" in docs/guide/security.md"},
    {"open_listener", Severity::kNotice, "only the network protects that port",
     "if others can reach it, follow \"Secure a running cluster\" in docs/guide/security.md"},
    {"replication_impossible", Severity::kDegraded,
     "other brokers cannot authenticate on the inter-broker listener",
     "give the brokers certificates from barnabas tls init, or a login: see \"Brokers\" in "
     "docs/guide/authentication.md"},
    {"certificate_expired", Severity::kDegraded, "new connections to that listener fail",
     "barnabas tls init DIR --renew, then copy the key store to the node"},
    {"certificates_not_reloaded", Severity::kWarning,
     "the node keeps its old key store, trust store and revocation lists",
     "correct the file; no restart is needed"},
    {"jwks_unavailable", Severity::kWarning,
     "tokens signed with a new key are refused, and a withdrawn key may still work",
     "check sasl.oauthbearer.jwks.endpoint.url and what it returns"},
    {"audit_log_failing", Severity::kWarning, "audit events are lost",
     "make audit.log.file writable, or free some space"},
    {"coordinator_not_loading", Severity::kDegraded,
     "the groups or transactions of a partition of an internal topic are not served",
     "if the replica is damaged, move the leadership; if a client wrote the record, set "
     "coordinator.skip.bad.records=true on the brokers"},
    {"bad_records_skipped", Severity::kNotice,
     "a coordinator serves without records that it cannot read",
     "keep coordinator.skip.bad.records=true, and set security.strict=true so that no more come"},
    {"few_open_files", Severity::kNotice,
     "the limit of open files leaves little room for connections and segments",
     "raise the hard limit to 100000 or more (LimitNOFILE, ulimit -Hn), and restart the node"},
    {"voters_differ", Severity::kWarning,
     "controllers that were first started alone are separate clusters, whatever their files say",
     "to join them, give the others an empty directory and run barnabas quorum add"},
    {"node_login_failing", Severity::kDegraded, "this node cannot connect to that controller",
     "give all nodes the same user and password: see \"Controllers\" in "
     "docs/guide/authentication.md"},
    {"node_without_login", Severity::kWarning, "this broker uses a controller that takes no logins",
     "restart the controllers with the same login settings as this broker"},
    {"topic_default_overridden", Severity::kNotice,
     "a topic default in this node's file is not the value in force",
     "remove the line, or what overrides it"},
    {"internal_topic_missing", Severity::kDegraded,
     "clients wait for a coordinator that cannot exist without that topic",
     "correct what the controller names; the next client's request tries again"},
    {"upkeep_failing", Severity::kWarning,
     "retention may delete nothing, and a restart or a quorum recovery finds old files",
     "make the data directory writable, or free some space"},
    {"trash_dropped", Severity::kNotice,
     "the disk runs low, so this broker keeps no deleted topics for an undelete",
     "free some space; barnabas topic list --deleted shows what can still be undeleted"},
    {"undeleted_empty", Severity::kDegraded,
     "this partition's only copy was lost in the trash, so it is back without its local records",
     "look for a *-stray folder of it, which barnabas log dump reads; then delete the topic, or "
     "restart the broker to accept the loss"},
    {"credentials_readable", Severity::kWarning,
     "other local users may read the SCRAM keys in the controller's directory",
     "chmod o= on that path, and restart the controller"},
    {"temporary_directory", Severity::kWarning,
     "a reboot or the system's clean-up can delete the data",
     "stop the node, move the directory to a permanent place, and set log.dirs"},
    {"replicas_share_machine", Severity::kWarning,
     "one machine's failure takes several replicas of a partition",
     "give each broker its own machine. See \"Nodes share a machine\" in docs/guide/runbooks.md"},
    {"voters_share_machine", Severity::kWarning, "one machine's failure stops the quorum",
     "give each controller its own machine. See \"Nodes share a machine\" in "
     "docs/guide/runbooks.md"},
    {"single_machine", Severity::kNotice, "replication does not protect against its failure",
     "use several machines in production"},
    {"client_memory_high", Severity::kNotice,
     "clients hold over half of their memory limit, and the heaviest are slowed or will be refused",
     "look at that user's clients: see \"Memory for clients\" in docs/guide/sizing.md"},
    {"clients_refused", Severity::kWarning,
     "the node closes that user's connections, or refuses its new groups and offsets",
     "look at that user's clients, or raise client.memory.per.user.max.bytes and "
     "client.memory.max.bytes"},
    {"connections_full", Severity::kDegraded, "this broker refuses every new client",
     "look for an application that leaks connections: barnabas client list counts them. See "
     "\"Clients are throttled or refused\" in docs/guide/runbooks.md"},
    {"limit_reached", Severity::kWarning,
     "the node has refused clients in the last minute, because a limit that they share is used up",
     "look for an application that leaks clients or ids, or do what the message says. See "
     "\"Clients are throttled or refused\" in docs/guide/runbooks.md"},
    {"tiered_store_failing", Severity::kDegraded,
     "tiered topics grow on the local disk, and reads of tiered records and new replicas wait",
     "fix the reported error; the broker keeps trying. To empty a full store, lower a retention, "
     "or run barnabas topic purge or topic delete --purge. See docs/guide/tiered-storage.md"},
    {"tiered_store_mismatch", Severity::kDegraded,
     "this broker does not have the cluster's object store, so its partitions are not uploaded",
     "give every broker the same remote.storage.url, and mount a directory on all of them. If the "
     "store was emptied, put its objects back or run barnabas tier claim"},
    {"tiered_object_damaged", Severity::kDegraded,
     "consumers cannot read the records of a missing, damaged or unreadable object, unless the "
     "brokers still have them",
     "brokers upload their copies again. barnabas tier verify lists the other objects; put them "
     "back, or delete the records up to their end"},
    {"log_directory_offline", Severity::kDegraded,
     "the directory's replicas are out of service until they are rebuilt in the other directories",
     "mount or replace the disk, or remove it from log.dirs, and restart the broker. See "
     "docs/guide/disks.md"},
    {"replicas_without_directory", Severity::kDegraded,
     "these replicas wait for their old disk, or for a leader to copy from and a directory with "
     "room",
     "bring the disk back, free space, uncordon or add a directory, or move the replicas to other "
     "brokers. See docs/guide/disks.md"},
    {"log_directory_move_failed", Severity::kWarning, "the replica stays in its old log directory",
     "fix the reported error, and request the move again"},
    {"only_replica_offline", Severity::kDegraded,
     "the partition has no other replica, so clients cannot use it",
     "fix the reported error; the broker keeps trying, unless replica_retry asks for a restart. "
     "See docs/guide/damage.md"},
    {"replica_offline", Severity::kWarning, "this replica cannot lead or follow",
     "fix the reported error; the broker keeps trying, unless replica_retry asks for a restart. A "
     "damaged replica is copied again once another one leads. See docs/guide/damage.md"},
    {"replica_retry", Severity::kNotice, "this is the broker's next step for an offline replica",
     "fix the error that is reported for the replica. See docs/guide/damage.md"},
    {"old_copy_kept", Severity::kWarning,
     "a damaged or outdated copy stays on the disk until its replacement is in sync",
     "let the replica catch up; it needs a leader and free space. See \"A broker has kept "
     "records\" "
     "in docs/guide/runbooks.md"},
    {"schemas_unavailable", Severity::kDegraded,
     "this broker serves only the schemas that it knows, and records with other ids must wait",
     "bring back the leader of _schemas, or fix the reported error"},
    {"schemas_read_only", Severity::kWarning, "the schema registry refuses changes",
     "correct what the message names. See docs/guide/schemas.md"},
    {"schemas_at_risk", Severity::kWarning,
     "a failure can lose schemas, and their ids would then be given to others",
     "correct the setting of _schemas, or add replicas with barnabas partition move"},
    {"schemas_lost", Severity::kDegraded,
     "records may carry ids that are unknown, or that other schemas will get",
     "barnabas schema import restores an export; then restart this broker. See "
     "docs/guide/schemas.md"},
    {"schemas_not_enforced", Severity::kWarning,
     "strict validation passes records without checking that part of their schema",
     "register a version without it, move the producers to that, and delete the old version. See "
     "docs/guide/schemas.md"},
    {"mirror_failing", Severity::kWarning,
     "the copy falls behind its source, or lacks a part of it",
     "fix the reported error; the broker keeps trying. barnabas mirror status shows more"},
    {"mirror_stopped", Severity::kDegraded,
     "a mirrored partition gets no more records, because the source no longer continues it",
     "barnabas mirror status names the cause; see \"Stopped partitions\" in docs/guide/mirror.md"},
    {"mirror_unverified", Severity::kNotice,
     "the mirror can miss that the source has truncated or recreated a topic",
     "upgrade the source, or make sure that neither happens until the mirror is promoted"},
    {"mirror_late_write", Severity::kWarning,
     "the source has records or schemas that were not copied before the promotion",
     "move the client that writes there, and save what it wrote. See \"The source took writes "
     "after a promotion\" in docs/guide/runbooks.md"},
    {"mirror_acls_differ", Severity::kWarning,
     "access that may have been revoked on the other cluster is still allowed here",
     "remove the ACL with barnabas acl remove, or add it on the other cluster"},
    {"schema_ids_collide", Severity::kDegraded,
     "a mirror's source and this registry have different schemas under one id, so the source's "
     "records with that id decode wrongly here",
     "stop the producers that use the id in the source. See \"The source took writes after a "
     "promotion\" in docs/guide/runbooks.md"},
    {"runtime_setting_failed", Severity::kDegraded,
     "the broker does not use a value that was set at runtime",
     "fix the reported error, or remove the value with barnabas config set --unset; the "
     "broker keeps trying"},
    {"kerberos_failing", Severity::kDegraded, "clients cannot log in with Kerberos",
     "restore the keytab; no restart is needed. See docs/guide/kerberos.md"},
    {"token_key_differs", Severity::kWarning, "this broker refuses those delegation tokens",
     "give every broker the same delegation.token.secret.key, or let the old tokens expire"},
    {"metadata_rolled_back", Severity::kDegraded,
     "the controllers have lost committed metadata, so no broker follows them and no leader can "
     "fail over",
     "bring back the controllers' newest data, or run barnabas quorum recover. See \"The metadata "
     "was rolled back\" in docs/guide/recovery.md"},
    {"clock_wrong", Severity::kDegraded,
     "this node expires nothing by time, and leads only where no other node can",
     "set the machine's clock, and keep it synchronized; no restart is needed"},
    {"clock_unconfirmed", Severity::kDegraded,
     "no majority of the clocks agrees, so a broker whose clock was set or that has restarted "
     "expires nothing by time, and may refuse writes for their timestamps",
     "synchronize the clocks of all nodes, and make sure that the quorum and most brokers run"},
    {"controller_cut_off", Severity::kDegraded,
     "these brokers run, but the active controller fences them because it cannot reach them",
     "repair the network between them and this controller, or run barnabas quorum transfer. See "
     "\"A controller cannot reach brokers\" in docs/guide/runbooks.md"},
    {"controller_took_over", Severity::kWarning,
     "the previous active controller could not reach some brokers, and may still be cut off",
     "check the network between that controller and those brokers. See \"A controller cannot reach "
     "brokers\" in docs/guide/runbooks.md"},
    {"invariant_broken", Severity::kDegraded,
     "this node has found a bug in itself, and has fenced a replica, failed a log directory or "
     "refused a metadata change",
     "keep the node's log for a bug report, and restart the node. See \"An invariant is broken\" "
     "in "
     "docs/guide/runbooks.md"},
};

inline const ConditionType& type_of(Condition condition) {
  return kConditionTypes[static_cast<size_t>(condition)];
}
// nullptr for one of a newer release.
const ConditionType* find_condition_type(std::string_view name);

// The conditions of one node. Thread-safe.
class Conditions : public std::enable_shared_from_this<Conditions> {
 public:
  // Named limit: of the text for one condition, which every heartbeat repeats.
  static constexpr size_t kMaxDetailBytes = 400;

  // Raises the condition for `subject`, such as a partition. An empty `detail` clears it.
  void set(Condition condition, const std::string& subject, std::string detail);

  // Likewise, for a failed attempt that may never be repeated: it clears itself after kShownFor.
  // On `loop`, and a shared_ptr must own this object. Returns whether it was clear before.
  static constexpr std::chrono::seconds kShownFor{15};
  bool set_for_a_while(Condition condition, const std::string& subject, std::string detail,
                       Executor& loop);

  // `source` is called at each read of the conditions, on any thread. Its captures must outlive the
  // last read.
  using Raise = absl::FunctionRef<void(Condition, std::string detail)>;
  void watch(std::function<void(Raise)> source);

  // The warnings about a node's settings, as ConfigReader words them.
  void set_setting_warnings(const std::vector<std::string>& warnings);
  // Of the remarks on a node's settings, those about ports that allow.insecure.listener opened.
  void set_open_listeners(const std::vector<std::string>& remarks);

  // For each condition that holds, its first detail and the number of others. It is safe to print.
  std::map<Condition, std::string> list() const;
  void collect(Exposition& into) const;

  // Adds list() to a repeated field of proto::NodeCondition.
  template <class Messages>
  void add_to(Messages& messages) const {
    for (const auto& [condition, detail] : list()) {
      auto& message = *messages.Add();
      message.set_name(type_of(condition).name);
      message.set_detail(detail);
    }
  }

 private:
  mutable Mutex mutex_;
  struct Raised {
    std::string detail;
    uint64_t serial;
  };
  std::map<std::pair<Condition, std::string>, Raised> raised_ GUARDED_BY(mutex_);
  uint64_t serial_ GUARDED_BY(mutex_) = 0;
  std::vector<std::function<void(Raise)>> sources_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
