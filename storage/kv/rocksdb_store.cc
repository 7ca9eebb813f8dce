// The metadata store on RocksDB.
//
//   <directory>/current        names the database in use: "store-<n>"
//   <directory>/store-<n>/     a RocksDB
//       "d" + key              the caller's value
//       "applied"              index i64, term i32, row count u64, digest of all rows u64, all
//                              big-endian; in the same batch as the data (P17)
//
// The digest detects missing rows: RocksDB silently opens a database with a truncated MANIFEST, and
// omits the tables that the lost part named. The digest is the sum of the rows' digests, which are
// kept in memory, so that each write can update it.
//
// Full disks: this RocksDB version aborts the process if it reuses a file after a failed write,
// even its info log. So the store writes nothing while space is low, sends RocksDB's messages to
// our log, and closes and reopens a database after a failure.
//
// replace() fills store-<n+1>, flushes it, and switches by replacing `current`: a crash leaves one
// or the other. Startup removes all other stores.

#include <absl/container/flat_hash_map.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>
#include <glog/logging.h>
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <cstdarg>
#include <cstdio>
#include <memory>
#include <utility>

#include "common/bytes.h"
#include "common/probe.h"
#include "common/status.h"
#include "storage/disk/error_policy.h"
#include "storage/disk/posix_disk.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::storage {
namespace {

constexpr char kPointerName[] = "current";
constexpr char kStorePrefix[] = "store-";
constexpr char kDataPrefix = 'd';
constexpr char kAppliedKey[] = "applied";
constexpr size_t kAppliedSize = 28;
constexpr size_t kAppliedSizeWithoutDigest =
    12;  // in stores written by releases without the digest
// Metadata is small, and is read once, at a start.
constexpr size_t kBlockCacheBytes = size_t{4} << 20;
constexpr size_t kWriteBufferBytes = size_t{4} << 20;
// Spare memtables take the writes while one is flushed, so that the caller's loop does not wait.
constexpr int kWriteBuffers = 6;
constexpr size_t kReplaceBatchBytes = size_t{1} << 20;
// With less free space, writes are refused, so that earlier ones can still be flushed to tables.
constexpr uint64_t kReserveBytes = uint64_t{8} << 20;

absl::Status from_rocksdb(const rocksdb::Status& status, const std::string& tried) {
  if (status.ok()) return absl::OkStatus();
  const std::string message = absl::StrCat(tried, ": ", status.ToString());
  // A file that the database knows of and that is not there is damage, too.
  if (status.IsCorruption() || status.IsPathNotFound()) return absl::DataLossError(message);
  if (status.IsNoSpace()) return absl::ResourceExhaustedError(absl::StrCat(message, kMakeRoom));
  return absl::InternalError(message);
}

class OurLog final : public rocksdb::Logger {
 public:
  OurLog() : Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}
  using Logger::Logv;
  void Logv(const char* format, va_list values) override {
    char line[512];
    std::vsnprintf(line, sizeof line, format, values);
    LOG(WARNING) << "RocksDB: " << line;
  }
  void LogHeader(const char*, va_list) override {}
};

rocksdb::Options database_options() {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.write_buffer_size = kWriteBufferBytes;
  options.max_write_buffer_number = kWriteBuffers;
  options.max_background_jobs = 1;
  options.max_open_files = 64;
  options.max_total_wal_size = (kWriteBuffers + 2) * kWriteBufferBytes;
  options.info_log = std::make_shared<OurLog>();
  // Statistics would wake a thread now and then in an idle process.
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(kBlockCacheBytes, 0);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

void add(rocksdb::WriteBatch& batch, const StoreWrite& write) {
  const std::string key = absl::StrCat(absl::string_view(&kDataPrefix, 1), write.key);
  if (write.value.has_value()) {
    batch.Put(key, *write.value);
  } else {
    batch.Delete(key);
  }
}

// FNV-1a, plus a mixing step because the digests are summed.
uint64_t digest_of(std::string_view bytes, uint64_t seed = 0xcbf29ce484222325ULL) {
  uint64_t hash = seed;
  for (const char byte : bytes) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3ULL;
  hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccdULL;
  return hash ^ (hash >> 33);
}

// The count and digest of all rows, maintained without reading them.
class Digests {
 public:
  void put(std::string_view key, std::string_view value) {
    const uint64_t name = digest_of(key);
    const uint64_t row = digest_of(value, name);
    uint64_t& known = rows_[name];
    sum_ += row - known;
    known = row;
  }
  void remove(std::string_view key) {
    const auto found = rows_.find(digest_of(key));
    if (found == rows_.end()) return;
    sum_ -= found->second;
    rows_.erase(found);
  }
  void add(const StoreWrite& write) {
    if (write.value.has_value()) {
      put(write.key, *write.value);
    } else {
      remove(write.key);
    }
  }
  uint64_t rows() const { return rows_.size(); }
  uint64_t sum() const { return sum_; }

 private:
  absl::flat_hash_map<uint64_t, uint64_t> rows_;
  uint64_t sum_ = 0;
};

void add_applied(rocksdb::WriteBatch& batch, LogIndex applied, Term term, const Digests& digests) {
  char value[kAppliedSize];
  store_big_endian(value, applied.value());
  store_big_endian(value + 8, term.value());
  store_big_endian(value + 12, digests.rows());
  store_big_endian(value + 20, digests.sum());
  batch.Put(kAppliedKey, rocksdb::Slice(value, sizeof value));
}

class RocksDbStore final : public MetadataStore {
 public:
  explicit RocksDbStore(std::string directory) : directory_(std::move(directory)) {}

  absl::Status open() {
    RETURN_IF_ERROR(disk_.make_directories(directory_));
    const std::string pointer = absl::StrCat(directory_, "/", kPointerName);
    const absl::StatusOr<std::string> name = read_file(disk_, pointer);
    if (absl::IsNotFound(name.status())) {
      number_ = 1;
      RETURN_IF_ERROR(replace_file(disk_, pointer, store_name(number_)));
    } else {
      if (!name.ok()) return name.status();
      absl::string_view digits(*name);
      if (!absl::ConsumePrefix(&digits, kStorePrefix) || !absl::SimpleAtoi(digits, &number_)) {
        return absl::DataLossError(absl::StrCat(pointer, " names no store: \"", *name, "\""));
      }
    }
    RETURN_IF_ERROR(remove_other_stores());
    return open_current();
  }

  absl::Status apply(const std::vector<StoreWrite>& writes, LogIndex applied, Term term) override {
    if (applied <= applied_) {
      return absl::FailedPreconditionError(
          absl::StrCat("apply at index ", applied.value(), " after index ", applied_.value()));
    }
    RETURN_IF_ERROR(check_space());
    if (database_ == nullptr) RETURN_IF_ERROR(open_current());
    // Reopening showed that the failed write took effect. The caller is retrying the same rows.
    if (applied <= applied_) return absl::OkStatus();
    rocksdb::WriteBatch batch;
    for (const StoreWrite& write : writes) {
      add(batch, write);
      digests_.add(write);
    }
    add_applied(batch, applied, term, digests_);
    INJECTED_BUG("storage: the applied index is in another batch than the rows", {
      rocksdb::WriteBatch alone;
      add_applied(alone, applied, term, digests_);
      database_->Write({}, &alone).PermitUncheckedError();
    });
    absl::Status written =
        from_rocksdb(database_->Write({}, &batch), absl::StrCat("write ", directory_));
    if (!written.ok()) {
      database_.reset();
      return written;
    }
    applied_ = applied;
    term_ = term;
    return absl::OkStatus();
  }

  LogIndex applied() const override { return applied_; }
  Term applied_term() const override { return term_; }
  LogIndex durable_applied() const override { return durable_; }

  absl::Status flush() override {
    if (durable_ == applied_) return absl::OkStatus();
    if (database_ == nullptr) {
      RETURN_IF_ERROR(check_space());
      return open_current();
    }
    const absl::Status synced =
        from_rocksdb(database_->SyncWAL(), absl::StrCat("sync ", directory_));
    // A failed sync is fatal even on a full disk: a later sync would not report the lost data.
    if (absl::IsResourceExhausted(synced)) return absl::InternalError(synced.message());
    RETURN_IF_ERROR(synced);
    durable_ = applied_;
    return absl::OkStatus();
  }

  absl::Status scan(
      std::string_view prefix,
      absl::FunctionRef<void(std::string_view, std::string_view)> each) const override {
    std::string begin(1, kDataPrefix);
    begin.append(prefix);
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    if (database_ == nullptr) {
      return absl::UnavailableError(absl::StrCat("scan ", directory_, ": it is closed"));
    }
    const std::unique_ptr<rocksdb::Iterator> at(database_->NewIterator(options));
    for (at->Seek(begin); at->Valid() && at->key().starts_with(begin); at->Next()) {
      each(std::string_view(at->key().data() + 1, at->key().size() - 1),
           std::string_view(at->value().data(), at->value().size()));
    }
    return from_rocksdb(at->status(), absl::StrCat("scan ", directory_));
  }

  absl::Status replace(const std::vector<StoreWrite>& content, LogIndex applied,
                       Term term) override {
    const uint64_t next = number_ + 1;
    RETURN_IF_ERROR(remove_other_stores());
    RETURN_IF_ERROR(check_space());
    ASSIGN_OR_RETURN(std::unique_ptr<rocksdb::DB> fresh, open_database(next));
    const std::string tried = absl::StrCat("write ", directory_, "/", store_name(next));
    rocksdb::WriteOptions unlogged;
    unlogged.disableWAL = true;  // the store counts only once it is flushed and `current` names it
    rocksdb::WriteBatch batch;
    Digests digests;
    for (const StoreWrite& write : content) {
      add(batch, write);
      digests.add(write);
      if (batch.GetDataSize() < kReplaceBatchBytes) continue;
      RETURN_IF_ERROR(from_rocksdb(fresh->Write(unlogged, &batch), tried));
      batch.Clear();
    }
    add_applied(batch, applied, term, digests);
    RETURN_IF_ERROR(from_rocksdb(fresh->Write(unlogged, &batch), tried));
    RETURN_IF_ERROR(from_rocksdb(fresh->Flush({}), tried));
    RETURN_IF_ERROR(sync_directory(disk_, directory_));
    RETURN_IF_ERROR(
        replace_file(disk_, absl::StrCat(directory_, "/", kPointerName), store_name(next)));
    database_ = std::move(fresh);
    digests_ = std::move(digests);
    number_ = next;
    applied_ = durable_ = applied;
    term_ = term;
    return remove_other_stores();
  }

 private:
  absl::Status check_space() {
    ASSIGN_OR_RETURN(const Space space, disk_.space(directory_));
    if (space.free_bytes >= kReserveBytes) return absl::OkStatus();
    return absl::ResourceExhaustedError(
        absl::StrCat("write ", directory_, ": only ", space.free_bytes >> 10,
                     " KiB of its disk are free, fewer ", "than the ", kReserveBytes >> 10,
                     " KiB that the store keeps in reserve"));
  }

  // The write-ahead log may have been only in the page cache (S18). Opening the database moves its
  // content into table files, which are synced.
  absl::Status open_current() {
    ASSIGN_OR_RETURN(database_, open_database(number_));
    const absl::Status status = read_current();
    if (!status.ok()) database_.reset();
    return status;
  }

  absl::Status read_current() {
    std::string value;
    const rocksdb::Status found = database_->Get({}, kAppliedKey, &value);
    if (!found.IsNotFound()) {
      RETURN_IF_ERROR(from_rocksdb(found, absl::StrCat("read ", directory_)));
    }
    digests_ = Digests();
    RETURN_IF_ERROR(
        scan("", [this](std::string_view key, std::string_view row) { digests_.put(key, row); }));
    RETURN_IF_ERROR(check(found.IsNotFound() ? std::string() : value));
    const LogIndex applied{found.IsNotFound() ? 0 : load_big_endian<int64_t>(value.data())};
    if (applied < applied_) {
      return absl::DataLossError(absl::StrCat("the store in ", directory_, " was written up to ",
                                              applied_.value(), " and now ends at ",
                                              applied.value()));
    }
    if (found.IsNotFound()) return absl::OkStatus();
    applied_ = applied;
    term_ = Term{load_big_endian<int32_t>(value.data() + 8)};
    durable_ = applied_;
    return absl::OkStatus();
  }

  // Checks the rows against `value`, the content of the "applied" key; empty if it is missing.
  absl::Status check(const std::string& value) const {
    uint64_t rows = 0;
    uint64_t sum = 0;
    if (value.size() == kAppliedSizeWithoutDigest) return absl::OkStatus();
    if (value.size() == kAppliedSize) {
      rows = load_big_endian<uint64_t>(value.data() + 12);
      sum = load_big_endian<uint64_t>(value.data() + 20);
    } else if (!value.empty()) {
      return absl::DataLossError(
          absl::StrCat("the applied index in ", directory_, " has ", value.size(), " bytes"));
    }
    if (rows == digests_.rows() && sum == digests_.sum()) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat("the store in ", directory_, " has ", digests_.rows(),
                                            " rows, but not the ", rows,
                                            " that belong to its applied index"));
  }

  static std::string store_name(uint64_t number) { return absl::StrCat(kStorePrefix, number); }

  absl::StatusOr<std::unique_ptr<rocksdb::DB>> open_database(uint64_t number) {
    const std::string path = absl::StrCat(directory_, "/", store_name(number));
    RETURN_IF_ERROR(disk_.make_directories(path));  // RocksDB reports a missing one as an error
    rocksdb::DB* opened = nullptr;
    RETURN_IF_ERROR(
        from_rocksdb(rocksdb::DB::Open(database_options(), path, &opened), "open " + path));
    return std::unique_ptr<rocksdb::DB>(opened);
  }

  absl::Status remove_other_stores() {
    ASSIGN_OR_RETURN(const std::vector<std::string> names, disk_.list(directory_));
    for (const std::string& name : names) {
      if (!name.starts_with(kStorePrefix) || name == store_name(number_)) continue;
      RETURN_IF_ERROR(disk_.remove_directory(absl::StrCat(directory_, "/", name)));
    }
    return absl::OkStatus();
  }

  const std::string directory_;
  PosixDisk disk_{nullptr};  // no sync loop: only sync_and_wait() is used
  uint64_t number_ = 0;
  std::unique_ptr<rocksdb::DB> database_;  // nullptr after a failed write
  Digests digests_;
  LogIndex applied_{0};
  LogIndex durable_{0};
  Term term_{0};
};

}  // namespace

absl::Status set_aside_store(const std::string& directory) {
  PosixDisk disk(nullptr);
  const std::string aside = absl::StrCat(directory, ".damaged");
  if (disk.exists(aside)) RETURN_IF_ERROR(disk.remove_directory(aside));
  RETURN_IF_ERROR(disk.rename(directory, aside));
  return sync_directory(disk, parent_directory(directory));
}

absl::StatusOr<std::unique_ptr<MetadataStore>> open_rocksdb_store(const std::string& directory) {
  auto store = std::make_unique<RocksDbStore>(directory);
  RETURN_IF_ERROR(store->open());
  return store;
}

}  // namespace barnabas::storage
