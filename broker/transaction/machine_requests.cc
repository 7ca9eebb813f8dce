// The transaction coordinator's decisions about requests.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/transaction/machine.h"
#include "common/probe.h"
#include "common/refusals.h"

namespace barnabas::transaction {
namespace {

using kafka::ErrorCode;

bool is_valid_id(std::string_view id) {
  return !id.empty() && id.size() <= kMaxTransactionalIdBytes;
}

// kNone if `producer` is the id's current producer.
ErrorCode check_producer(const Metadata& metadata, Producer producer) {
  if (producer == metadata.current() && producer.epoch != kFinalEpoch) return ErrorCode::kNone;
  const bool known = producer.id == metadata.producer.id || producer.id == metadata.current().id ||
                     (metadata.previous.exists() && producer.id == metadata.previous.id);
  return known ? ErrorCode::kProducerFenced : ErrorCode::kInvalidProducerIdMapping;
}

// True if the set has this partition of any topic with the name.
bool has_name(const PartitionSet& partitions, const NamedPartition& partition) {
  const auto found = partitions.lower_bound({partition.topic, partition.index});
  return found != partitions.end() && found->topic == partition.topic &&
         found->index == partition.index;
}

// The result of a version 2 EndTxn that carries the epoch from before the last bump.
Result repeated_end(const Metadata& metadata, bool commit) {
  if (metadata.state == State::kEmpty || metadata.current().epoch == kFinalEpoch) {
    return {.error = ErrorCode::kProducerFenced};
  }
  // The transaction has timed out. Kafka Streams recovers from this error, but not from the next.
  if (commit && !metadata.commits()) return {.error = ErrorCode::kProducerFenced};
  if (commit != metadata.commits()) return {.error = ErrorCode::kInvalidTxnState};
  return {.producer = metadata.current()};
}

}  // namespace

void Machine::reply(const Entry* entry, Token token, Result result, Effects& effects) {
  AppendId after = entry == nullptr ? last_tombstone_ : entry->last_append;
  INJECTED_BUG("txn: responds before the record is committed", after = 0);
  uncommitted_.answer_after(after, {token, std::move(result)}, effects);
}

void Machine::park(Entry& entry, Token token, Command command, Now now, Effects& effects) {
  CHECK(entry.completion != nullptr) << "a request is parked, but no markers are pending";
  std::vector<Parked>& parked = entry.completion->parked;
  if (parked.size() >= kMaxParkedPerId) {
    note_refusal(SharedLimit::kTransactionRequests, entry.id);
    effects.answers.push_back({token, {.error = ErrorCode::kConcurrentTransactions}});
    return;
  }
  parked.push_back({token, std::move(command), now.steady + kMaxParkTime});
  schedule_completion(entry);
}

void Machine::force_abort(Entry& entry, bool may_continue, Now now, Effects& effects) {
  Metadata& metadata = entry.metadata;
  CHECK(metadata.state == State::kOngoing && metadata.producer.epoch < kFinalEpoch);
  metadata.previous = may_continue ? metadata.producer : Producer();
  ++metadata.producer.epoch;
  INJECTED_BUG("txn: a forced abort keeps the epoch", --metadata.producer.epoch);
  prepare(entry, /*commit=*/false, now, effects);
}

// ---- InitProducerId ----

void Machine::run(Token token, InitCommand& command, Now now, Effects& effects) {
  Entry* entry = find(command.id);
  const auto refuse = [&](ErrorCode error) { reply(entry, token, {.error = error}, effects); };
  if (!is_valid_id(command.id)) return refuse(ErrorCode::kInvalidRequest);
  if (command.timeout_ms <= 0 || command.timeout_ms > options_.max_timeout.count()) {
    return refuse(ErrorCode::kInvalidTransactionTimeout);
  }
  if (entry != nullptr) {
    const Metadata& metadata = entry->metadata;
    if (command.expected.exists() && command.expected != metadata.current()) {
      if (command.expected != metadata.previous) return refuse(ErrorCode::kProducerFenced);
      if (metadata.state == State::kEmpty) {  // a retry
        return reply(entry, token, {.producer = metadata.producer}, effects);
      }
    }
    if (metadata.state == State::kOngoing) {
      force_abort(*entry, /*may_continue=*/command.expected.exists(), now, effects);
    }
    if (metadata.prepared()) return park(*entry, token, std::move(command), now, effects);
  }

  const bool new_id = entry == nullptr || entry->metadata.producer.exhausted();
  if (new_id && command.new_producer_id < 0) {
    effects.answers.push_back({token, {.needs_producer_id = true}});
    return;
  }
  if (entry == nullptr && !make_room(command, now, effects)) {
    ++counted_.over_limit;
    return refuse(ErrorCode::kPolicyViolation);
  }
  if (entry == nullptr) {
    entry = &create(std::move(command.id), command.user);
  } else {
    idle_.remove(entry->place, entry->id);
    idle_.add(entry->place, entry->id, command.user);
  }
  Metadata next;
  next.producer = new_id ? Producer{command.new_producer_id, 0} : entry->metadata.producer;
  if (!new_id) ++next.producer.epoch;
  next.previous = command.expected;
  next.timeout_ms = command.timeout_ms;
  entry->metadata = std::move(next);
  store(*entry, now, effects);
  reply(entry, token, {.producer = entry->metadata.producer}, effects);
}

// ---- AddPartitionsToTxn ----

void Machine::run(Token token, AddCommand& command, Now now, Effects& effects) {
  Entry* entry = find(command.id);
  const auto refuse = [&](ErrorCode error) { reply(entry, token, {.error = error}, effects); };
  if (!is_valid_id(command.id)) return refuse(ErrorCode::kInvalidRequest);
  if (entry == nullptr) {
    // The error is fatal for a client, and a deposed coordinator does not know new ids.
    // Only the current coordinator can commit this tombstone, which the response waits for.
    last_tombstone_ = append(encode_record(command.id, nullptr), now, effects);
    return refuse(ErrorCode::kInvalidProducerIdMapping);
  }
  const ErrorCode error = check_producer(entry->metadata, command.producer);
  if (error != ErrorCode::kNone) return refuse(error);
  if (kept_.blocks(command.id, command.partitions)) {
    return refuse(ErrorCode::kConcurrentTransactions);
  }
  if (command.mode == AddCommand::Mode::kVerify)
    return verify(token, *entry, command, now, effects);
  if (entry->metadata.prepared()) return park(*entry, token, std::move(command), now, effects);
  if (add_partitions(*entry, command, now, effects)) {
    return reply(entry, token, {.stamp = next_stamp()}, effects);
  }
  ++counted_.over_limit;
  refuse(ErrorCode::kPolicyViolation);
}

// Never parked: a write that arrives after EndTxn would then join the next transaction.
void Machine::verify(Token token, Entry& entry, const AddCommand& command, Now now,
                     Effects& effects) {
  Result result{.stamp = next_stamp()};
  INJECTED_BUG("txn: verifies any partition", return reply(&entry, token, result, effects));
  if (entry.metadata.prepared()) {
    result.error = ErrorCode::kConcurrentTransactions;
  } else {
    // The client has added a name. If that now belongs to another topic, both need the marker.
    AddCommand namesakes;
    for (const NamedPartition& partition : command.partitions) {
      if (entry.metadata.partitions.contains(partition)) continue;
      const bool is_added = has_name(entry.metadata.partitions, partition);
      (is_added ? namesakes.partitions : result.missing).insert(partition);
    }
    if (!namesakes.partitions.empty() && !add_partitions(entry, namesakes, now, effects)) {
      ++counted_.over_limit;
      result.error = ErrorCode::kPolicyViolation;
    }
  }
  reply(&entry, token, std::move(result), effects);
}

bool Machine::add_partitions(Entry& entry, const AddCommand& command, Now now, Effects& effects) {
  CHECK(!entry.metadata.prepared()) << "a transaction starts before the previous one has ended";
  const bool starts = entry.metadata.state != State::kOngoing;
  if (!starts && std::ranges::all_of(command.partitions, [&](const NamedPartition& partition) {
        return entry.metadata.partitions.contains(partition);
      })) {
    return true;
  }
  Metadata next = entry.metadata;
  next.partitions.insert(command.partitions.begin(), command.partitions.end());
  if (next.partitions.size() > options_.max_partitions) return false;
  next.updated_ms = now.wall.time_since_epoch().count();
  if (starts) {
    next.state = State::kOngoing;
    next.started_ms = next.updated_ms;
    next.previous = {};
    next.version = command.mode == AddCommand::Mode::kFromLeader ? int8_t{2} : int8_t{0};
  }
  // The Prepare record and that of a kept marker must fit too, and have a few more fields.
  constexpr size_t kPrepareReserve = 64;
  coordinator::LogRecord record = encode_record(entry.id, &next);
  if (size_in_batch(record) + kPrepareReserve > max_append_bytes_) return false;
  entry.metadata = std::move(next);
  note_change(entry);
  entry.last_append = append(std::move(record), now, effects);
  if (starts) {
    timers_.set(entry.timer, now.steady + std::chrono::milliseconds(entry.metadata.timeout_ms));
  }
  return true;
}

// ---- EndTxn ----

void Machine::run(Token token, EndCommand& command, Now now, Effects& effects) {
  Entry* entry = find(command.id);
  const auto refuse = [&](ErrorCode error) { reply(entry, token, {.error = error}, effects); };
  if (!is_valid_id(command.id)) return refuse(ErrorCode::kInvalidRequest);
  if (entry == nullptr) {
    // As for AddCommand: the tombstone proves that this is the current coordinator.
    last_tombstone_ = append(encode_record(command.id, nullptr), now, effects);
    return refuse(ErrorCode::kInvalidProducerIdMapping);
  }
  Metadata& metadata = entry->metadata;
  if (command.bump_epoch && metadata.previous.exists() && command.producer == metadata.previous) {
    return reply(entry, token, repeated_end(metadata, command.commit), effects);
  }
  const ErrorCode error = check_producer(metadata, command.producer);
  if (error != ErrorCode::kNone) return refuse(error);

  if (metadata.state != State::kOngoing) {
    if (!command.bump_epoch) {
      const bool retry = metadata.state != State::kEmpty && command.commit == metadata.commits();
      if (!retry) return refuse(ErrorCode::kInvalidTxnState);
      // To a deposed coordinator, the EndTxn of a later transaction looks like this retry. Only the
      // current one can commit a record.
      store(*entry, now, effects);
      return reply(entry, token, {.producer = metadata.current()}, effects);
    }
    // The producer cannot know whether a write has started the transaction. So it may abort one
    // that has not started, and the bump fences the writes that are still in flight.
    if (command.commit) return refuse(ErrorCode::kInvalidTxnState);
    if (metadata.prepared()) return park(*entry, token, std::move(command), now, effects);
  }
  if (command.bump_epoch && metadata.producer.exhausted()) {
    if (command.new_producer_id < 0) {
      effects.answers.push_back({token, {.needs_producer_id = true}});
      return;
    }
    metadata.next_producer_id = command.new_producer_id;
  }
  if (metadata.state != State::kOngoing) metadata.started_ms = now.wall.time_since_epoch().count();
  metadata.version = command.bump_epoch ? int8_t{2} : int8_t{0};
  if (command.bump_epoch) {
    metadata.previous = metadata.producer;
    ++metadata.producer.epoch;
  }
  prepare(*entry, command.commit, now, effects);
  reply(entry, token, {.producer = metadata.current()}, effects);
}

// ---- DescribeTransactions and ListTransactions ----

void Machine::run(Token token, DescribeCommand& command, Now /*now*/, Effects& effects) {
  const Entry* entry = find(command.id);
  Result result;
  if (entry == nullptr) {
    result.error =
        command.id.empty() ? ErrorCode::kInvalidRequest : ErrorCode::kTransactionalIdNotFound;
  } else {
    Metadata& shown =
        result.described.emplace_back(Description{std::move(command.id), entry->metadata}).metadata;
    // As in Kafka, a prepared transaction shows the partitions that still lack a marker.
    if (entry->completion != nullptr) shown.partitions = entry->completion->remaining;
  }
  reply(entry, token, std::move(result), effects);
}

void Machine::run(Token token, ListCommand& command, Now now, Effects& effects) {
  const int64_t wall = now.wall.time_since_epoch().count();
  Result result;
  for (const auto& [id, entry] : entries_) {
    const Metadata& metadata = entry.metadata;
    if (command.states.has_value() && !command.states->contains(metadata.state)) continue;
    if (!command.producer_ids.empty() && !command.producer_ids.contains(metadata.producer.id)) {
      continue;
    }
    if (command.older_than_ms >= 0 && metadata.started_ms >= wall - command.older_than_ms) continue;
    Description& listed = result.described.emplace_back();
    listed.id = id;
    listed.metadata.producer = metadata.producer;
    listed.metadata.state = metadata.state;
  }
  uncommitted_.answer_after(uncommitted_.next() - 1, {token, std::move(result)}, effects);
}

}  // namespace barnabas::transaction
