#include "broker/replication/fetcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "common/invariant.h"
#include "common/probe.h"
#include "kafka/extensions/fetcher_number.h"
#include "kafka/extensions/on_disk.h"
#include "kafka/messages/fetch.h"

namespace barnabas::replication {
namespace {

using kafka::ErrorCode;

constexpr int16_t kVersion = 17;  // the first with the replica's directory id
// The recheck delay for a partition with too much unflushed data, unless a flush comes first.
constexpr Duration kPausedRecheck = Fetcher::kLastBackoff / 50;

bool same_position(const FetchPosition& a, const FetchPosition& b) {
  return a.leader_epoch == b.leader_epoch && a.offset == b.offset && a.last_epoch == b.last_epoch &&
         a.local_start == b.local_start;
}

}  // namespace

Fetcher::Fetcher(FetcherOptions options, BrokerId leader, const peer::Dialer& dialer,
                 Executor& loop, Random& random, UnreportedCallback unreported)
    : options_(options),
      leader_(leader),
      loop_(loop),
      on_unreported_(std::move(unreported)),
      link_(dialer, loop, Channel::kFetch, random, *this) {}

void Fetcher::assign(const std::vector<std::shared_ptr<Follower>>& followers) {
  for (const std::shared_ptr<Follower>& follower : followers) {
    if (auto known = entries_.find(follower->id()); known != entries_.end()) remove(known);
    entries_[follower->id()].follower = follower;
    to_examine_.insert(follower->id());
  }
  const bool large = entries_.size() >= kLargeSession;
  if (large) burst_until_ = loop_.now() + kAssignmentBurst;
  if (!link_.waiting()) return poll();
  if (large && asked_wait_ <= kGrace) return;
  unasked_ = true;
  interrupt_parked_fetch();
}

void Fetcher::unassign(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    if (auto entry = entries_.find(id); entry != entries_.end()) remove(entry);
  }
}

void Fetcher::remove(Entries::iterator entry) {
  if (entry->second.sent.has_value()) forgotten_.push_back(entry->first);
  set_sent(entry->second, std::nullopt);
  to_examine_.erase(entry->first);
  entries_.erase(entry);
}

void Fetcher::set_sent(Entry& entry, std::optional<FetchPosition> position) {
  asked_ -= entry.sent.has_value() ? 1 : 0;
  entry.sent = position;
  asked_ += entry.sent.has_value() ? 1 : 0;
}

// The outstanding request lacks the newly assigned partitions. Its response may still arrive within
// kGrace. After that the request counts as parked, and is abandoned by reconnecting.
void Fetcher::interrupt_parked_fetch() {
  if (interrupt_timer_.pending()) return;
  interrupt_timer_.at(std::max(loop_.now(), sent_at_ + kGrace), [this] {
    if (!unasked_ || !link_.waiting()) return;
    if (loop_.now() < sent_at_ + kGrace)
      return interrupt_parked_fetch();  // a newer request is outstanding
    link_.reconnect();
  });
}

void Fetcher::flushed(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    if (entries_.contains(id)) to_examine_.insert(id);
  }
  if (!link_.waiting()) poll();
}

bool Fetcher::carries_report(const metadata::TopicPartition& id,
                             const DurableReport& report) const {
  const auto entry = entries_.find(id);
  if (!link_.waiting() || entry == entries_.end()) return false;
  const std::optional<FetchPosition>& sent = entry->second.sent;
  return sent.has_value() && sent->on_disk && sent->offset == report.durable_end &&
         sent->leader_epoch == report.leader_epoch && sent->local_start == report.local_start &&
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
  std::vector<metadata::TopicPartition> unreported;
  for (auto& [id, entry] : entries_) {
    if (entry.sent.has_value() && entry.sent->on_disk) unreported.push_back(id);
    set_sent(entry, std::nullopt);
  }
  if (!unreported.empty()) on_unreported_(unreported);
}

void Fetcher::poll_at(Instant when) {
  if (timer_.pending() && timer_at_ <= when) return;
  timer_at_ = when;
  timer_.at(when, [this] { poll(); });
}

void Fetcher::add_to_request(const metadata::TopicPartition& id, Entry& entry,
                             RequestDraft& draft) {
  std::optional<FetchPosition> position;
  if (entry.not_before <= draft.now) position = entry.follower->fetch_position(leader_);
  if (!position.has_value()) {
    // The partition is backing off, is paused, or has another leader now.
    const Instant due =
        entry.not_before > draft.now ? entry.not_before : draft.now + kPausedRecheck;
    if (!draft.next.has_value() || due < *draft.next) draft.next = due;
    if (entry.sent.has_value() && session_id_ != 0) forgotten_.push_back(id);
    set_sent(entry, std::nullopt);
    to_examine_.insert(id);
    return;
  }
  position->on_disk &= leader_accepts_on_disk_;
  INJECTED_BUG("broker: what is flushed is not reported at once", position->on_disk = false);
  if (!position->agreed) draft.wait = Duration::zero();
  const bool behind = position->high_watermark < position->offset;
  if (behind) draft.wait = std::min(draft.wait, high_watermark_wait_.peek());
  if (behind || !position->agreed) to_examine_.insert(id);
  // A log that restarts at the same offset needs another response to become `agreed`.
  if (session_id_ != 0 && position->agreed && entry.sent.has_value() &&
      same_position(*entry.sent, *position)) {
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
  line.log_start_offset = position->local_start.value();
  line.partition_max_bytes = static_cast<int32_t>(options_.partition_bytes);
  line.replica_directory_id = options_.directory;
  if (position->on_disk) kafka::say_on_disk(line.unknown_tags);
  draft.changed[id.topic].push_back(std::move(line));
}

void Fetcher::recheck_some() {
  auto next = entries_.upper_bound(rechecked_);
  for (size_t i = 0; i < std::min(entries_.size(), options_.quiet_rechecks); ++i, ++next) {
    if (next == entries_.end()) next = entries_.begin();
    rechecked_ = next->first;
    to_examine_.insert(rechecked_);
  }
}

bool Fetcher::check_invariants() const {
  Invariants invariants;
  invariants.require(in_request_.empty(),
                     "a follower sends a fetch while one is outstanding (S16)");
  invariants.require(asked_ <= entries_.size() && to_examine_.size() <= entries_.size(),
                     "a fetcher tracks a partition that it does not follow");
  invariants.require(session_id_ != 0 || (session_epoch_ == 0 && asked_ == 0),
                     "a fetcher keeps positions without a fetch session");
  invariants.require(session_id_ == 0 || session_epoch_ > 0, "a fetch session has no epoch");
  return invariants.broken() == nullptr;
}

void Fetcher::poll() {
  if (!link_.ready()) return;
  if (!check_invariants()) {
    // A full request is built from the replicas alone.
    reset_session();
    asked_ = 0;
    to_examine_.clear();
  }
  timer_.cancel();
  const Instant now = loop_.now();
  if (now < refused_until_) return poll_at(refused_until_);
  if (options_.limit != nullptr && options_.limit->is_exhausted(now)) {
    return poll_at(now + RateLimit::kLongestPause);
  }
  const bool whole = session_id_ == 0;
  RequestDraft draft{.now = now, .wait = options_.wait, .next = {}, .changed = {}};
  if (now < burst_until_) draft.wait = std::min(draft.wait, kGrace);
  if (now >= recheck_at_) {
    recheck_at_ = now + kRecheckEvery;
    recheck_some();
  }
  const std::set<metadata::TopicPartition> to_examine = std::exchange(to_examine_, {});
  if (whole) {
    for (auto& [id, entry] : entries_) add_to_request(id, entry, draft);
  } else {
    for (const metadata::TopicPartition& id : to_examine)
      add_to_request(id, entries_.at(id), draft);
  }
  if (draft.next.has_value())
    draft.wait = std::clamp(*draft.next - now, Duration::zero(), draft.wait);
  if (asked_ == 0) {
    if (draft.next.has_value()) poll_at(*draft.next);
    return;
  }

  kafka::FetchRequest request;
  for (auto& [topic, lines] : draft.changed) {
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
      std::chrono::duration_cast<std::chrono::milliseconds>(draft.wait).count());
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(response_bytes());
  request.session_id = session_id_;
  request.session_epoch = options_.lane == Lane::kLive ? session_epoch_ : -1;
  if (request.session_epoch == 0) kafka::set_fetcher_number(request.unknown_tags, options_.number);

  sent_at_ = now;
  unasked_ = false;
  asked_wait_ = draft.wait;
  const std::string_view client_id =
      options_.lane == Lane::kThrottled ? kThrottledClientId : "barnabas-replica";
  link_.call<kafka::FetchResponse>(request, {kVersion, client_id, 128 + 48 * in_request_.size()},
                                   draft.wait, std::bind_front(&Fetcher::answered, this));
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
  if (status.ok()) status = read_response(response);
  if (!status.ok()) {
    LOG(WARNING) << "fetch response of broker " << leader_ << ": " << status.message();
    reset_session();
    refused_until_ = loop_.now() + refused_backoff_.next();
    poll_at(refused_until_);
    return;
  }
  refused_backoff_.reset();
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

absl::Status Fetcher::read_response(const kafka::FetchResponse& response) {
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error == ErrorCode::kClusterAuthorizationFailed) {
    link_.report_refusal("it does not accept this node as a broker; its audit log says why");
  }
  if (error != ErrorCode::kNone) {
    return absl::UnavailableError(absl::StrCat("error ", std::string(kafka::error_name(error))));
  }
  if (session_id_ == 0) leader_accepts_on_disk_ = kafka::says_listening(response.unknown_tags);
  std::set<metadata::TopicPartition> answered;
  quiet_ = response.responses.empty();
  partitions_with_records_ = partitions_with_one_batch_ = 0;
  if (quiet_) {
    high_watermark_wait_.next();
  } else {
    high_watermark_wait_.reset();
  }
  for (const auto& topic : response.responses) {
    for (const auto& line : topic.partitions) {
      FetchedData data;
      data.error = static_cast<ErrorCode>(line.error_code);
      data.high_watermark = Offset(line.high_watermark);
      data.local_start = Offset(line.log_start_offset);
      if (line.diverging_epoch.end_offset >= 0) {
        data.diverging = storage::EpochEnd{LeaderEpoch(line.diverging_epoch.epoch),
                                           Offset(line.diverging_epoch.end_offset)};
      }
      if (line.records.has_value()) data.records = line.records->view();
      const metadata::TopicPartition id{topic.topic_id, PartitionIndex(line.partition_index)};
      answered.insert(id);
      if (options_.limit != nullptr) options_.limit->charge(id, data.records.size(), loop_.now());
      deliver_to_follower(id, data);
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
    if (!answered.contains(id)) deliver_to_follower(id, FetchedData{});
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

void Fetcher::deliver_to_follower(const metadata::TopicPartition& id, const FetchedData& data) {
  auto found = entries_.find(id);
  if (found == entries_.end() || !found->second.sent.has_value()) return;
  Entry& entry = found->second;
  to_examine_.insert(id);
  switch (entry.follower->fetched(leader_, *entry.sent, data)) {
    case AfterFetch::kContinueAfterFlush:
      ++partitions_with_one_batch_;
      [[fallthrough]];
    case AfterFetch::kContinue:
      if (!data.records.empty()) {
        ++partitions_with_records_;
        if (!entry.sent->durable) may_hold_from_ = loop_.now() + kMemoryPause;
      }
      entry.backoff.reset();
      break;
    case AfterFetch::kWait:
      back_off(entry);
      break;
  }
}

void Fetcher::back_off(Entry& entry) { entry.not_before = loop_.now() + entry.backoff.next(); }

}  // namespace barnabas::replication
