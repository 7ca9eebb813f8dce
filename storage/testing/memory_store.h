// The metadata store of the simulator and of tests. A power cut rolls it back to some batch at or
// after the last flush, like a database with an unsynced write-ahead log. Killing the process loses
// nothing. metadata_store_test compares it with the RocksDB store.
//
// Belongs to the machine, not to the process: it outlives its controller.
//
// It may be full for a while, fail once, and be found damaged at the next start (F30, F33, F39).

#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/random.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::storage {

class MemoryStore final : public MetadataStore {
 public:
  absl::Status apply(const std::vector<StoreWrite>& writes, LogIndex applied, Term term) override;
  LogIndex applied() const override { return now_.applied; }
  Term applied_term() const override { return now_.term; }
  LogIndex durable_applied() const override { return durable_.applied; }
  absl::Status flush() override;
  absl::Status scan(
      std::string_view prefix,
      absl::FunctionRef<void(std::string_view key, std::string_view value)> each) const override;
  absl::Status replace(const std::vector<StoreWrite>& content, LogIndex applied,
                       Term term) override;

  // Makes the current content durable, as opening the real store does.
  void settle();
  void crash(Random& random);
  void set_full(bool full) { full_ = full; }
  // The next `count` writes fail.
  void fail_writes(int count) { failures_ = count; }
  void damage() { damaged_ = true; }
  bool damaged() const { return damaged_; }

 private:
  struct Content {
    std::map<std::string, std::string, std::less<>> rows;
    LogIndex applied{0};
    Term term{0};
  };
  struct Batch {
    std::vector<StoreWrite> writes;
    LogIndex applied;
    Term term;
  };
  static void add(const Batch& batch, Content& content);
  absl::Status may_write();

  bool full_ = false;
  int failures_ = 0;
  bool damaged_ = false;
  Content durable_;
  Content now_;
  std::vector<Batch> since_;  // the batches between durable_ and now_
};

}  // namespace barnabas::storage
