// The part of PartitionRunner that fetches and acknowledgements call.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <utility>

#include "broker/share/service/partition_runner.h"
#include "common/probe.h"
#include "kafka/records/batch.h"

namespace barnabas::share {
namespace {

struct BatchIndex {
  std::vector<LogBatch> batches;
  std::vector<size_t> positions = {0};  // of each batch, and of the end of the last
};

BatchIndex index_batches(const partition::FetchResult& read) {
  absl::flat_hash_map<int64_t, std::vector<const storage::AbortedTransaction*>> aborted;
  for (const auto& transaction : read.aborted) {
    aborted[transaction.producer.value()].push_back(&transaction);
  }
  const auto is_aborted = [&](const kafka::BatchView& batch) {
    const auto found = aborted.find(batch.producer_id().value());
    return found != aborted.end() && std::ranges::any_of(found->second, [&](const auto* one) {
             return one->first <= batch.base_offset() && batch.base_offset() <= one->last;
           });
  };
  BatchIndex index;
  kafka::BatchStream stream(read.records.view());
  while (index.batches.size() < PartitionRunner::kMaxBatchesPerRead) {
    const std::optional<kafka::BatchView> batch = stream.next();
    if (!batch.has_value()) break;
    const bool hidden = batch->control() || batch->record_count() <= 0 ||
                        (batch->transactional() && is_aborted(*batch));
    const int64_t first = batch->base_offset().value();
    const int64_t end = batch->next_offset().value();
    index.batches.push_back({first, end, !hidden, batch->max_timestamp(),
                             static_cast<int32_t>(end - first - batch->record_count())});
    index.positions.push_back(index.positions.back() + batch->size());
  }
  return index;
}

// Adds one slice for each run of batches that overlap `ranges`.
void slice_batches(const Buffer& bytes, const BatchIndex& index,
                   std::span<const AcquiredRange> ranges, BufferChain& into) {
  const size_t count = index.batches.size();
  size_t run = count;  // the first batch of the open run
  for (size_t i = 0; i <= count; ++i) {
    while (i < count && !ranges.empty() && ranges.front().end <= index.batches[i].first) {
      ranges = ranges.subspan(1);
    }
    const bool wanted = i < count && !ranges.empty() && ranges.front().first < index.batches[i].end;
    if (wanted) {
      run = std::min(run, i);
    } else if (run < count) {
      into.push_back(bytes.slice(index.positions[run], index.positions[i] - index.positions[run]));
      run = count;
    }
  }
}

// Locks are not stored.
bool changes_stored_state(std::span<const Ack> acks) {
  INJECTED_BUG("share: an acknowledgement is confirmed before it is stored", return false);
  return std::ranges::any_of(acks, [](const Ack& ack) { return ack.type != AckType::kRenew; });
}

}  // namespace

bool PartitionRunner::confirmed(Instant since) {
  if (active_->writer.confirm(since)) return true;
  active_->fetch_is_held = true;
  after_change();
  return false;
}

std::optional<SharePartition::Read> PartitionRunner::next_scan() {
  if (active_->scanning) return std::nullopt;
  const SharePartition& partition = active_->partition;
  const std::optional<SharePartition::Read> read = partition.next_scan();
  if (read.has_value() && read->from >= partition.look_ahead_end() &&
      partition.look_ahead_size() >= kMinLookAhead / 2 && loop_.now() < active_->memory_retry_at) {
    active_->fetch_is_held = true;  // the next write may shrink the look-ahead
    return std::nullopt;
  }
  return read;
}

PartitionRunner::Plan PartitionRunner::plan(const Acquisition& acquisition, Instant attached) {
  const bool delays = delays_.load(std::memory_order_relaxed);
  const Offset log_end = delays ? replica_->view().high_watermark : kNoOffset;
  MutexLock lock(mutex_);
  used_at_ = loop_.now();
  Plan out{.load_error = load_error_, .version = version_};
  if (active_ == nullptr) return out;
  active_->partition.note_log_end(log_end.value(), used_at_);
  active_->partition.note_fetch(acquisition.member, used_at_);
  if (!confirmed(attached)) return out;
  std::optional<SharePartition::Read> read = active_->partition.next_read(acquisition);
  out.looks_ahead = !read.has_value();
  if (out.looks_ahead) read = next_scan();
  if (!read.has_value()) return out;
  out.read = fetch_args(*read, out.looks_ahead ? kMaxScanBytes : kMaxReadBytes);
  return out;
}

partition::FetchArgs PartitionRunner::fetch_args(SharePartition::Read read,
                                                 size_t max_bytes) const {
  partition::FetchArgs args;
  args.offset = Offset{read.from};
  args.leader_epoch = epoch_;
  args.read_committed = settings_.read_committed;
  // A little more than the estimate, because a second read means a copy of both.
  const size_t bytes = static_cast<size_t>(read.offsets) * bytes_per_offset_;
  args.max_bytes = std::min(bytes + bytes / 16 + bytes_per_batch_, max_bytes);
  return args;
}

bool PartitionRunner::has_lease(Instant received) {
  INJECTED_BUG("share: a leader delivers without a lease", return true);
  return confirmed(received - kLease);
}

bool PartitionRunner::acquire(Acquisition& acquisition, Instant received, Offset from,
                              const partition::FetchResult& read, BufferChain& records) {
  const BatchIndex index = index_batches(read);
  CHECK(!index.batches.empty()) << "the log has returned a partial batch";
  const size_t known = acquisition.ranges.size();
  {
    MutexLock lock(mutex_);
    if (active_ == nullptr || !has_lease(received)) return false;
    const int64_t offsets = index.batches.back().end - index.batches.front().first;
    bytes_per_offset_ = index.positions.back() / static_cast<size_t>(offsets) + 1;
    bytes_per_batch_ = index.positions.back() / index.batches.size();
    const std::optional<int64_t> rescan_from =
        active_->partition.acquire(acquisition, from.value(), index.batches, now());
    if (rescan_from.has_value()) rescan(*rescan_from, read.records, index.batches);
    after_change();
  }
  slice_batches(read.records, index, std::span(acquisition.ranges).subspan(known), records);
  return true;
}

void PartitionRunner::look_ahead(Offset from, const partition::FetchResult& read,
                                 const std::string& user) {
  ScanJob job{read.records, index_batches(read).batches, from.value()};
  CHECK(!job.batches.empty()) << "the log has returned a partial batch";
  MutexLock lock(mutex_);
  const auto wanted = active_ == nullptr ? std::nullopt : next_scan();
  if (!wanted.has_value() || wanted->from != job.from) return;
  Active& active = *active_;
  job.end = active.partition.scan_end(job.from, job.batches, now());
  after_change();
  if (job.end <= job.from) return;
  job.enough = static_cast<size_t>(wanted->offsets);
  job.most = static_cast<size_t>(std::min(job.end - job.from, SharePartition::kMaxScanRecords));
  if (!active.charge.has_value()) {
    active.charge.emplace(links_->services().memory.get(), MemoryUse::kCoordinators, user);
  }
  const auto size = static_cast<size_t>(active.partition.look_ahead_size());
  // room() ends at half of the user's share, which leaves the rest to its groups and offsets.
  if (job.most * KeyOrder::kBytesPerRecord + job.bytes.size() > active.charge->room()) {
    active.charge->count_refusal();
    active.memory_retry_at = loop_.now() + kMaxRetry;
    if (size >= kMinLookAhead / 2) {
      active.partition.note_memory_limit(active.partition.look_ahead_size());
      return after_change();
    }
    active.partition.note_memory_limit(kMinLookAhead);
    job.most = kMinLookAhead - size;
  } else {
    active.partition.note_memory_limit(kEndless);
  }
  active.charge->set((size + job.most) * KeyOrder::kBytesPerRecord + job.bytes.size());
  start_scan(std::move(job));
}

void PartitionRunner::rescan(int64_t from, const Buffer& bytes,
                             const std::vector<LogBatch>& batches) {
  Active& active = *active_;
  if (active.scanning) return;
  const int64_t end = std::min(batches.back().end, active.partition.look_ahead_end());
  const auto most = static_cast<size_t>(std::min(end - from, SharePartition::kMaxScanRecords));
  // The budget cannot refuse this scan, because it lets the look-ahead shrink.
  if (active.charge.has_value()) {
    active.charge->set(active.charge->bytes() + bytes.size() + most * sizeof(KeyScan::Record));
  }
  start_scan(
      {.bytes = bytes, .batches = batches, .from = from, .end = end, .enough = most, .most = most});
}

void PartitionRunner::log_check_returned(Offset from, const partition::FetchResult& read) {
  const std::vector<LogBatch> batches = index_batches(read).batches;
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  if (read.error != kafka::ErrorCode::kNone || batches.empty()) {
    active_->reread_at = Instant::min();
    return continue_log_check(std::nullopt);
  }
  const std::optional<int64_t> rescan_from = active_->partition.check_log(from.value(), batches);
  if (rescan_from.has_value()) {
    active_->reread_at = Instant::min();  // a check that continues at offset 0 looks like a new one
    rescan(*rescan_from, read.records, batches);
  }
  continue_log_check(rescan_from.value_or(batches.back().end));
}

void PartitionRunner::log_start_moved(Offset log_start) {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  active_->partition.log_start_moved(log_start.value());
  after_change();
}

bool PartitionRunner::watch(uint64_t version, const std::weak_ptr<partition::Waiter>& waiter) {
  MutexLock lock(mutex_);
  if (version != version_ || stopped()) return true;
  if (waiters_.size() == waiters_.capacity()) {
    std::erase_if(waiters_, [](const auto& one) { return one.expired(); });
  }
  waiters_.push_back(waiter);
  return false;
}

std::optional<kafka::ErrorCode> PartitionRunner::acknowledge(MemberId member,
                                                             std::span<const Ack> acks,
                                                             Executor& loop, AckDone done) {
  using kafka::ErrorCode;
  MutexLock lock(mutex_);
  used_at_ = loop_.now();
  if (active_ == nullptr) {
    return stopped() ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kInvalidRecordState;
  }
  if (active_->acks.size() >= kMaxOpenAcks) return ErrorCode::kCoordinatorNotAvailable;
  ErrorCode error = active_->partition.acknowledge(member, acks, now());
  if (error != ErrorCode::kNone) {
    const std::vector<Ack> rest = active_->timed_out.without_retries(member, acks);
    error = active_->partition.acknowledge(member, rest, now());
  }
  if (error != ErrorCode::kNone) return error;
  const bool waits = changes_stored_state(acks);
  if (waits) active_->acks.push_back({active_->writer.request(), &loop, std::move(done)});
  after_change();
  return waits ? std::nullopt : std::optional(ErrorCode::kNone);
}

uint64_t PartitionRunner::generation() const {
  MutexLock lock(mutex_);
  return generation_;
}

void PartitionRunner::ack_timed_out(MemberId member, std::span<const Ack> acks,
                                    uint64_t generation) {
  MutexLock lock(mutex_);
  if (active_ != nullptr && generation == generation_) active_->timed_out.add(member, acks);
}

void PartitionRunner::release(MemberId member, bool back_off) {
  MutexLock lock(mutex_);
  if (active_ == nullptr) return;
  active_->timed_out.forget(member);
  active_->partition.release(member, back_off, now());
  after_change();
}

bool PartitionRunner::holds_locks(MemberId member) const {
  MutexLock lock(mutex_);
  return active_ != nullptr && active_->partition.holds_locks(member);
}

}  // namespace barnabas::share
