// The part of ShareCall that acquires records. It makes a pass over the partitions at the start,
// after each wake-up, and at the deadline. The first pass that acquires a record is the last.

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/api/reader_pool.h"
#include "broker/api/share/share_call.h"
#include "broker/quota/client_throttle.h"

namespace barnabas::api {

using kafka::ErrorCode;

class ShareWaiter final : public partition::Waiter {
 public:
  ShareWaiter(Executor& loop, std::weak_ptr<ShareCall> call)
      : loop_(loop), call_(std::move(call)) {}

  void wake() override {
    if (woken_.exchange(true, std::memory_order_acq_rel)) return;
    loop_.post([weak = call_] {
      const std::shared_ptr<ShareCall> call = weak.lock();
      if (call == nullptr) return;
      call->collect();
      call->finish_or_wait();
    });
  }

 private:
  Executor& loop_;
  const std::weak_ptr<ShareCall> call_;
  std::atomic<bool> woken_{false};
};

void ShareCall::begin_fetch() {
  fetch_number_ = ++session_->fetches;
  if (message_.max_records <= 0 || message_.max_bytes <= 0) return;
  if (std::ranges::none_of(items_, &ShareItem::fetched)) return;
  max_bytes_ = std::min(static_cast<size_t>(message_.max_bytes),
                        services_.options.settings->fetch_max_bytes);
  if (const quota::ClientThrottle* throttle = connection_->throttle.get()) {
    max_bytes_ = std::min(max_bytes_, throttle->max_fetch_bytes());
  }
  first_ = fetch_number_ + session_->member;
  collecting_ = true;
  collect();
}

void ShareCall::collect() {
  if (!collecting_ || on_reader_) return;
  waiter_.reset();
  held_ = false;
  const auto begin_pass = [&] {
    for (ShareItem& item : items_) {
      item.acquisition = {.member = session_->member, .exact = message_.record_limit};
      item.reads = 0;
      item.log_end.reset();
    }
  };
  if (!has_room_to_read()) return;
  begin_pass();
  if (message_.min_bytes > 1 && loop_.now() < deadline_) {
    if (!has_min_bytes()) return end_pass();
    begin_pass();
  }
  turn_ = 0;
  continue_pass();
}

// Without memory for records, the call waits for its deadline, where it may still get one batch.
bool ShareCall::has_room_to_read() {
  const Instant now = loop_.now();
  const quota::ClientThrottle* throttle = connection_->throttle.get();
  const bool is_in_debt =
      throttle != nullptr && throttle->debt(metadata::kFetchQuota, now) > Duration::zero();
  const RecordsRoom room = responder_.records_room();
  room_bytes_ = std::min(std::max<size_t>(room.bytes, 1), max_bytes_);
  if (!is_in_debt && (room.bytes > 0 || (now >= deadline_ && room.has_one_batch))) return true;
  if (is_in_debt || now >= deadline_) collecting_ = false;
  return false;
}

std::optional<partition::FetchArgs> ShareCall::plan_read(ShareItem& item) {
  if (!item.fetched || item.error != ErrorCode::kNone) return std::nullopt;
  if (item.runner->stopped()) {
    item.error = ErrorCode::kNotLeaderOrFollower;
    return std::nullopt;
  }
  if (item.reads == 0) item.acquisition.wanted = message_.max_records - records_;
  share::PartitionRunner::Plan plan = item.runner->plan(item.acquisition, item.attached);
  if (item.reads++ == 0) item.version = plan.version;
  item.load_error = plan.load_error;
  item.looks_ahead = plan.looks_ahead;
  return std::move(plan.read);
}

// As in Kafka, all bytes from the first available record on count.
bool ShareCall::has_min_bytes() {
  uint64_t bytes = 0;
  for (ShareItem& item : items_) {
    item.log_end = plan_read(item);
    if (!item.log_end.has_value()) continue;
    partition::FetchArgs args = *item.log_end;
    args.count_from = args.offset;
    const partition::FetchResult answer = item.runner->replica().fetch(args);
    if (answer.error != ErrorCode::kNone) return true;  // the read pass handles the error
    bytes += answer.counted_bytes;
    item.log_end->offset = std::max(args.offset, answer.readable_end);
  }
  return bytes >= std::min(static_cast<size_t>(message_.min_bytes), max_bytes_);
}

void ShareCall::continue_pass() {
  for (; turn_ < items_.size(); ++turn_) {
    while (read(current())) {
    }
    if (on_reader_) return;
  }
  end_pass();
}

bool ShareCall::read(ShareItem& item) {
  if (records_ >= message_.max_records || (bytes_ > 0 && bytes_ >= room_bytes_) ||
      item.reads >= kMaxReadsPerPass) {
    return false;
  }
  std::optional<partition::FetchArgs> args = plan_read(item);
  if (!args.has_value()) return false;
  args->max_bytes = std::min(args->max_bytes, room_bytes_ - bytes_);
  // Otherwise a batch that is larger than the estimate would be left for a later fetch.
  args->at_least_one = true;
  storage::ColdBytes cold;
  if (services_.readers != nullptr) args->cold = &cold;
  const partition::FetchResult answer = item.runner->replica().fetch(*args);
  args->cold = nullptr;
  if (!cold.missed()) return handle_read_result(item, *args, answer);

  on_reader_ = true;
  responder_.hold_records(bytes_ + args->max_bytes);
  const auto late = std::make_shared<partition::FetchResult>();
  services_.readers->run(
      [weak = weak_from_this(), late, cold = std::move(cold), args = *args,
       replica = item.runner->replica().shared_from_this()] {
        if (weak.expired()) return;
        cold.fetch();
        *late = replica->fetch(args);
      },
      loop_,
      [weak = weak_from_this(), late, args = *args] {
        const std::shared_ptr<ShareCall> self = weak.lock();
        if (self == nullptr) return;
        self->on_reader_ = false;
        if (!self->handle_read_result(self->current(), args, *late)) ++self->turn_;
        self->continue_pass();
        self->finish_or_wait();
      });
  return false;
}

bool ShareCall::handle_read_result(ShareItem& item, const partition::FetchArgs& args,
                                   const partition::FetchResult& answer) {
  if (session_->fetches != fetch_number_) return false;
  const bool out_of_range = answer.error == ErrorCode::kOffsetOutOfRange;
  if (out_of_range && args.offset < answer.log_start) {
    item.runner->log_start_moved(answer.log_start);
    return true;
  }
  if (answer.error != ErrorCode::kNone && !out_of_range) {
    const bool deposed = answer.error == ErrorCode::kFencedLeaderEpoch ||
                         answer.error == ErrorCode::kUnknownLeaderEpoch;
    item.error = deposed ? ErrorCode::kNotLeaderOrFollower : answer.error;
    return false;
  }
  if (answer.records.empty()) {
    item.log_end = args;
    return false;
  }
  if (item.looks_ahead) {
    item.runner->look_ahead(args.offset, answer, connection_->user());
    return true;
  }
  // Only the first batch of a response may exceed its limit.
  if (bytes_ > 0 && answer.records.size() > room_bytes_ - bytes_) return false;
  const int64_t records_before = item.acquisition.count;
  const size_t bytes_before = total_size(item.records);
  if (!item.runner->acquire(item.acquisition, received_, args.offset, answer, item.records)) {
    held_ = true;
    return false;
  }
  records_ += item.acquisition.count - records_before;
  bytes_ += total_size(item.records) - bytes_before;
  return true;
}

// Extended while `held_`, or a client whose wait is shorter than a write would never get a record.
Instant ShareCall::collection_deadline() const {
  return held_ ? deadline_ + services_.shares->settings().write_timeout : deadline_;
}

void ShareCall::end_pass() {
  responder_.hold_records(bytes_);
  const Instant now = loop_.now();
  if (std::ranges::any_of(items_, [](const ShareItem& item) {
        return item.fetched && item.error != ErrorCode::kNone;
      })) {
    MutexLock lock(session_->mutex);
    deadline_ = std::min(deadline_, std::max(now, session_->error_sent_at + kErrorInterval));
    if (now >= deadline_) session_->error_sent_at = now;
  }
  if (records_ > 0 || now >= collection_deadline() || session_->fetches != fetch_number_) {
    collecting_ = false;
    return;
  }
  waiter_ = std::make_shared<ShareWaiter>(loop_, weak_from_this());
  for (const ShareItem& item : items_) {
    if (!item.fetched || item.error != ErrorCode::kNone) continue;
    if (item.reads >= kMaxReadsPerPass || item.runner->watch(item.version, waiter_) ||
        (item.log_end.has_value() && item.runner->replica().watch(*item.log_end, waiter_))) {
      return waiter_->wake();
    }
  }
}

}  // namespace barnabas::api
