#include "storage/testing/memory_store.h"

#include "common/probe.h"

namespace barnabas::storage {

void MemoryStore::add(const Batch& batch, Content& content) {
  for (const StoreWrite& write : batch.writes) {
    if (write.value.has_value()) {
      content.rows[write.key] = *write.value;
    } else {
      content.rows.erase(write.key);
    }
  }
  content.applied = batch.applied;
  content.term = batch.term;
}

absl::Status MemoryStore::may_write() {
  if (full_) return absl::ResourceExhaustedError("No space left on device");
  if (failures_ == 0) return absl::OkStatus();
  --failures_;
  return absl::InternalError("Input/output error");
}

absl::Status MemoryStore::apply(const std::vector<StoreWrite>& writes, LogIndex applied,
                                Term term) {
  if (applied <= now_.applied) return absl::FailedPreconditionError("the store went back");
  if (absl::Status status = may_write(); !status.ok()) return status;
  // The same injected bug as in storage/kv/rocksdb_store.cc.
  INJECTED_BUG("storage: the applied index is in another batch than the rows",
               since_.push_back({{}, applied, term}));
  since_.push_back({writes, applied, term});
  add(since_.back(), now_);
  return absl::OkStatus();
}

absl::Status MemoryStore::flush() {
  if (durable_.applied == now_.applied) return absl::OkStatus();
  if (absl::Status status = may_write(); !status.ok()) return status;
  settle();
  return absl::OkStatus();
}

absl::Status MemoryStore::scan(
    std::string_view prefix,
    absl::FunctionRef<void(std::string_view key, std::string_view value)> each) const {
  if (damaged_) return absl::DataLossError("a block does not match its checksum");
  for (auto row = now_.rows.lower_bound(prefix);
       row != now_.rows.end() && row->first.compare(0, prefix.size(), prefix) == 0; ++row) {
    each(row->first, row->second);
  }
  return absl::OkStatus();
}

absl::Status MemoryStore::replace(const std::vector<StoreWrite>& content, LogIndex applied,
                                  Term term) {
  if (absl::Status status = may_write(); !status.ok()) return status;
  now_ = Content();
  add({content, applied, term}, now_);
  settle();
  return absl::OkStatus();
}

void MemoryStore::settle() {
  durable_ = now_;
  since_.clear();
}

void MemoryStore::crash(Random& random) {
  const size_t kept = random.below(since_.size() + 1);
  now_ = durable_;
  for (size_t i = 0; i < kept; ++i) add(since_[i], now_);
  // The surviving batches are durable now; the others are lost.
  settle();
}

}  // namespace barnabas::storage
