#include "broker/api/data/fetch_call.h"

#include <algorithm>
#include <atomic>
#include <numeric>
#include <utility>

#include "broker/api/reader_pool.h"
#include "broker/partition/replica/repair_fetch.h"
#include "broker/quota/client_throttle.h"
#include "broker/replication/rate_limit.h"
#include "common/mutex.h"
#include "kafka/records/batch.h"

namespace barnabas::api {

using kafka::ErrorCode;
using kafka::FetchRequest;

class FetchWaiter final : public partition::Waiter {
 public:
  // The waiter for one item of a fetch without a session.
  struct OfItem final : partition::Waiter {
    FetchWaiter* whole = nullptr;

    void wake() override { whole->wake_item(*this); }
  };

  FetchWaiter(Executor& loop, std::weak_ptr<FetchCall> call, size_t items)
      : loop_(loop), call_(std::move(call)), items_(items) {
    for (OfItem& item : items_) item.whole = this;
  }

  OfItem& item(size_t index) { return items_[index]; }

  // Any thread. The call is accessed and destroyed only on its own loop.
  void wake() override {
    if (posted_.exchange(true)) return;
    loop_.post([call = call_] {
      if (const std::shared_ptr<FetchCall> alive = call.lock()) alive->read_or_wait();
    });
  }

  // Lets the next wake() post again. Returns true if take_woken() already has an item.
  bool rearm() EXCLUDES(mutex_) {
    posted_ = false;
    MutexLock lock(mutex_);
    return !woken_.empty();
  }

  // The indexes of the items that were woken since the last call.
  std::vector<size_t> take_woken() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return std::exchange(woken_, {});
  }

 private:
  void wake_item(const OfItem& item) EXCLUDES(mutex_) {
    {
      MutexLock lock(mutex_);
      woken_.push_back(static_cast<size_t>(&item - items_.data()));
    }
    wake();
  }

  Executor& loop_;
  const std::weak_ptr<FetchCall> call_;
  std::vector<OfItem> items_;
  std::atomic<bool> posted_{false};
  Mutex mutex_;
  std::vector<size_t> woken_ GUARDED_BY(mutex_);
};

namespace {

constexpr Duration kAskForRoomAgain = std::chrono::milliseconds(10);

// The offset after the last batch in `answer`, from which to watch for new records.
Offset offset_after(const partition::FetchResult& answer, Offset from) {
  if (answer.records.piped()) return answer.piped_end;
  kafka::BatchStream batches(answer.records.view());
  while (const auto batch = batches.next()) from = std::max(from, batch->next_offset());
  return from;
}

}  // namespace

FetchCall::FetchCall(Services& services, const Request& request, Responder responder)
    : services_(services),
      connection_(request.connection),
      access_(access_of(services, *connection_, "Fetch")),
      version_(request.version),
      received_(request.received),
      responder_(std::move(responder)) {
  by_repair_ = request.client_id == partition::kRepairClientId;
  if (request.client_id == replication::kThrottledClientId)
    throttle_ = services.partitions.leader_throttle();
}

FetchCall::~FetchCall() {
  if (session_ != nullptr) services_.fetch_sessions.finish(session_, connection_->loop->now());
}

void FetchCall::run(const FetchRequest& message) {
  ErrorCode error = identify(message);
  if (replica_.has_value()) connection_->is_broker = true;
  if (error == ErrorCode::kNone) error = open_session(message);
  if (error == ErrorCode::kNone && names_too_many(message)) {
    error = ErrorCode::kInvalidRequest;
    close_session();
  }
  // If the session does not fit, a full fetch continues without it, and an incremental one fails.
  if (error == ErrorCode::kNone && !session_fits(message)) {
    if (incremental_) error = ErrorCode::kFetchSessionIdNotFound;
    close_session();
  }
  if (error != ErrorCode::kNone) return refuse(error, message);

  read_committed_ = message.isolation_level == 1;
  rack_ = std::string(message.rack_id);
  min_bytes_ = static_cast<size_t>(std::max(message.min_bytes, 0));
  max_bytes_ = std::min(static_cast<size_t>(std::max(message.max_bytes, 0)),
                        services_.options.settings->fetch_max_bytes);
  if (quota::ClientThrottle* throttle = connection_->throttle.get()) {
    if (replica_.has_value()) throttle->exempt();
    max_bytes_ = std::min(max_bytes_, throttle->max_fetch_bytes());
  }
  min_bytes_ = std::min(min_bytes_, max_bytes_);
  const Duration wait = std::clamp<Duration>(std::chrono::milliseconds(message.max_wait_ms),
                                             Duration::zero(), services_.options.fetch_wait_max);
  deadline_ = connection_->loop->now() + wait;
  add_requested_partitions(message);
  begin({});
}

void FetchCall::begin(ReplicaWait wait) {
  find_replicas(0);
  // A follower has its own backoff, and its other partitions must not wait.
  if (!by_follower_) {
    for (const FetchItem& item : items_) wait.note(services_, item.at, item.args.leader_epoch);
  }
  if (wait.is_needed()) [[unlikely]] {
    responder_.keep(shared_from_this());
    // A fetch that does not wait for records still waits a little for its replica.
    return wait.start(services_, *connection_, std::max(deadline_, received_ + kMaxMetadataWait),
                      [weak = weak_from_this()](ReplicaWait next) {
                        if (const auto self = weak.lock()) self->begin(next);
                      });
  }
  if (!replica_.has_value()) throttle_ = nullptr;
  if (throttle_ != nullptr) apply_throttle();
  read_or_wait();
}

void FetchCall::apply_throttle() {
  for (const FetchItem& item : items_) {
    max_bytes_ = std::min(max_bytes_, throttle_->response_bytes(item.at.id));
  }
  const Instant now = connection_->loop->now();
  exhausted_ = throttle_->is_exhausted(now);
  if (!exhausted_) return;
  max_bytes_ = 0;
  deadline_ = now;
}

int32_t FetchCall::charge_throttle() {
  const Instant now = connection_->loop->now();
  for (const FetchItem& item : items_) {
    throttle_->charge(item.at.id, item.answer.records.size(), now);
  }
  return static_cast<int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(throttle_->pause(now)).count());
}

void FetchCall::read_or_wait() {
  if (done_ || on_reader_) return;
  note_woken_partitions();
  if (!worth_reading()) return wait_for_records();
  total_bytes_ = 0;
  urgent_ = false;
  if (has_room_to_read()) read_from(0);
}

bool FetchCall::has_room_to_read() {
  const Instant now = connection_->loop->now();
  // As in Kafka, a client over its quota gets no records, and its throttle time at once.
  if (const quota::ClientThrottle* throttle = connection_->throttle.get();
      throttle != nullptr && throttle->debt(metadata::kFetchQuota, now) > Duration::zero()) {
    room_ = {0, false};
    deadline_ = now;
    return true;
  }
  room_ = responder_.records_room();
  if (room_.bytes > 0 || now >= deadline_) return true;
  park();
  if (room_timer_.pending()) return false;
  room_timer_.after(kAskForRoomAgain, [this] { shared_from_this()->read_or_wait(); });
  return false;
}

void FetchCall::hold_records(size_t bytes) {
  if (std::exchange(held_bytes_, bytes) != bytes) responder_.hold_records(bytes);
}

void FetchCall::wait_for_records() {
  if (const Instant now = connection_->loop->now();
      !timer_.pending() && now < deadline_ && responder_.rests_instead(deadline_ - now)) {
    deadline_ = now;
    return read_or_wait();
  }
  if (!watch_changed()) return park();
  // A partition changed between the read and the watch. That is constant on busy partitions, so
  // post the next pass to let other tasks of this loop run.
  if (std::exchange(pass_posted_, true)) return;
  connection_->loop->post([self = shared_from_this()] {
    self->pass_posted_ = false;
    self->read_or_wait();
  });
}

// Whether to read now. A fetch that has too little only counts new bytes, until they are enough.
bool FetchCall::worth_reading() {
  // If nothing was found so far, a read covers only new records, which are usually enough.
  if (total_bytes_ == 0 || can_complete()) return true;
  for (const size_t index : changed_) {
    FetchItem& item = items_[index];
    // A woken partition whose replica is gone cannot be counted, and its error must be sent.
    if (item.at.replica == nullptr) return true;
    item.answer = count_new_bytes(item);
    urgent_ |= needs_immediate_response(item);
  }
  return can_complete();
}

partition::FetchResult FetchCall::count_new_bytes(FetchItem& item) {
  partition::FetchArgs args = item.args;
  args.count_from = item.counted;
  partition::FetchResult answer = item.at.replica->fetch(args);
  const size_t more = std::min<size_t>(answer.counted_bytes, item.limit_left);
  item.limit_left -= more;
  total_bytes_ += more;
  item.counted = std::max(item.counted, answer.readable_end);
  return answer;
}

void FetchCall::read_from(size_t first) {
  for (size_t i = first; i < items_.size(); ++i) {
    const size_t place = (start_ + i) % items_.size();
    FetchItem& item = items_[place];
    if (is_still_empty(place)) continue;
    if (item.at.replica == nullptr) {
      item.answer = {};
      item.answer.error = item.at.error;
      item.answer.leader = item.at.leader;
      urgent_ = true;
      continue;
    }
    const size_t most = std::min(max_bytes_, room_.bytes);
    const size_t left = most - std::min(most, total_bytes_);
    item.args.max_bytes = std::min(item.max_bytes, left);
    item.args.at_least_one =
        total_bytes_ == 0 && !exhausted_ && (room_.bytes > 0 || room_.has_one_batch);
    storage::ColdBytes cold;
    if (services_.readers != nullptr) item.args.cold = &cold;
    item.answer = item.at.replica->fetch(item.args);
    item.args.cold = nullptr;
    if (cold.missed()) return read_uncached(i, std::move(cold));
    count_read(item);
  }
  if (!can_complete()) count_the_rest();
  if (can_complete()) return finish();
  forget_records();
  changed_.resize(items_.size());
  std::iota(changed_.begin(), changed_.end(), size_t{0});
  wait_for_records();
}

// A consumer without a session names all its partitions in each request. Only the changed ones are
// read again, so that the others do not delay the response.
bool FetchCall::is_still_empty(size_t place) const {
  const FetchItem& item = items_[place];
  return item.watched && !replica_.has_value() && item.args.offset >= item.answer.readable_end &&
         !needs_immediate_response(item);
}

void FetchCall::count_read(const FetchItem& item) {
  total_bytes_ += item.answer.records.size();
  urgent_ |= needs_immediate_response(item);
}

// The reader thread gets copies, so the call is destroyed on its own loop if the client disconnects
// meanwhile. can_complete() and watch_changed() notice new records and the deadline afterwards.
void FetchCall::read_uncached(size_t turn, storage::ColdBytes cold) {
  on_reader_ = true;
  responder_.keep(shared_from_this());
  const size_t place = (start_ + turn) % items_.size();
  hold_records(total_bytes_ + items_[place].args.max_bytes);
  const std::weak_ptr<FetchCall> call = weak_from_this();
  const auto answer = std::make_shared<partition::FetchResult>();
  services_.readers->run(
      [call, answer, cold = std::move(cold), replica = items_[place].at.replica,
       args = items_[place].args] {
        if (call.expired()) return;
        cold.fetch();  // if that was an index, fetch() then waits for the records
        *answer = replica->fetch(args);
      },
      *connection_->loop,
      [call, answer, place, turn] {
        const std::shared_ptr<FetchCall> self = call.lock();
        if (self == nullptr) return;
        self->on_reader_ = false;
        self->items_[place].answer = std::move(*answer);
        self->count_read(self->items_[place]);
        self->room_.bytes = std::min(self->room_.bytes, self->responder_.records_room().bytes);
        self->read_from(turn + 1);
      });
}

// Whole batches rarely fill a limit exactly, and a read may stop before the log end. Count the
// unread bytes too, or a fetch whose min_bytes equals its limit would wait until its deadline.
void FetchCall::count_the_rest() {
  for (FetchItem& item : items_) {
    item.limit_left = item.max_bytes - std::min(item.max_bytes, item.answer.records.size());
    item.counted = offset_after(item.answer, item.args.offset);
    if (item.counted < item.answer.readable_end) count_new_bytes(item);
  }
}

// The records are read again before the response. Keeping them while parked would pin memory that
// the log accounts as free.
void FetchCall::forget_records() {
  for (FetchItem& item : items_) item.answer.records = Buffer();
  hold_records(0);
}

bool FetchCall::needs_immediate_response(const FetchItem& item) const {
  return item.answer.error != ErrorCode::kNone || item.answer.diverging.has_value() ||
         item.answer.preferred != kNoBroker || item.answer.in_older_segment ||
         log_start_advanced(item);
}

bool FetchCall::has_no_partitions() const {
  return session_ != nullptr ? session_->partitions().empty() : items_.empty();
}

void FetchCall::note_woken_partitions() {
  if (incremental_) return note_woken_in_session();
  if (waiter_ == nullptr) return;
  for (const size_t index : waiter_->take_woken()) {
    items_[index].watched = false;
    changed_.push_back(index);
  }
}

// A quiet partition that has been woken becomes an item of this call.
void FetchCall::note_woken_in_session() {
  const size_t known = items_.size();
  const std::vector<size_t> woken = session_->woken();
  if (woken.empty()) return;
  if (item_at_place_.empty()) {
    for (size_t index = 0; index < known; ++index) item_at_place_[items_[index].place] = index;
  }
  for (const size_t place : woken) {
    const auto [entry, is_new] = item_at_place_.try_emplace(place, items_.size());
    if (is_new) add_from_session(place);
    changed_.push_back(entry->second);
  }
  if (items_.size() > known) find_replicas(known);
}

bool FetchCall::can_complete() const {
  return urgent_ || has_no_partitions() || total_bytes_ >= min_bytes_ ||
         connection_->loop->now() >= deadline_;
}

bool FetchCall::watch_changed() {
  if (waiter_ == nullptr) {
    waiter_ = std::make_shared<FetchWaiter>(*connection_->loop, weak_from_this(),
                                            incremental_ ? 0 : items_.size());
  }
  bool news = waiter_->rearm();
  if (incremental_) news |= session_->news().call(waiter_);
  const bool covers_all = changed_.size() >= items_.size();
  std::erase_if(changed_, [this](size_t index) {
    return incremental_ ? watch_in_session(items_[index]) : watch_item(index);
  });
  if (news || !changed_.empty()) return true;
  // Quiet partitions leave the call, but only after a pass that has visited all items anyway.
  if (incremental_ && covers_all) {
    std::erase_if(
        items_, [this](const FetchItem& item) { return session_->partitions()[item.place].quiet; });
    item_at_place_.clear();
  }
  return false;
}

bool FetchCall::watch_item(size_t index) {
  FetchItem& item = items_[index];
  if (item.watched) return true;
  partition::FetchArgs args = item.args;
  args.offset = item.counted;
  const std::shared_ptr<partition::Waiter> waiter(waiter_, &waiter_->item(index));
  item.watched = !item.at.replica->watch(args, waiter);
  return item.watched;
}

bool FetchCall::watch_in_session(const FetchItem& item) {
  SessionPartition& entry = session_->partitions()[item.place];
  if (entry.watcher == nullptr) entry.watcher = session_->news().watcher(entry.id);
  if (!entry.watched) {
    partition::FetchArgs args = item.args;
    args.offset = item.counted;
    entry.watched = !item.at.replica->watch(args, entry.watcher);
  }
  const bool told = item.answer.high_watermark >= item.args.offset && !belongs_in_response(item);
  const bool has_records = item.args.offset < item.answer.readable_end;
  if (entry.watched && told && !has_records) session_->set_quiet(item.place, true);
  if (item.answer.out_of_sync) session_->recheck(entry.id);
  return entry.watched;
}

void FetchCall::park() {
  if (timer_.pending()) return;
  parked_ = connection_->loop->now();
  timer_.at(deadline_, [this] { shared_from_this()->read_or_wait(); });
  responder_.keep(shared_from_this());
}

// Whether the log start offset has advanced since it was last sent to this follower.
bool FetchCall::log_start_advanced(const FetchItem& item) const {
  if (!replica_.has_value() || !incremental_) return false;
  const SessionPartition& told = session_->partitions()[item.place];
  return told.told_log_start != kNoOffset && told.told_log_start < item.answer.log_start;
}

}  // namespace barnabas::api
