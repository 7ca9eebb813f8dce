#include "broker/replication/fetcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "common/probe.h"
#include "kafka/extensions/on_disk.h"
#include "kafka/messages/fetch.h"

namespace barnabas::replication {
namespace {

using kafka::ErrorCode;

constexpr int16_t kVersion = 17;  // the first with the replica's directory id
// The recheck delay for a partition with too much unflushed data, unless a flush comes first.
constexpr Duration kPausedLook = Fetcher::kLastBackoff / 50;

bool same_place(const FetchPosition& a, const FetchPosition& b) {
  return a.leader_epoch == b.leader_epoch && a.offset == b.offset && a.last_epoch == b.last_epoch &&
         a.log_start == b.log_start;
}

}  // namespace

Fetcher::Fetcher(FetcherOptions options, BrokerId leader, const peer::Dialer& dialer,
                 Executor& loop, Random& random, UnreportedCallback untold)
    : options_(options),
      leader_(leader),
      loop_(loop),
      on_unreported_(std::move(untold)),
      link_(dialer, loop, Channel::kFetch, random, *this) {}

Fetcher::~Fetcher() {
  loop_.cancel(timer_);
  loop_.cancel(hurry_timer_);
}

void Fetcher::assign(const std::vector<std::shared_ptr<Follower>>& followers) {
  for (const std::shared_ptr<Follower>& follower : followers) {
    if (auto known = entries_.find(follower->id()); known != entries_.end()) remove(known);
    entries_[follower->id()].follower = follower;
    unsettled_.insert(follower->id());
  }
  const bool large = entries_.size() >= kLargeSession;
  if (large) burst_until_ = loop_.now() + kAssignmentBurst;
  if (!link_.waiting()) return poll();
  if (large && asked_wait_ <= kGrace) return;
  unasked_ = true;
  hurry();
}

void Fetcher::unassign(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    if (auto entry = entries_.find(id); entry != entries_.end()) remove(entry);
  }
}

void Fetcher::remove(Entries::iterator entry) {
  if (entry->second.sent.has_value()) forgotten_.push_back(entry->first);
  set_sent(entry->second, std::nullopt);
  unsettled_.erase(entry->first);
  entries_.erase(entry);
}

void Fetcher::set_sent(Entry& entry, std::optional<FetchPosition> position) {
  asked_ -= entry.sent.has_value() ? 1 : 0;
  entry.sent = position;
  asked_ += entry.sent.has_value() ? 1 : 0;
}

// The outstanding request lacks the newly assigned partitions. Its response may still arrive within
// kGrace. After that the request counts as parked, and is abandoned by reconnecting.
void Fetcher::hurry() {
  if (hurry_timer_ != 0) return;
  hurry_timer_ = loop_.at(std::max(loop_.now(), sent_at_ + kGrace), [this] {
    hurry_timer_ = 0;
    if (!unasked_ || !link_.waiting()) return;
    if (loop_.now() < sent_at_ + kGrace) return hurry();  // a newer request is outstanding
    link_.reconnect();
  });
}

void Fetcher::flushed(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    if (entries_.contains(id)) unsettled_.insert(id);
  }
  if (!link_.waiting()) poll();
}

bool Fetcher::tells(const metadata::TopicPartition& id, const DurableReport& report) const {
  const auto entry = entries_.find(id);
  if (!link_.waiting() || entry == entries_.end()) return false;
  const std::optional<FetchPosition>& sent = entry->second.sent;
  return sent.has_value() && sent->on_disk && sent->offset == report.durable_end &&
         sent->leader_epoch == report.leader_epoch && sent->log_start == report.log_start &&
         report.compacted_to == kNoOffset;
}

void Fetcher::link_ready() {
  if (options_.lost_leaders != nullptr) options_.lost_leaders->back(leader_);
  poll();
}

void Fetcher::link_lost() { reset_session(); }

void Fetcher::link_closed_by_peer() {
  if (options_.lost_leaders != nullptr) options_.lost_leaders->lost(leader_, loop_.now());
}

void Fetcher::reset_session() {
  session_id_ = 0;
  session_epoch_ = 0;
  leader_accepts_on_disk_ = false;
  forgotten_.clear();
  in_request_.clear();
  std::vector<metadata::TopicPartition> untold;
  for (auto& [id, entry] : entries_) {
    if (entry.sent.has_value() && entry.sent->on_disk) untold.push_back(id);
    set_sent(entry, std::nullopt);
  }
  if (!untold.empty()) on_unreported_(untold);
}

void Fetcher::poll_at(Instant when) {
  if (timer_ != 0 && timer_at_ <= when) return;
  loop_.cancel(timer_);
  timer_at_ = when;
  timer_ = loop_.at(when, [this] {
    timer_ = 0;
    poll();
  });
}

void Fetcher::look_at(const metadata::TopicPartition& id, Entry& entry, Look& look) {
  std::optional<FetchPosition> position;
  if (entry.not_before <= look.now) position = entry.follower->fetch_position(leader_);
  if (!position.has_value()) {
    // The partition is backing off, is paused, or has another leader now.
    const Instant due = entry.not_before > look.now ? entry.not_before : look.now + kPausedLook;
    if (!look.next.has_value() || due < *look.next) look.next = due;
    if (entry.sent.has_value() && session_id_ != 0) forgotten_.push_back(id);
    set_sent(entry, std::nullopt);
    unsettled_.insert(id);
    return;
  }
  position->on_disk &= leader_accepts_on_disk_;
  INJECTED_BUG("broker: what is flushed is not reported at once", position->on_disk = false);
  if (!position->agreed) look.wait = Duration::zero();
  const bool behind = position->high_watermark < position->offset;
  if (behind) look.wait = std::min(look.wait, high_watermark_wait_);
  if (behind || !position->agreed) unsettled_.insert(id);
  // A log that restarts at the same offset needs another response to become `agreed`.
  if (session_id_ != 0 && position->agreed && entry.sent.has_value() &&
      same_place(*entry.sent, *position)) {
    entry.sent->durable = position->durable;
    return;
  }
  set_sent(entry, position);
  in_request_.push_back(id);
  kafka::FetchRequest::FetchPartition line;
  line.partition = id.index.value();
  line.current_leader_epoch = position->leader_epoch.value();
  line.fetch_offset = position->offset.value();
  line.last_fetched_epoch = position->last_epoch.value();
  line.log_start_offset = position->log_start.value();
  line.partition_max_bytes = static_cast<int32_t>(options_.partition_bytes);
  line.replica_directory_id = options_.directory;
  if (position->on_disk) kafka::say_on_disk(line.unknown_tags);
  look.changed[id.topic].push_back(std::move(line));
}

void Fetcher::recheck_some() {
  auto next = entries_.upper_bound(rechecked_);
  for (size_t i = 0; i < std::min(entries_.size(), options_.quiet_rechecks); ++i, ++next) {
    if (next == entries_.end()) next = entries_.begin();
    rechecked_ = next->first;
    unsettled_.insert(rechecked_);
  }
}

void Fetcher::poll() {
  if (!link_.ready()) return;
  loop_.cancel(std::exchange(timer_, 0));
  const Instant now = loop_.now();
  if (now < refused_until_) return poll_at(refused_until_);
  if (options_.limit != nullptr && options_.limit->is_exhausted(now)) {
    return poll_at(now + RateLimit::kLongestPause);
  }
  const bool whole = session_id_ == 0;
  Look look{.now = now, .wait = options_.wait, .next = {}, .changed = {}};
  if (now < burst_until_) look.wait = std::min(look.wait, kGrace);
  if (now >= recheck_at_) {
    recheck_at_ = now + kRecheckEvery;
    recheck_some();
  }
  const std::set<metadata::TopicPartition> unsettled = std::exchange(unsettled_, {});
  if (whole) {
    for (auto& [id, entry] : entries_) look_at(id, entry, look);
  } else {
    for (const metadata::TopicPartition& id : unsettled) look_at(id, entries_.at(id), look);
  }
  if (look.next.has_value()) look.wait = std::clamp(*look.next - now, Duration::zero(), look.wait);
  if (asked_ == 0) {
    if (look.next.has_value()) poll_at(*look.next);
    return;
  }

  kafka::FetchRequest request;
  for (auto& [topic, lines] : look.changed) {
    request.topics.emplace_back();
    request.topics.back().topic_id = topic;
    request.topics.back().partitions = std::move(lines);
  }
  if (!whole) {
    std::map<Uuid, std::vector<int32_t>> forgotten;
    for (const metadata::TopicPartition& id : forgotten_) {
      auto entry = entries_.find(id);
      if (entry != entries_.end() && entry->second.sent.has_value()) continue;  // added again
      forgotten[id.topic].push_back(id.index.value());
    }
    for (auto& [topic, indexes] : forgotten) {
      request.forgotten_topics_data.emplace_back();
      request.forgotten_topics_data.back().topic_id = topic;
      request.forgotten_topics_data.back().partitions = std::move(indexes);
    }
  }
  forgotten_.clear();
  request.replica_state.replica_id = options_.self.value();
  request.replica_state.replica_epoch = own_epoch_.value();
  request.max_wait_ms = static_cast<int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(look.wait).count());
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(response_bytes());
  request.session_id = session_id_;
  request.session_epoch = options_.lane == Lane::kLive ? session_epoch_ : -1;

  sent_at_ = now;
  unasked_ = false;
  asked_wait_ = look.wait;
  const std::string_view client_id =
      options_.lane == Lane::kThrottled ? kThrottledClientId : "barnabas-replica";
  link_.call<kafka::FetchResponse>(request, {kVersion, client_id, 128 + 48 * in_request_.size()},
                                   look.wait, std::bind_front(&Fetcher::answered, this));
}

size_t Fetcher::response_bytes() const {
  size_t bytes = options_.response_bytes;
  if (options_.limit == nullptr) return bytes;
  for (const metadata::TopicPartition& id : in_request_) {
    bytes = std::min(bytes, options_.limit->response_bytes(id));
  }
  return bytes;
}

void Fetcher::answered(absl::Status status, const kafka::FetchResponse& response) {
  if (status.ok()) status = read_answer(response);
  if (!status.ok()) {
    LOG(WARNING) << "fetch answer of broker " << leader_ << ": " << status.message();
    reset_session();
    refused_until_ = loop_.now() + refused_backoff_;
    poll_at(refused_until_);
    refused_backoff_ = std::min(refused_backoff_ * 2, kLastBackoff);
    return;
  }
  refused_backoff_ = kFirstBackoff;
  link_.clear_refusal();
  const bool alone = partitions_with_records_ == 1 && partitions_with_one_batch_ == 1;
  if (alone && leader_accepts_on_disk_ && loop_.now() >= may_hold_from_) {
    return poll_at(loop_.now() + kMaxFlushHold);
  }
  // Avoid a busy loop if the leader returns empty responses early.
  if (quiet_ && loop_.now() - sent_at_ < asked_wait_ / 2) {
    poll_at(loop_.now() + kFirstBackoff);
    return;
  }
  poll();
}

absl::Status Fetcher::read_answer(const kafka::FetchResponse& response) {
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error == ErrorCode::kClusterAuthorizationFailed) {
    link_.report_refusal("it does not accept this one as a broker; its audit log says why");
  }
  if (error != ErrorCode::kNone) {
    return absl::UnavailableError(absl::StrCat("error ", std::string(kafka::error_name(error))));
  }
  if (session_id_ == 0) leader_accepts_on_disk_ = kafka::says_listening(response.unknown_tags);
  std::set<metadata::TopicPartition> answered;
  quiet_ = response.responses.empty();
  partitions_with_records_ = partitions_with_one_batch_ = 0;
  high_watermark_wait_ =
      quiet_ ? std::min(high_watermark_wait_ * 2, options_.wait) : kFirstHighWatermarkWait;
  for (const auto& topic : response.responses) {
    for (const auto& line : topic.partitions) {
      FetchedData data;
      data.error = static_cast<ErrorCode>(line.error_code);
      data.high_watermark = Offset(line.high_watermark);
      data.log_start = Offset(line.log_start_offset);
      if (line.diverging_epoch.end_offset >= 0) {
        data.diverging = storage::EpochEnd{LeaderEpoch(line.diverging_epoch.epoch),
                                           Offset(line.diverging_epoch.end_offset)};
      }
      if (line.records.has_value()) data.records = line.records->view();
      const metadata::TopicPartition id{topic.topic_id, PartitionIndex(line.partition_index)};
      answered.insert(id);
      if (options_.limit != nullptr) options_.limit->charge(id, data.records.size(), loop_.now());
      bring(id, data);
    }
  }
  if (options_.limit != nullptr) {
    const Duration of_leader = std::chrono::milliseconds(response.throttle_time_ms);
    const Instant now = loop_.now();
    refused_until_ =
        now + std::max(std::min(of_leader, RateLimit::kLongestPause), options_.limit->pause(now));
  }
  // In a session, the leader omits a partition if it accepts the position and has nothing new.
  for (const metadata::TopicPartition& id : std::exchange(in_request_, {})) {
    if (!answered.contains(id)) bring(id, FetchedData{});
  }
  session_id_ = response.session_id;
  if (session_id_ == 0) {
    session_epoch_ = 0;
    for (auto& [id, entry] : entries_) set_sent(entry, std::nullopt);
  } else {
    session_epoch_ = session_epoch_ == INT32_MAX ? 1 : session_epoch_ + 1;
  }
  return absl::OkStatus();
}

void Fetcher::bring(const metadata::TopicPartition& id, const FetchedData& data) {
  auto found = entries_.find(id);
  if (found == entries_.end() || !found->second.sent.has_value()) return;
  Entry& entry = found->second;
  unsettled_.insert(id);
  switch (entry.follower->fetched(leader_, *entry.sent, data)) {
    case AfterFetch::kContinueAfterFlush:
      ++partitions_with_one_batch_;
      [[fallthrough]];
    case AfterFetch::kGoOn:
      if (!data.records.empty()) {
        ++partitions_with_records_;
        if (!entry.sent->durable) may_hold_from_ = loop_.now() + kMemoryPause;
      }
      entry.backoff = kFirstBackoff;
      break;
    case AfterFetch::kWait:
      put_off(entry);
      break;
  }
}

void Fetcher::put_off(Entry& entry) {
  entry.not_before = loop_.now() + entry.backoff;
  entry.backoff = std::min(entry.backoff * 2, kLastBackoff);
}

}  // namespace barnabas::replication
