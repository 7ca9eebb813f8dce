// One member of the controller quorum, as the controller sees it: the Raft core together with its
// log, its vote file and its links to the other voters.
//
//   unformed --formation (S5)--> follower <--> pre-candidate <--> candidate --> leader
//                                   ^----------------------------------------------/
//
// Single-threaded: every call and every callback is on the executor given to start(). Entries are
// opaque bytes here: one entry is one decision (S1).
//
// The state machine may propose from every callback except apply(), snapshot() and restore(). When
// propose() returns, either last_index() has advanced or nothing was appended.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/metrics/histogram.h"
#include "common/random.h"
#include "common/transport.h"
#include "common/uuid.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

struct Voter {
  ControllerId id;
  Uuid directory;  // voter = (id, directory): a wiped disk is another voter
  Endpoint endpoint;
};

struct Options {
  ControllerId self;
  // From `controller.quorum.voters`: where to look for peers. The voters themselves are decided at
  // formation (S5) and afterwards by the log.
  std::vector<Voter> peers;  // self included; directories unknown (none) here
  std::string directory;     // the node's data directory (vote file, log/, snapshots/)
  Uuid directory_id;
  // The cluster id recorded in the directory; empty: none yet. If it is set and there is no vote
  // file, the node has lost its votes.
  std::string cluster_id;
  // The id of the cluster that a blank node founds or joins; empty: any.
  std::string required_cluster_id = {};
  // Records the cluster id in the directory. Called on the loop at each start, before this node
  // votes or acknowledges anything. May block on the disk.
  std::function<absl::Status(const std::string& cluster_id)> joined = {};
  Duration heartbeat{std::chrono::milliseconds(200)};
  Duration election_timeout_min{std::chrono::milliseconds(800)};
  Duration election_timeout_max{std::chrono::milliseconds(1400)};
  // Size limits. See propose() for the errors.
  size_t max_uncommitted_bytes = size_t{64} << 20;
  size_t max_entry_bytes = size_t{8} << 20;
  size_t max_append_bytes = size_t{1} << 20;  // per message; below the transport's limit
  size_t max_inflight_messages = 1024;        // per follower, before a turn's appends are merged
  size_t snapshot_chunk_bytes = size_t{1} << 20;
  uint64_t snapshot_after_bytes = uint64_t{20} << 20;  // log growth since the last snapshot
  // The feature levels that this node's state machine supports. Raft only passes them on.
  int32_t min_level = 1;
  int32_t max_level = 1;
};

// The replicated state machine. apply() must not fail: commands are validated before the append.
class StateMachine {
 public:
  // Committed entries in order, each once per incarnation, only up to min(commit, own durable
  // end) (S4). An entry of the Raft layer itself has an empty payload.
  virtual void apply(LogIndex index, Term term, std::string_view payload) = 0;
  // Follows each batch of apply() calls: write one store batch, send responses and pushes.
  virtual void applied_batch() = 0;
  // The last applied entry, which at startup comes from the store, and the last one that survives a
  // crash. The log is compacted only up to the latter.
  virtual LogIndex applied() const = 0;
  virtual Term applied_term() const = 0;
  virtual LogIndex durable_applied() const = 0;
  virtual absl::Status flush() = 0;

  // This node leads `term`, and the first entry of that term is committed and applied (S2). Until
  // then propose() fails.
  virtual void leading(Term term) = 0;
  // This node is not the leader. Proposals in flight have already failed with "unknown outcome".
  virtual void following(Term term, std::optional<ControllerId> leader) = 0;

  // Saves or replaces the whole applied state as one blob. Restoring the empty blob at index 0
  // gives the initial state, from which a store that contradicts the log is rebuilt (S4).
  virtual std::string snapshot() = 0;
  virtual absl::Status restore(LogIndex index, Term term, std::string_view snapshot) = 0;

 protected:
  ~StateMachine() = default;
};

enum class MemberKind {
  kVoter,
  kLearner,   // catching up before it becomes a voter; known only to the leader
  kObserver,  // has introduced itself to the leader, but receives no entries
};
const char* to_string(MemberKind kind);  // "voter", "learner", "observer"

struct ProgressView {  // for `barnabas quorum status`
  ControllerId id;
  Uuid directory;
  LogIndex match;  // durable on that member, as the leader knows it
  Duration since_contact{};
  bool snapshotting = false;
  MemberKind kind = MemberKind::kVoter;
  Endpoint endpoint = {};  // none: not known
  bool caught_up = false;  // a learner that has reached the end of its catch-up round
  // From the member's latest introduction. Both 0: none was received.
  int32_t min_level = 0;
  int32_t max_level = 0;
};

// Totals since this node started.
struct Counters {
  Histogram::Snapshot commit;  // microseconds from propose to apply, for committed entries
  int64_t sent_messages = 0, sent_bytes = 0;
  int64_t received_messages = 0, received_bytes = 0;
  int64_t terms_led = 0;
};

struct Status {
  std::string cluster_id;  // empty: not formed yet
  // "unformed", "recovering", "waiting" (`trouble` says why), "observer", or the Raft role.
  std::string role;
  Term term;
  std::optional<ControllerId> vote;  // in this term
  std::optional<ControllerId> leader;
  LogIndex commit;                        // as this node knows it
  std::optional<LogIndex> leader_commit;  // as a leader last told this follower
  LogIndex applied;
  LogIndex first;  // first log index; earlier entries are in the snapshot
  LogIndex last;
  LogIndex durable;   // own durable end
  LogIndex snapshot;  // 0: none
  // Voters by the newest configuration of this node's log, then, on the leader only, learners and
  // observers. Match and contact: leader only.
  std::vector<ProgressView> members;
  LogIndex configuration_index;             // the newest configuration entry; 0: founding
  bool change_pending = false;              // a change of the voters is under way here
  std::optional<ControllerId> transfer_to;  // leadership is being handed over
  std::string trouble;  // why this node does not vote, when it does not (S6, damage); else empty
  bool spare = false;   // healthy but not a voter, so the quorum does not depend on it
  Counters counters;
};

class Node {
 public:
  // Recovers the log and vote file and joins the quorum. Fails on a directory of another node or
  // cluster, and on damage that cannot safely be repaired by discarding data (kDataLoss).
  static absl::StatusOr<std::unique_ptr<Node>> start(Options options, storage::Disk& disk,
                                                     Transport& transport, Executor& loop,
                                                     Random& random, StateMachine& machine);
  virtual ~Node() = default;

  // Links that other controllers opened to us (the composition root owns the listening port).
  virtual void accept(Channel channel, LinkPtr link) = 0;

  // OK carries the entry's index and arrives after the entry has been applied here.
  // kUnavailable: not the leader (yet); nothing was appended.
  // kResourceExhausted: too many uncommitted bytes; nothing was appended; retry soon.
  // kInvalidArgument: the entry is empty or too large; do not retry.
  // kAborted: leadership ended while the entry was in flight; its outcome is unknown.
  using Proposed = absl::AnyInvocable<void(absl::StatusOr<LogIndex>)>;
  virtual void propose(std::string payload, Proposed done) = 0;

  // Confirms that this node is still the leader and has applied everything committed before the
  // call (read-index; no leases). kUnavailable / kAborted: answer nothing from this state (S3).
  using ReadReady = absl::AnyInvocable<void(absl::Status)>;
  virtual void read_index(ReadReady done) = 0;

  // Adds or removes one voter. A node to be added must have introduced itself under this id, and
  // catches up first, which may take a long time. OK: the change is committed and applied here.
  // kNotFound: unknown id. kAlreadyExists: already a voter. kFailedPrecondition: another change is
  // under way, or the remaining voters could not form a quorum. kUnavailable: not the leader (yet);
  // nothing changed. kDeadlineExceeded: the learner made no progress; nothing changed.
  // kAborted: the outcome is unknown; check the configuration.
  using Changed = absl::AnyInvocable<void(absl::Status)>;
  virtual void add_voter(ControllerId id, Changed done) = 0;
  // `directory` is needed only while two voters share the node id (a wiped disk is being replaced).
  virtual void remove_voter(ControllerId id, std::optional<Uuid> directory, Changed done) = 0;
  // Transfers leadership to this voter; nullopt: to the one with the most up-to-date log. Proposals
  // fail with kUnavailable meanwhile. OK: another node leads. kNotFound: no such voter.
  // kDeadlineExceeded: the transfer was abandoned.
  virtual void transfer_leadership(std::optional<ControllerId> to, Changed done) = 0;
  // Where this controller can be reached: from its own introduction, else from the configuration in
  // the log, else from the configuration file.
  virtual std::optional<Endpoint> endpoint_of(ControllerId id) const = 0;

  // A note is a small message between state machines, outside the log. It may be lost, and arrives
  // only if its sender is a voter.
  virtual void send_note(ControllerId to, std::string note) = 0;
  using NoteHandler = absl::AnyInvocable<void(ControllerId from, std::string_view note)>;
  virtual void on_note(NoteHandler handler) = 0;

  virtual bool is_leading() const = 0;  // leading(term) has been called for the present term
  virtual std::optional<ControllerId> leader() const = 0;
  virtual Term term() const = 0;
  virtual Status status() const = 0;
  // Index of the last entry that this leader has appended, committed or not. A response that
  // appends nothing must wait for it to commit (S3).
  virtual LogIndex last_index() const = 0;

  // `handler` gets the reason if the node stops permanently (failed disk, corrupt storage).
  virtual void on_fatal(absl::AnyInvocable<void(absl::Status)> handler) = 0;
};

}  // namespace barnabas::raft
