#include "broker/api/data/fetch_call.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "broker/api/addresses.h"
#include "broker/api/brokers_only.h"
#include "broker/api/reader_pool.h"
#include "broker/quota/client_throttle.h"
#include "broker/replication/rate_limit.h"
#include "kafka/extensions/on_disk.h"
#include "kafka/records/batch.h"

namespace barnabas::api {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;

class FetchWaiter final : public partition::Waiter {
 public:
  FetchWaiter(Executor& loop, std::weak_ptr<FetchCall> call)
      : loop_(loop), call_(std::move(call)) {}

  // The call is touched on its loop only, where it also dies.
  void wake() override {
    if (woken_.exchange(true, std::memory_order_acq_rel)) return;
    loop_.post([call = call_] {
      if (const std::shared_ptr<FetchCall> alive = call.lock()) alive->go_on();
    });
  }

 private:
  Executor& loop_;
  const std::weak_ptr<FetchCall> call_;
  std::atomic<bool> woken_{false};
};

namespace {

// The offset behind the batches in `records`, to watch for what comes after them.
Offset behind(const Buffer& records, Offset from) {
  kafka::BatchStream batches(records.view());
  while (const auto batch = batches.next()) from = std::max(from, batch->next_offset());
  return from;
}

// Asks the authorizer once for consecutive partitions of a topic.
class TopicReadCheck {
 public:
  TopicReadCheck(const acl::Access& access, bool follower)
      : access_(access), needed_(!follower && !access.unrestricted()) {}

  bool operator()(std::string_view topic) {
    if (needed_ && topic != last_) {
      last_ = topic;
      allowed_ = access_.check(acl::Operation::kRead, acl::Resource::kTopic, topic);
    }
    return allowed_;
  }

 private:
  const acl::Access& access_;
  const bool needed_;
  std::optional<std::string_view> last_;
  bool allowed_ = true;
};

}  // namespace

FetchCall::FetchCall(Services& services, const Request& request, Responder responder)
    : services_(services),
      connection_(request.connection),
      access_(access_of(services, *connection_, "Fetch")),
      version_(request.version),
      received_(request.received),
      responder_(std::move(responder)) {
  if (request.client_id == replication::kThrottledClientId)
    throttle_ = services.partitions.leader_throttle();
}

FetchCall::~FetchCall() {
  if (timer_ != 0) connection_->loop->cancel(timer_);
  if (session_ != nullptr) services_.fetch_sessions.finish(session_, connection_->loop->now());
}

ErrorCode FetchCall::identify(const FetchRequest& message) {
  const int32_t id = version_ >= 15 ? message.replica_state.replica_id : message.replica_id;
  by_follower_ = id >= 0;
  if (!by_follower_) return ErrorCode::kNone;
  if (!may_act_as_broker(services_, *connection_, id, "Fetch") ||
      !access_.check(acl::Operation::kClusterAction, acl::Resource::kCluster)) {
    return ErrorCode::kClusterAuthorizationFailed;
  }
  // Without an epoch (before version 15) anybody could claim to be a broker.
  if (version_ < 15) return ErrorCode::kClusterAuthorizationFailed;
  services_.session.with_image([&](const metadata::Image& image) {
    replica_ = api::identify(image, BrokerId{id}, BrokerEpoch{message.replica_state.replica_epoch});
  });
  return replica_.has_value() ? ErrorCode::kNone : ErrorCode::kStaleBrokerEpoch;
}

ErrorCode FetchCall::open_session(const FetchRequest& message) {
  if (version_ < 7 || message.session_epoch == -1) {
    if (version_ >= 7 && message.session_id != 0) {
      services_.fetch_sessions.close(message.session_id);
    }
    return ErrorCode::kNone;
  }
  const std::optional<BrokerId> owner =
      replica_.has_value() ? std::optional<BrokerId>(replica_->broker) : std::nullopt;
  const Instant now = connection_->loop->now();
  if (message.session_epoch == 0) {
    if (message.session_id != 0) services_.fetch_sessions.close(message.session_id);
    // By name there would be two kinds of sessions; whoever speaks an older version loses only
    // speed by going without.
    if (version_ >= 13) session_ = services_.fetch_sessions.open(owner, now);
    return ErrorCode::kNone;
  }
  if (version_ < 13) return ErrorCode::kFetchSessionIdNotFound;
  FetchSessions::Held held =
      services_.fetch_sessions.begin(message.session_id, message.session_epoch, owner, now);
  session_ = std::move(held.session);
  incremental_ = session_ != nullptr;
  return held.error;
}

// A name is short, and what is kept for it is long, and stays for as long as the fetch or its
// session does. Nobody reads more partitions than there are, but for some that were just deleted.
bool FetchCall::names_too_many(const FetchRequest& message) const {
  constexpr size_t kAlwaysTaken = 10'000;
  size_t named = session_ == nullptr ? 0 : session_->partitions().size();
  for (const FetchRequest::FetchTopic& topic : message.topics) named += topic.partitions.size();
  if (named <= kAlwaysTaken) return false;
  size_t there = 0;
  services_.session.with_image(
      [&](const metadata::Image& image) { there = image.partition_count(); });
  return named > kAlwaysTaken + 2 * there;
}

void FetchCall::take_from_message(const FetchRequest& message) {
  for (const FetchRequest::FetchTopic& topic : message.topics) {
    for (const FetchRequest::FetchPartition& asked : topic.partitions) {
      if (session_ != nullptr) {
        SessionPartition entry;
        entry.id = {topic.topic_id, PartitionIndex{asked.partition}};
        entry.offset = Offset{asked.fetch_offset};
        entry.leader_epoch = LeaderEpoch{asked.current_leader_epoch};
        entry.last_fetched_epoch = LeaderEpoch{asked.last_fetched_epoch};
        entry.log_start = Offset{asked.log_start_offset};
        entry.max_bytes = asked.partition_max_bytes;
        entry.directory = asked.replica_directory_id;
        entry.on_disk = kafka::says_on_disk(asked.unknown_tags);
        session_->set(entry);
        continue;
      }
      FetchItem& item = items_.emplace_back();
      item.topic = std::string(topic.topic);
      item.topic_id = topic.topic_id;
      item.index = asked.partition;
      item.max_bytes = static_cast<size_t>(std::max(asked.partition_max_bytes, 0));
      item.args.offset = Offset{asked.fetch_offset};
      item.args.leader_epoch = LeaderEpoch{asked.current_leader_epoch};
      item.args.last_fetched_epoch = LeaderEpoch{asked.last_fetched_epoch};
      item.args.log_start = Offset{asked.log_start_offset};
      item.args.replica = replica_;
      if (replica_.has_value() && !asked.replica_directory_id.is_none()) {
        item.args.replica->directory = asked.replica_directory_id;
        item.args.on_disk = kafka::says_on_disk(asked.unknown_tags);
      }
    }
  }
  if (session_ == nullptr) return;
  for (const FetchRequest::ForgottenTopic& topic : message.forgotten_topics_data) {
    for (int32_t index : topic.partitions) {
      session_->forget({topic.topic_id, PartitionIndex{index}});
    }
  }
  take_from_session();
}

// The first answer of a session names everything.
void FetchCall::take_from_session() {
  const std::vector<size_t> awake = session_->awake(connection_->loop->now());
  items_.reserve(awake.size());
  for (const size_t place : awake) add_from_session(place);
  if (incremental_) start_ = session_->next_start();
}

void FetchCall::add_from_session(size_t place) {
  const SessionPartition& entry = session_->partitions()[place];
  FetchItem& item = items_.emplace_back();
  item.place = place;
  item.topic_id = entry.id.topic;
  item.index = entry.id.index.value();
  item.max_bytes = static_cast<size_t>(std::max(entry.max_bytes, 0));
  item.limit_left = item.max_bytes;
  item.args.offset = item.counted = entry.offset;
  item.args.leader_epoch = entry.leader_epoch;
  item.args.last_fetched_epoch = entry.last_fetched_epoch;
  item.args.log_start = entry.log_start;
  item.args.on_disk = entry.on_disk;
  item.args.replica = replica_;
  if (replica_.has_value() && !entry.directory.is_none()) {
    item.args.replica->directory = entry.directory;
  }
}

void FetchCall::find_replicas(size_t first) {
  const absl::Span<FetchItem> items = absl::MakeSpan(items_).subspan(first);
  services_.session.with_image([&](const metadata::Image& image) {
    // Each request of a session is checked again, so a revoked permission ends its reads.
    TopicReadCheck may_read(access_, by_follower_);
    for (FetchItem& item : items) {
      const metadata::TopicImage* topic =
          version_ >= 13 ? image.topic(item.topic_id) : image.topic_by_name(item.topic);
      if ((topic != nullptr || version_ < 13) &&
          !may_read(topic != nullptr ? topic->name : item.topic)) {
        item.at.error = ErrorCode::kTopicAuthorizationFailed;
        continue;
      }
      item.at = seek(topic, item.index);
      if (topic == nullptr && version_ >= 13) item.at.error = ErrorCode::kUnknownTopicId;
      // KIP-110: where the topic itself says zstd. Where producers choose, the client may well know
      // it: aiokafka before 0.14 reads zstd and speaks version 4.
      if (version_ < 10 && topic != nullptr &&
          metadata::topic_settings(image, topic->name, services_.options.self,
                                   services_.options.topic_defaults)
                  .compression_type == "zstd") {
        item.at.error = ErrorCode::kUnsupportedCompressionType;
      }
      if (item.at.error == ErrorCode::kNone) find_nearby(image, item);
    }
  });
  for (FetchItem& item : items) {
    find_replica(services_, item.at);
    item.args.asked = received_;
    item.args.read_committed = read_committed_;
    item.args.any_replica = !replica_.has_value() && version_ >= 11;
  }
}

// KIP-392: the in-sync replicas in the consumer's rack. Where this broker is in it, or nobody is,
// there is nothing to prefer.
void FetchCall::find_nearby(const metadata::Image& image, FetchItem& item) {
  if (rack_.empty() || replica_.has_value() || !services_.options.rack_aware_fetch) return;
  const metadata::PartitionImage* state = image.partition(item.at.id);
  for (const BrokerId member : state->in_sync) {
    const metadata::BrokerImage* broker = image.broker(member);
    if (broker == nullptr || broker->fenced || broker->rack != rack_) continue;
    // A client would not find it, and ask here again without end.
    if (!has_listener(*broker, connection_->listener)) continue;
    if (member == services_.options.self) return item.args.nearby.clear();
    item.args.nearby.push_back(member);
  }
}

void FetchCall::run(const FetchRequest& message) {
  ErrorCode error = identify(message);
  if (error == ErrorCode::kNone) error = open_session(message);
  if (error == ErrorCode::kNone && names_too_many(message)) {
    error = ErrorCode::kInvalidRequest;
    if (session_ != nullptr) {
      const int32_t id = session_->id();
      services_.fetch_sessions.finish(session_, connection_->loop->now());
      session_.reset();
      services_.fetch_sessions.close(id);
    }
  }
  if (error != ErrorCode::kNone) return refuse(error, message);

  read_committed_ = message.isolation_level == 1;
  rack_ = std::string(message.rack_id);
  min_bytes_ = static_cast<size_t>(std::max(message.min_bytes, 0));
  max_bytes_ = std::min(static_cast<size_t>(std::max(message.max_bytes, 0)),
                        services_.options.fetch_max_bytes);
  if (quota::ClientThrottle* throttle = connection_->throttle.get()) {
    if (replica_.has_value()) throttle->exempt();
    max_bytes_ = std::min(max_bytes_, throttle->max_fetch_bytes());
  }
  min_bytes_ = std::min(min_bytes_, max_bytes_);
  const Duration wait = std::clamp<Duration>(std::chrono::milliseconds(message.max_wait_ms),
                                             Duration::zero(), services_.options.fetch_wait_max);
  deadline_ = connection_->loop->now() + wait;
  take_from_message(message);
  find_replicas(0);
  if (!replica_.has_value()) throttle_ = nullptr;
  if (throttle_ != nullptr) apply_throttle();
  go_on();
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

void FetchCall::go_on() {
  if (done_ || on_reader_) return;
  take_news();
  if (!worth_reading()) return wait_for_records();
  total_bytes_ = 0;
  urgent_ = false;
  read_from(0);
}

void FetchCall::wait_for_records() {
  if (!watch_all()) return park();
  // What came between looking and watching is news. On busy partitions there always is some, and
  // others of this loop are not to wait for the end of that.
  if (std::exchange(goes_on_, true)) return;
  connection_->loop->post([self = shared_from_this()] {
    self->goes_on_ = false;
    self->go_on();
  });
}

// Would there be enough now? Records are read only if so.
bool FetchCall::worth_reading() {
  // Where there was nothing, only news is read, and usually it is enough.
  if (total_bytes_ == 0 || enough()) return true;
  // News of one whose replica is gone.
  const bool lost = std::any_of(items_.begin(), items_.end(),
                                [](const FetchItem& item) { return item.at.replica == nullptr; });
  if (lost) return true;
  for (FetchItem& item : items_) {
    item.answer = count_on(item);
    urgent_ |= must_tell_now(item);
  }
  return enough();
}

partition::FetchAnswer FetchCall::count_on(FetchItem& item) {
  partition::FetchArgs args = item.args;
  args.count_from = item.counted;
  partition::FetchAnswer answer = item.at.replica->fetch(args);
  const size_t more = std::min<size_t>(answer.counted_bytes, item.limit_left);
  item.limit_left -= more;
  total_bytes_ += more;
  item.counted = std::max(item.counted, answer.readable_end);
  return answer;
}

void FetchCall::read_from(size_t first) {
  for (size_t i = first; i < items_.size(); ++i) {
    FetchItem& item = items_[(start_ + i) % items_.size()];
    if (item.at.replica == nullptr) {
      item.answer = {};
      item.answer.error = item.at.error;
      item.answer.leader = item.at.leader;
      urgent_ = true;
      continue;
    }
    const size_t left = max_bytes_ > total_bytes_ ? max_bytes_ - total_bytes_ : 0;
    item.args.max_bytes = std::min(item.max_bytes, left);
    item.args.at_least_one = total_bytes_ == 0 && !exhausted_;
    storage::ColdBytes cold;
    if (services_.readers != nullptr) item.args.cold = &cold;
    item.answer = item.at.replica->fetch(item.args);
    item.args.cold = nullptr;
    if (cold.file != nullptr) return read_uncached(i, std::move(cold));
    count_read(item);
  }
  if (!enough()) count_the_rest();
  if (enough()) return finish();
  forget_records();
  wait_for_records();
}

void FetchCall::count_read(const FetchItem& item) {
  total_bytes_ += item.answer.records.size();
  urgent_ |= must_tell_now(item);
}

// The reader gets copies: the call ends on its own loop if the client leaves meanwhile. News and
// the deadline are noticed afterwards, by enough() and watch_all().
void FetchCall::read_uncached(size_t turn, storage::ColdBytes cold) {
  on_reader_ = true;
  responder_.keep(shared_from_this());
  const size_t place = (start_ + turn) % items_.size();
  const std::weak_ptr<FetchCall> call = weak_from_this();
  const auto answer = std::make_shared<partition::FetchAnswer>();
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
        self->read_from(turn + 1);
      });
}

// Whole batches hardly ever fill a limit, and one read may end before the log does. What is there
// behind them counts all the same, or a fetch for as much as its limit would wait for nothing.
void FetchCall::count_the_rest() {
  for (FetchItem& item : items_) {
    item.limit_left = item.max_bytes - std::min(item.max_bytes, item.answer.records.size());
    item.counted = behind(item.answer.records, item.args.offset);
    if (item.counted < item.answer.readable_end) count_on(item);
  }
}

// Everything is read again before the answer; meanwhile it would only hold memory, of which the log
// thinks that it is free.
void FetchCall::forget_records() {
  for (FetchItem& item : items_) item.answer.records = Buffer();
}

bool FetchCall::must_tell_now(const FetchItem& item) const {
  return item.answer.error != ErrorCode::kNone || item.answer.diverging.has_value() ||
         item.answer.preferred != kNoBroker || item.answer.in_older_segment || must_follow(item);
}

bool FetchCall::nothing_asked() const {
  return session_ != nullptr ? session_->partitions().empty() : items_.empty();
}

// What has become of partitions that had nothing.
void FetchCall::take_news() {
  if (!incremental_) return;
  const size_t known = items_.size();
  const std::vector<size_t> woken = session_->woken();
  if (woken.empty()) return;
  absl::flat_hash_set<size_t> here;
  for (const FetchItem& item : items_) here.insert(item.place);
  for (const size_t place : woken) {
    if (here.insert(place).second) add_from_session(place);
  }
  if (items_.size() > known) find_replicas(known);
}

bool FetchCall::enough() const {
  return urgent_ || nothing_asked() || total_bytes_ >= min_bytes_ ||
         connection_->loop->now() >= deadline_;
}

bool FetchCall::watch_all() {
  waiter_ = std::make_shared<FetchWaiter>(*connection_->loop, weak_from_this());
  if (incremental_) return watch_session();
  bool news = false;
  for (FetchItem& item : items_) {
    partition::FetchArgs args = item.args;
    args.offset = item.counted;
    news |= item.at.replica->watch(args, waiter_);
  }
  return news;
}

// Those that have nothing leave this call, too.
bool FetchCall::watch_session() {
  bool news = session_->news().call(waiter_);
  for (FetchItem& item : items_) {
    SessionPartition& entry = session_->partitions()[item.place];
    if (entry.watcher == nullptr) entry.watcher = session_->news().watcher(entry.id);
    if (!entry.watched) {
      partition::FetchArgs args = item.args;
      args.offset = item.counted;
      entry.watched = !item.at.replica->watch(args, entry.watcher);
      news |= !entry.watched;
    }
    const bool told = item.answer.high_watermark >= item.args.offset && !has_news(item);
    const bool has_records = item.args.offset < item.answer.readable_end;
    if (entry.watched && told && !has_records) session_->set_quiet(item.place, true);
  }
  if (news) return true;
  std::erase_if(items_,
                [this](const FetchItem& item) { return session_->partitions()[item.place].quiet; });
  return false;
}

void FetchCall::park() {
  if (timer_ != 0) return;
  parked_ = connection_->loop->now();
  timer_ = connection_->loop->at(deadline_, [self = weak_from_this()] {
    const std::shared_ptr<FetchCall> alive = self.lock();
    if (alive == nullptr) return;
    alive->timer_ = 0;
    alive->go_on();
  });
  responder_.keep(shared_from_this());
}

// The log has lost its beginning since this replica was told last where it starts.
bool FetchCall::must_follow(const FetchItem& item) const {
  if (!replica_.has_value() || !incremental_) return false;
  const SessionPartition& told = session_->partitions()[item.place];
  return told.told_log_start != kNoOffset && told.told_log_start < item.answer.log_start;
}

bool FetchCall::has_news(const FetchItem& item) {
  const partition::FetchAnswer& answer = item.answer;
  if (!incremental_ || answer.error != ErrorCode::kNone || answer.diverging.has_value() ||
      answer.preferred != kNoBroker || !answer.records.empty()) {
    return true;
  }
  // Told before, perhaps, but to a follower of another epoch, which keeps no wish of the last one.
  if (replica_.has_value() && item.args.log_start < answer.log_start) return true;
  const SessionPartition& told = session_->partitions()[item.place];
  return told.told_high_watermark != answer.high_watermark ||
         told.told_last_stable != answer.last_stable_offset ||
         told.told_log_start != answer.log_start;
}

void FetchCall::answer_item(FetchItem& item, FetchResponse::PartitionData& out) {
  partition::FetchAnswer& answer = item.answer;
  out.partition_index = item.index;
  ErrorCode error = answer.error;
  if (error == ErrorCode::kKafkaStorageError && version_ <= 5) {
    error = ErrorCode::kNotLeaderOrFollower;
  }
  out.error_code = code(error);
  out.high_watermark = answer.high_watermark.value();
  out.last_stable_offset = answer.last_stable_offset.value();
  out.log_start_offset = answer.log_start.value();
  out.preferred_read_replica = answer.preferred.value();
  for (const storage::AbortedTransaction& aborted : answer.aborted) {
    auto& named = out.aborted_transactions->emplace_back();
    named.producer_id = aborted.producer.value();
    named.first_offset = aborted.first.value();
  }
  if (!read_committed_) out.aborted_transactions.reset();
  if (version_ >= 12 && answer.diverging.has_value()) {
    out.diverging_epoch.epoch = answer.diverging->epoch.value();
    out.diverging_epoch.end_offset = answer.diverging->end.value();
  }
  const bool moved =
      error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch;
  if (moved && version_ >= 16 && answer.leader.leader != kNoBroker) {
    out.current_leader.leader_id = answer.leader.leader.value();
    out.current_leader.leader_epoch = answer.leader.epoch.value();
    new_leaders_.push_back(answer.leader.leader);
  }
  if (session_ != nullptr) {
    SessionPartition& told = session_->partitions()[item.place];
    const bool known = error == ErrorCode::kNone;
    told.told_high_watermark = known ? answer.high_watermark : kNoOffset;
    told.told_last_stable = known ? answer.last_stable_offset : kNoOffset;
    told.told_log_start = known ? answer.log_start : kNoOffset;
  }
  out.records = std::move(answer.records);
}

void FetchCall::finish() {
  done_ = true;
  waiter_.reset();
  FetchResponse response;
  if (throttle_ != nullptr) response.throttle_time_ms = charge_throttle();
  if (session_ != nullptr) response.session_id = session_->id();
  if (replica_.has_value() && !incremental_) kafka::say_listening(response.unknown_tags);
  ErrorCode first_error = ErrorCode::kNone;
  for (size_t i = 0; i < items_.size(); ++i) {
    FetchItem& item = items_[(start_ + i) % items_.size()];
    if (!replica_.has_value() && item.at.replica != nullptr) {
      item.at.replica->count_fetch(item.answer);
    }
    if (!has_news(item)) continue;
    if (first_error == ErrorCode::kNone) first_error = item.answer.error;
    const bool same_topic =
        !response.responses.empty() && response.responses.back().topic_id == item.topic_id &&
        response.responses.back().topic == std::string_view(version_ < 13 ? item.topic : "");
    if (!same_topic) {
      FetchResponse::FetchableTopicResponse& topic = response.responses.emplace_back();
      if (version_ >= 13) topic.topic_id = item.topic_id;
      if (version_ < 13) topic.topic = item.topic;
    }
    answer_item(item, response.responses.back().partitions.emplace_back());
  }
  if (!new_leaders_.empty()) {
    services_.session.with_image([&](const metadata::Image& image) {
      for (BrokerId leader : new_leaders_) {
        add_node_endpoint(image, leader, *connection_, services_.options, response.node_endpoints,
                          texts_);
      }
    });
  }
  // The session is free before the client can have the answer, and so the next request.
  if (session_ != nullptr) {
    services_.fetch_sessions.finish(session_, connection_->loop->now());
    session_.reset();
  }
  count(first_error);
  responder_.send(response, code(first_error), 64 + 96 * items_.size());
}

void FetchCall::count(ErrorCode error) const {
  const Instant now = connection_->loop->now();
  const Duration waited = parked_ == Instant{} ? Duration::zero() : now - parked_;
  services_.metrics.fetched(by_follower_, code(error), now - received_, waited);
}

void FetchCall::refuse(ErrorCode error, const FetchRequest& message) {
  FetchResponse response;
  response.error_code = code(error);
  // Versions before 7 have no error for the whole; those before 13 may look only at partitions.
  if (version_ < 13 && error == ErrorCode::kClusterAuthorizationFailed) {
    for (const FetchRequest::FetchTopic& topic : message.topics) {
      auto& out = response.responses.emplace_back();
      out.topic = topic.topic;
      for (const FetchRequest::FetchPartition& asked : topic.partitions) {
        auto& partition = out.partitions.emplace_back();
        partition.partition_index = asked.partition;
        partition.error_code = code(error);
        partition.high_watermark = -1;
        partition.records = Buffer();
      }
    }
  }
  count(error);
  responder_.send(response, code(error));
}

}  // namespace barnabas::api
