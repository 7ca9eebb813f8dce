#include "broker/partition/producers/producer_state.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "common/buffer.h"
#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/probe.h"
#include "kafka/messages/data.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::partition {
namespace {

// The header is version (i16) and CRC (u32). The CRC covers all bytes after it.
constexpr int16_t kSnapshotVersion = 1;
constexpr size_t kCoveredFrom = 6;

// Sequences run from 0 to the largest int32 and then from 0 again.
int32_t sequence_after(int32_t sequence) { return sequence == INT32_MAX ? 0 : sequence + 1; }

// The sequence `steps` before `last`, with wraparound.
int32_t sequence_before(int32_t last, int32_t steps) {
  const int64_t first = int64_t{last} - steps;
  return static_cast<int32_t>(first < 0 ? first + INT32_MAX + int64_t{1} : first);
}

bool same_sequences(const ProducedBatch& known, const kafka::BatchView& batch) {
  return known.first_sequence == batch.base_sequence() &&
         known.last_sequence == batch.last_sequence();
}

bool forgets_copied_producers(const kafka::TransactionMarker& marker) {
  INJECTED_BUG("mirror: keeps the copied producers", return false);
  return marker.ends_copy();
}

}  // namespace

SequenceCheck ProducerState::check(const kafka::BatchView& batch) const {
  SequenceCheck out;
  if (!batch.has_producer()) return out;
  auto found = producers_.find(batch.producer_id().value());
  // An expired or new producer may start at any sequence.
  if (found == producers_.end()) return out;
  const Producer& producer = found->second;

  if (batch.producer_epoch() < producer.epoch) {
    INJECTED_BUG("partition: forgets the producer's epoch", return out);
    out.error = kafka::ErrorCode::kInvalidProducerEpoch;
    out.message = absl::StrCat("producer ", batch.producer_id().value(), " is at epoch ",
                               producer.epoch.value(), ", the batch has the older epoch ",
                               batch.producer_epoch().value());
    return out;
  }
  if (producer.in_transaction() && !batch.transactional()) {
    out.error = kafka::ErrorCode::kInvalidTxnState;
    out.message = absl::StrCat("producer ", batch.producer_id().value(),
                               " has an open transaction here, and the batch is not transactional");
    return out;
  }
  // A marker may have begun the epoch.
  if (batch.producer_epoch() > producer.epoch || producer.history.empty()) {
    if (batch.base_sequence() == 0) return out;
    if (batch.transactional()) out.gap_after = producer.newest;
    // A snapshot does not keep the offset of a marker.
    if (producer.newest != kNoOffset) out.skipped = batch.base_sequence();
    out.skipped_after = producer.newest;
    out.error = kafka::ErrorCode::kOutOfOrderSequenceNumber;
    out.message = absl::StrCat("a new epoch of producer ", batch.producer_id().value(),
                               " must begin with sequence 0, not ", batch.base_sequence());
    return out;
  }
  INJECTED_BUG("partition: takes any sequence", return out);
  for (const ProducedBatch& known : producer.history) {
    if (same_sequences(known, batch)) {
      out.duplicate = known;
      return out;
    }
  }
  const int32_t expected = sequence_after(producer.history.back().last_sequence);
  if (batch.base_sequence() == expected) return out;
  for (const ProducedBatch& known : producer.of_earlier_leaders) {
    // Farther back, the sequences may have wrapped around since.
    if (same_sequences(known, batch) &&
        producer.newest.value() - known.last_offset.value() < INT32_MAX / 2) {
      out.duplicate = known;
      return out;
    }
  }
  if (batch.base_sequence() > expected) {
    out.gap_after = out.skipped_after = producer.history.back().last_offset;
    out.skipped = batch.base_sequence() - expected;
  }
  out.error = kafka::ErrorCode::kOutOfOrderSequenceNumber;
  out.message = absl::StrCat("producer ", batch.producer_id().value(), " sent sequence ",
                             batch.base_sequence(), " where ", expected, " is next");
  return out;
}

std::optional<int32_t> ProducerState::next_sequence(const kafka::BatchView& batch) const {
  const auto found = producers_.find(batch.producer_id().value());
  if (found == producers_.end() || found->second.epoch != batch.producer_epoch() ||
      found->second.history.empty()) {
    return std::nullopt;
  }
  return sequence_after(found->second.history.back().last_sequence);
}

void ProducerState::remember(Producer& producer, const ProducedBatch& batch) {
  if (producer.history.size() == kHistory) producer.history.erase(producer.history.begin());
  producer.history.push_back(batch);
}

void ProducerState::leader_changed(Producer& producer, LeaderEpoch epoch) {
  producer.leader_epoch = epoch;
  std::vector<ProducedBatch>& kept = producer.of_earlier_leaders;
  for (const ProducedBatch& batch : producer.history) {
    if (!kept.empty() && batch.last_offset <= kept.back().last_offset) continue;
    if (kept.size() == kMaxOfEarlierLeaders) kept.erase(kept.begin());
    kept.push_back(batch);
  }
}

std::optional<storage::AbortedTransaction> ProducerState::apply(
    const kafka::BatchView& batch, Offset base, WallTime now, std::optional<LeaderEpoch> stamped) {
  if (!batch.has_producer()) return std::nullopt;
  const auto [place, is_new] = producers_.try_emplace(batch.producer_id().value());
  Producer& producer = place->second;
  if (is_new && expiry_queue_.size() + 1 == producers_.size()) queue_for_expiry(now, place->first);
  if (now < producer.seen) expiry_queue_.clear();  // the clock went back
  std::optional<storage::AbortedTransaction> aborted;
  if (batch.control()) {
    if (const auto marker = kafka::read_marker(batch)) {
      aborted = end_transaction(producer, *marker, base);
      if (forgets_copied_producers(*marker)) {
        absl::erase_if(producers_, [](const auto& one) { return !one.second.in_transaction(); });
        expiry_queue_.clear();
        has_ended_copy_ = true;
        return aborted;
      }
    }
  } else if (batch.transactional() && !producer.in_transaction()) {
    producer.transaction_start = base;
    transactions_.begin(base, now);
  }
  if (batch.producer_epoch() != producer.epoch) {
    producer.epoch = batch.producer_epoch();
    producer.history.clear();
    producer.of_earlier_leaders.clear();
  }
  const LeaderEpoch leader_epoch = stamped.value_or(batch.leader_epoch());
  if (leader_epoch != producer.leader_epoch) leader_changed(producer, leader_epoch);
  producer.seen = now;
  producer.newest = advance(base, int64_t{batch.last_offset_delta()});
  producer.timestamp_ms = batch.max_timestamp();
  if (!batch.control()) {
    remember(producer, {batch.base_sequence(), batch.last_sequence(), producer.newest,
                        batch.last_offset_delta(), batch.max_timestamp()});
  }
  if (producers_.size() > max_producers_) forget_silent_ones();
  return aborted;
}

std::optional<storage::AbortedTransaction> ProducerState::end_transaction(
    Producer& producer, const kafka::TransactionMarker& marker, Offset at) {
  producer.coordinator_epoch = marker.coordinator_epoch;
  // In version 2, the next transaction's first batch often arrives before this marker, and already
  // has its epoch. That batch's guard stays valid.
  if (!producer.in_transaction() || marker.epoch <= producer.epoch) producer.last_marker = at;
  if (!producer.in_transaction()) return std::nullopt;
  const Offset first = std::exchange(producer.transaction_start, kNoOffset);
  transactions_.end(first, at);
  if (marker.commit) return std::nullopt;
  return storage::AbortedTransaction{marker.producer, first, at,
                                     transactions_.first_open().value_or(at.next())};
}

void ProducerState::forget_deleted_transactions(Offset log_start) {
  if (transactions_.first_open().value_or(log_start) >= log_start) return;
  INJECTED_BUG("transactions: a transaction stays open after its batches are deleted", return);
  for (auto& [id, producer] : producers_) {
    if (!producer.in_transaction() || producer.newest >= log_start) continue;
    transactions_.forget(std::exchange(producer.transaction_start, kNoOffset));
    expiry_queue_.clear();
  }
}

void ProducerState::clear() {
  producers_.clear();
  expiry_queue_.clear();
  transactions_ = {};
  guards_from_ = Offset{0};
  has_ended_copy_ = false;
}

void ProducerState::keep_from(const ProducerState& earlier, bool open_transactions) {
  expiry_queue_.clear();
  for (const auto& [id, known] : earlier.producers_) {
    Producer& producer = producers_[id];
    Offset open_at = producer.transaction_start;
    if (open_transactions && known.in_transaction() && !producer.in_transaction()) {
      open_at = known.transaction_start;
      transactions_.begin(open_at, earlier.transactions_.at(open_at).since);
    }
    const int32_t coordinator_epoch = std::max(producer.coordinator_epoch, known.coordinator_epoch);
    if (std::pair(known.epoch, known.last_offset()) >=
        std::pair(producer.epoch, producer.last_offset())) {
      producer = known;
    }
    producer.transaction_start = open_at;
    producer.coordinator_epoch = coordinator_epoch;
  }
}

void ProducerState::inherit(const ProducerState& whole, Offset below) {
  if (has_ended_copy_) return;  // all earlier batches are another cluster's
  expiry_queue_.clear();
  for (const auto& [id, known] : whole.producers_) {
    const auto later = std::ranges::find_if(
        known.history, [&](const ProducedBatch& batch) { return batch.last_offset >= below; });
    if (later == known.history.begin() && !known.history.empty()) continue;
    const auto [place, is_new] = producers_.try_emplace(id);
    Producer& producer = place->second;
    if (is_new) {
      producer.epoch = known.epoch;
      producer.seen = known.seen;
      producer.coordinator_epoch = known.coordinator_epoch;
      producer.timestamp_ms = known.timestamp_ms;
      if (later != known.history.begin()) producer.newest = (later - 1)->last_offset;
    }
    if (producer.epoch != known.epoch) continue;
    const auto own = std::exchange(producer.history, {known.history.begin(), later});
    for (const ProducedBatch& batch : own) {
      if (batch.last_offset > producer.last_offset()) remember(producer, batch);
    }
  }
  if (producers_.size() > max_producers_) forget_silent_ones();
}

bool ProducerState::has_transactional_producer() const {
  return std::any_of(producers_.begin(), producers_.end(), [](const auto& entry) {
    return entry.second.in_transaction() || entry.second.coordinator_epoch >= 0;
  });
}

void ProducerState::before_forgetting(const Producer& producer) {
  guards_from_ = std::max(guards_from_, producer.newest.next());
}

std::vector<int64_t> ProducerState::longest_idle(size_t count) const {
  std::vector<std::pair<Offset, int64_t>> by_age;
  by_age.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) {
    if (!producer.in_transaction()) by_age.emplace_back(producer.newest, id);
  }
  const size_t keep = max_producers_ - max_producers_ / 10;
  const size_t excess = std::min(count - keep, by_age.size());
  std::nth_element(by_age.begin(), by_age.begin() + static_cast<ptrdiff_t>(excess), by_age.end());
  std::vector<int64_t> ids(excess);
  for (size_t i = 0; i < excess; ++i) ids[i] = by_age[i].second;
  return ids;
}

void ProducerState::forget_silent_ones() {
  expiry_queue_.clear();
  for (const int64_t id : longest_idle(producers_.size())) {
    before_forgetting(producers_.at(id));
    producers_.erase(id);
  }
}

bool ProducerState::evicts(const kafka::BatchView& batch) const {
  return producers_.size() >= max_producers_ && batch.has_producer() &&
         find(batch.producer_id()) == nullptr;
}

bool ProducerState::evicts_only_idle(WallTime since, WallTime loaded) const {
  if (producers_.size() < max_producers_) return true;
  return std::ranges::all_of(longest_idle(producers_.size() + 1), [&](int64_t id) {
    const Producer& producer = producers_.at(id);
    return producer.seen <= since ||
           (producer.seen == loaded && producer.timestamp_ms <= since.time_since_epoch().count());
  });
}

void ProducerState::queue_for_expiry(WallTime seen, int64_t id) {
  expiry_queue_.emplace_back(seen, id);
  std::ranges::push_heap(expiry_queue_, std::greater());
}

size_t ProducerState::expire(WallTime now, std::chrono::milliseconds expiry) {
  size_t examined = 0;
  if (expiry_queue_.empty()) {
    for (const auto& [id, producer] : producers_) queue_for_expiry(producer.seen, id);
    examined = producers_.size();
  }
  std::vector<std::pair<WallTime, int64_t>> kept;
  for (; !expiry_queue_.empty() && now - expiry_queue_.front().first >= expiry; ++examined) {
    std::ranges::pop_heap(expiry_queue_, std::greater());
    const int64_t id = expiry_queue_.back().second;
    expiry_queue_.pop_back();
    const Producer& producer = producers_.at(id);
    if (now - producer.seen < expiry) {
      kept.emplace_back(producer.seen, id);
    } else if (producer.in_transaction()) {
      kept.emplace_back(now, id);  // its marker will be later
    } else {
      before_forgetting(producer);
      producers_.erase(id);
    }
  }
  for (const auto& [seen, id] : kept) queue_for_expiry(seen, id);
  return examined;
}

absl::flat_hash_map<int64_t, Offset> ProducerState::ends() const {
  absl::flat_hash_map<int64_t, Offset> ends;
  for (const auto& [id, producer] : producers_) ends.emplace(id, producer.last_offset());
  return ends;
}

std::string ProducerState::snapshot(std::string_view trailer) const {
  std::vector<int64_t> ids;
  ids.reserve(producers_.size());
  for (const auto& [id, producer] : producers_) ids.push_back(id);
  std::sort(ids.begin(), ids.end());

  kafka::ProducerSnapshot message;
  for (int64_t id : ids) {
    const Producer& producer = producers_.at(id);
    kafka::ProducerSnapshot::ProducerEntry entry;
    entry.producer_id = id;
    entry.epoch = producer.epoch.value();
    entry.coordinator_epoch = producer.coordinator_epoch;
    entry.current_txn_first_offset = producer.transaction_start.value();
    if (producer.history.empty()) {
      entry.last_sequence = -1;
      entry.last_offset = -1;
      entry.timestamp = producer.timestamp_ms;
      message.producer_entries.push_back(entry);
    }
    for (const ProducedBatch& batch : producer.history) {
      entry.last_sequence = batch.last_sequence;
      entry.last_offset = batch.last_offset.value();
      entry.offset_delta = batch.offset_delta;
      entry.timestamp = batch.timestamp_ms;
      message.producer_entries.push_back(entry);
    }
  }
  kafka::MessageWriter out(64 + message.producer_entries.size() * 44);
  out.write_int16(kSnapshotVersion);
  // Plain numbers: no version lacks a field, so writing cannot fail.
  (void)message.write(out, kSnapshotVersion);
  std::string bytes = flatten(out.finish());
  bytes += trailer;
  store_big_endian(bytes.data() + 2, crc32c(std::string_view(bytes).substr(kCoveredFrom)));
  return bytes;
}

absl::Status ProducerState::restore(std::string_view bytes, WallTime now,
                                    std::string_view* trailer) {
  clear();
  ByteReader in(bytes);
  const int16_t version = in.read_int16();
  if (!in.ok() || version != kSnapshotVersion) {
    return absl::DataLossError(absl::StrCat("producer snapshot of unknown version ", version));
  }
  kafka::ProducerSnapshot message;
  if (absl::Status status = message.read(in, version); !status.ok()) {
    return absl::DataLossError(absl::StrCat("producer snapshot: ", status.message()));
  }
  if (message.crc != crc32c(bytes.substr(kCoveredFrom))) {
    return absl::DataLossError("producer snapshot: the checksum does not match");
  }
  INJECTED_BUG("transactions: a snapshot forgets open transactions", {
    for (auto& entry : message.producer_entries) entry.current_txn_first_offset = -1;
  });
  for (const auto& entry : message.producer_entries) {
    Producer& producer = producers_[entry.producer_id];
    if (producer.epoch.value() != entry.epoch) {
      producer.epoch = ProducerEpoch(entry.epoch);
      producer.history.clear();
    }
    producer.seen = now;
    producer.coordinator_epoch = entry.coordinator_epoch;
    producer.newest = Offset(entry.last_offset);
    producer.timestamp_ms = entry.timestamp;
    if (entry.current_txn_first_offset >= 0 && !producer.in_transaction()) {
      producer.transaction_start = Offset(entry.current_txn_first_offset);
      transactions_.begin(producer.transaction_start, now);
    }
    if (entry.last_sequence < 0) continue;
    remember(producer,
             {sequence_before(entry.last_sequence, entry.offset_delta), entry.last_sequence,
              Offset(entry.last_offset), entry.offset_delta, entry.timestamp});
  }
  if (trailer != nullptr) *trailer = in.rest();
  return absl::OkStatus();
}

bool operator==(const ProducerState& a, const ProducerState& b) {
  if (a.producers_.size() != b.producers_.size()) return false;
  return std::all_of(a.producers_.begin(), a.producers_.end(), [&](const auto& entry) {
    auto other = b.producers_.find(entry.first);
    return other != b.producers_.end() && other->second.epoch == entry.second.epoch &&
           other->second.history == entry.second.history &&
           other->second.coordinator_epoch == entry.second.coordinator_epoch &&
           other->second.transaction_start == entry.second.transaction_start;
  });
}

}  // namespace barnabas::partition
