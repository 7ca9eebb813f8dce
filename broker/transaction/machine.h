// The transaction coordinator for one partition of __transaction_state, as a pure state machine.
// docs/internals/transactions.md describes the protocol.
//
//            Init             Add               End                      all markers written
//   (none) ------> [Empty] -------> [Ongoing] ------> [Prepare{Commit,Abort}] ------> [Complete*]
//                     ^                 ^   \-- Init or timeout: PrepareAbort --^          |
//                     +------ Init -----+--------------------- Add ------------------------+
//
// Invariants:
//   - A response waits until the id's newest record is committed (S26).
//   - Markers are sent only after the Prepare record is committed, and again until every partition
//     has one. A load resumes them. Those for a topic in the trash are kept (kept_markers.h).
//   - No transaction starts before all markers of the previous one are written. Requests that
//     arrive meanwhile are parked, and run in order when the Complete record is appended.
//   - A refused request changes nothing.
//   - At a limit, a new id evicts an idle one. An unfinished transaction is never evicted.
//
// machine.cc has loading, the log, markers and timers; machine_requests.cc has the requests.

#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/deadlines.h"
#include "broker/coordinator/internal_topic.h"
#include "broker/coordinator/state_machine.h"
#include "broker/coordinator/uncommitted.h"
#include "broker/transaction/commands.h"
#include "broker/transaction/idle_ids.h"
#include "broker/transaction/kept_markers.h"
#include "common/backoff.h"
#include "common/random.h"
#include "common/topic_names.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::transaction {

using coordinator::AppendId;
using coordinator::Now;
using coordinator::Token;

struct MachineOptions {
  std::chrono::milliseconds max_timeout = metadata::TransactionSettings().max_timeout;
  std::chrono::milliseconds id_expiration = metadata::TransactionSettings().id_expiration;
  std::chrono::milliseconds id_expiration_check =
      metadata::TransactionSettings().id_expiration_check;
  size_t max_ids = metadata::TransactionSettings().max_ids;
  size_t max_partitions = metadata::TransactionSettings().max_partitions;
  std::shared_ptr<const MemoryBudget> memory;  // null: ids are not charged
  // Called by perform(), on the machine's loop. Must not call back into the machine.
  std::function<void(const MarkerWrite&)> write_markers;
};

struct Facts {
  std::array<uint64_t, kStateCount> ids_by_state{};
  // Wall times in milliseconds; INT64_MAX: there is no such transaction.
  int64_t oldest_open_ms = INT64_MAX;      // its start
  int64_t oldest_prepared_ms = INT64_MAX;  // its Prepare record
  uint64_t commits = 0;
  uint64_t aborts = 0;
  uint64_t timeouts = 0;
  uint64_t expired_ids = 0;
  uint64_t evicted_ids = 0;
  uint64_t marker_retries = 0;
  uint64_t over_limit = 0;

  void add(const Facts& other);
};

class Machine final : public coordinator::StateMachine<Command, Effects, Facts> {
 public:
  using Options = MachineOptions;
  static constexpr coordinator::Names kNames{kTransactionStateTopic, "transactions",
                                             "transaction.state.log.replication.factor"};

  // Beyond either limit, a request that waits for markers gets CONCURRENT_TRANSACTIONS.
  static constexpr Duration kMaxParkTime = std::chrono::milliseconds(500);
  static constexpr size_t kMaxParkedPerId = 64;
  static constexpr Duration kFirstMarkerBackoff = std::chrono::milliseconds(10);
  static constexpr Duration kMaxMarkerBackoff = std::chrono::milliseconds(250);

  Machine(Options options, Random& /*random*/) : options_(std::move(options)) {}

  static std::string_view key_of(const Command& command);
  static Result refused(const Command&, kafka::ErrorCode error) { return {.error = error}; }

  void loading(LeaderEpoch epoch) override;
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override;
  void loaded(Now now, Effects& effects) override;
  void handle(Token token, Command command, Now now, Effects& effects) override;
  void committed(AppendId id, Now now, Effects& effects) override;
  void append_failed(AppendId id, kafka::ErrorCode error, Effects& effects) override;
  void resign(Effects& effects) override;
  std::optional<Instant> next_deadline() const override;
  void tick(Now now, Effects& effects) override;
  void limit_appends(size_t bytes) override { max_append_bytes_ = bytes; }
  void reconcile_topics(Now now, Effects& /*effects*/) override { kept_.send_by(now.steady); }
  void perform(const Effects& effects) override;
  void add_facts(Facts& facts) const override;

 private:
  struct Parked {
    Token token;
    Command command;
    Instant until;
  };
  // Exists while a transaction is prepared, so that an idle id does not pay for it.
  struct Completion {
    PartitionSet remaining;
    kafka::TransactionStamp stamp;
    bool in_flight = false;
    std::optional<Instant> retry_at;
    Backoff backoff{kFirstMarkerBackoff, kMaxMarkerBackoff};
    std::vector<Parked> parked;  // by arrival
  };
  // The values with which an id is counted in `totals_`.
  struct Counted {
    State state;
    int64_t started_ms;
    int64_t updated_ms;
  };
  // Kept up to date, so that a scrape visits no id.
  struct Totals {
    std::array<uint64_t, kStateCount> ids_by_state{};
    std::multiset<int64_t> open_since_ms, prepared_since_ms;
  };
  struct Entry {
    std::string_view id;  // the key in entries_
    Metadata metadata;    // committed plus appended
    AppendId last_append = 0;
    uint32_t timer = 0;  // Ongoing: the timeout. Prepared: the next retry or parked request.
    std::unique_ptr<Completion> completion;
    IdleIds::Place place;
    std::optional<Counted> counted;
  };

  // ---- machine_requests.cc ----
  void run(Token token, InitCommand& command, Now now, Effects& effects);
  void run(Token token, AddCommand& command, Now now, Effects& effects);
  void run(Token token, EndCommand& command, Now now, Effects& effects);
  void run(Token token, DescribeCommand& command, Now now, Effects& effects);
  void run(Token token, ListCommand& command, Now now, Effects& effects);
  void verify(Token token, Entry& entry, const AddCommand& command, Now now, Effects& effects);
  // False: a limit is exceeded, and nothing has changed.
  bool add_partitions(Entry& entry, const AddCommand& command, Now now, Effects& effects);
  // Aborts the ongoing transaction and bumps the epoch. `may_continue`: see Metadata::previous.
  void force_abort(Entry& entry, bool may_continue, Now now, Effects& effects);
  void park(Entry& entry, Token token, Command command, Now now, Effects& effects);
  // Responds once everything that the result depends on is committed. Null: the id is unknown.
  void reply(const Entry* entry, Token token, Result result, Effects& effects);

  // ---- machine.cc ----
  Entry* find(std::string_view id);
  Entry& create(std::string id, const std::string& user);
  void erase(Entry& entry);
  // Call it after each change of the metadata. Updates `idle_` and `totals_`.
  void note_change(Entry& entry);
  void uncount(Entry& entry);
  // Evicts an idle id if the new one needs the room. False: the new id does not fit.
  bool make_room(const InitCommand& command, Now now, Effects& effects);
  AppendId append(coordinator::LogRecord record, Now now, Effects& effects);
  void store(Entry& entry, Now now, Effects& effects);
  void prepare(Entry& entry, bool commit, Now now, Effects& effects);
  void begin_completion(Entry& entry);
  void send_markers(Entry& entry, Effects& effects);
  void run(Token token, MarkerReport& report, Now now, Effects& effects);
  void complete(Entry& entry, Now now, Effects& effects);
  void schedule_completion(Entry& entry);
  void timer_fired(Entry& entry, Now now, Effects& effects);
  void expire_ids(Now now, Effects& effects);
  void drop(kafka::ErrorCode error, Effects& effects);
  kafka::TransactionStamp next_stamp() { return {leader_epoch_.value(), ++sequence_}; }

  const Options options_;
  kafka::ErrorCode closed_ = kafka::ErrorCode::kCoordinatorLoadInProgress;  // kNone: active
  std::map<std::string, Entry, std::less<>> entries_;
  IdleIds idle_{options_.memory};
  Totals totals_;
  KeptMarkers kept_;
  coordinator::Deadlines<Entry*> timers_;
  Instant next_expiry_{};
  coordinator::Uncommitted<Effects> uncommitted_;
  std::deque<std::pair<AppendId, Entry*>> preparing_;  // Prepare records that are not committed
  AppendId last_tombstone_ = 0;
  size_t max_append_bytes_ = size_t{1} << 20;
  size_t last_append_bytes_ = 0;
  LeaderEpoch leader_epoch_{0};
  int64_t sequence_ = 0;  // keeps growing across reloads
  Facts counted_;
};

// The bytes that a record takes in a batch, at most.
inline size_t size_in_batch(const coordinator::LogRecord& record) {
  constexpr size_t kRecordOverhead = 32;
  return record.key.size() + (record.value.has_value() ? record.value->size() : 0) +
         kRecordOverhead;
}

}  // namespace barnabas::transaction
