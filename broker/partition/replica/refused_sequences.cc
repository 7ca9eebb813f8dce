#include "broker/partition/replica/refused_sequences.h"

namespace barnabas::partition {
namespace {

// Sequences wrap from the largest int32 to 0. `a` is earlier if `b` is less than half of that range
// ahead of it.
bool earlier(int32_t a, int32_t b) {
  const uint32_t ahead = (static_cast<uint32_t>(b) - static_cast<uint32_t>(a)) & 0x7fffffffU;
  return ahead != 0 && ahead < 0x40000000U;
}

}  // namespace

RefusedSequences::Entries::iterator RefusedSequences::holding(ProducerId producer,
                                                              ProducerEpoch epoch,
                                                              std::optional<int32_t> next,
                                                              Instant now) {
  auto entry = refused_.find(producer.value());
  if (entry == refused_.end()) return entry;
  Refused& refused = entry->second;
  const bool arrived = next.has_value() && earlier(refused.last, *next);
  if (arrived || refused.epoch != epoch || now - refused.since >= kLongest) {
    refused_.erase(entry);
    return refused_.end();
  }
  if (next.has_value() && earlier(refused.first, *next)) refused.first = *next;
  return entry;
}

void RefusedSequences::note(const kafka::BatchView& batch, kafka::ErrorCode error,
                            std::optional<int32_t> next, Instant now) {
  if (!batch.has_producer()) return;
  holding(batch.producer_id(), batch.producer_epoch(), next, now);
  note(RefusedBatch::of(batch, error, now));
}

void RefusedSequences::note(const RefusedBatch& batch) {
  const auto entry = holding(batch.producer, batch.epoch, std::nullopt, batch.when);
  int32_t last = batch.sequence;
  if (entry != refused_.end()) {
    if (earlier(entry->second.last, last)) entry->second.last = last;
    if (earlier(entry->second.first, batch.sequence)) return;
    last = entry->second.last;
  } else if (refused_.size() >= kMostProducers) {
    // Drop the expired entries of producers that never retried.
    absl::erase_if(refused_,
                   [&](const auto& one) { return batch.when - one.second.since >= kLongest; });
    if (refused_.size() >= kMostProducers) return;
  }
  refused_[batch.producer.value()] = {batch.epoch, batch.sequence, last, batch.error, batch.when};
}

kafka::ErrorCode RefusedSequences::before(const kafka::BatchView& batch,
                                          std::optional<int32_t> next, Instant now) {
  if (!batch.has_producer()) return kafka::ErrorCode::kNone;
  const auto entry = holding(batch.producer_id(), batch.producer_epoch(), next, now);
  if (entry != refused_.end() && earlier(entry->second.first, batch.base_sequence())) {
    return entry->second.error;
  }
  const bool first_is_missing = now < new_until_ && !next.has_value() && batch.base_sequence() != 0;
  return first_is_missing ? kafka::ErrorCode::kNotLeaderOrFollower : kafka::ErrorCode::kNone;
}

}  // namespace barnabas::partition
