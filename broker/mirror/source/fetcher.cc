#include "broker/mirror/source/fetcher.h"

#include <algorithm>
#include <functional>

#include "common/probe.h"
#include "kafka/messages/fetch.h"

namespace barnabas::mirror {
namespace {

using std::chrono::milliseconds;

constexpr size_t kLeastResponseBytes = size_t{16} << 10;
constexpr int16_t kFirstWithLogStart = 5;
constexpr int16_t kFirstWithLastEpoch = 12;
constexpr int16_t kLastByName = 12;
constexpr int16_t kNewestFetch = 16;

}  // namespace

void Fetcher::assign(const Target& target) {
  // The source has undeleted a topic under another name. Responses name only its id.
  if (const auto known = names_.find(target.topic);
      known != names_.end() && !target.topic.is_none() && known->second != target.name) {
    const auto is_outdated = [&](const Key& key) { return key.first == known->second; };
    std::erase_if(slots_, [&](const auto& slot) { return is_outdated(slot.first); });
    std::erase_if(to_examine_, is_outdated);
    needs_full_ = true;
  }
  const auto [place, is_new] = slots_.try_emplace(key_of(target), Slot{target});
  if (!is_new && place->second.target == target) return;
  const bool is_other_topic = !is_new && place->second.target.topic != target.topic;
  needs_full_ |=
      is_other_topic || target.topic.is_none() == by_id_ || place->second.sent.has_value();
  place->second = {target};
  names_[target.topic] = target.name;
  touch(target);
}

void Fetcher::unassign(const Target& target) {
  const auto found = slots_.find(key_of(target));
  if (found == slots_.end() || found->second.target.id != target.id) return;
  needs_full_ |= found->second.sent.has_value();
  to_examine_.erase(found->first);
  slots_.erase(found);
}

void Fetcher::touch(const Target& target) {
  if (!slots_.contains(key_of(target))) return;
  to_examine_.insert(key_of(target));
  held_wait_.reset();
  poll_at(loop_.now());
}

std::optional<WallTime> Fetcher::heard_of(const Target& target) const {
  const auto found = slots_.find(key_of(target));
  if (found == slots_.end() || !found->second.is_answered) return std::nullopt;
  return heard_at_;
}

void Fetcher::poll_at(Instant when) {
  if (is_waiting_ || (timer_.pending() && timer_at_ <= when)) return;
  timer_at_ = when;
  timer_.at(when, [this] { poll(); });
}

// Leaves the partitions that cannot fetch now in `to_examine_`.
std::vector<Fetcher::Line> Fetcher::changed_lines(bool is_full) {
  std::set<Key> keys = std::exchange(to_examine_, {});
  if (is_full) {
    names_.clear();
    for (auto& [key, slot] : slots_) {
      keys.insert(keys.end(), key);
      names_[slot.target.topic] = key.first;
      slot.sent.reset();
    }
    by_id_ = !names_.contains(Uuid());
    INJECTED_BUG("mirror: follows a topic by its name", by_id_ = false);
  }
  std::vector<Line> lines;
  for (const Key& key : keys) {
    Slot& slot = slots_.at(key);
    const bool forgets = std::exchange(slot.must_repeat, false) && slot.sent.has_value();
    const std::optional<Ask> ask = forgets ? std::nullopt : sink_.ask(slot.target.id);
    if (!ask.has_value()) to_examine_.insert(key);
    slot.is_answered &= ask.has_value();
    if (std::exchange(slot.sent, ask) != ask) lines.push_back({key, slot.target, ask});
  }
  // Without a session, the first partitions would fill every response.
  std::ranges::rotate(lines, std::ranges::upper_bound(lines, served_last_, {}, &Line::key));
  return lines;
}

void Fetcher::poll() {
  const Instant now = loop_.now();
  if (const Instant free_at = std::max(not_before_, pace_.free_at); now < free_at) {
    return poll_at(std::min(free_at, now + kFetchWait));  // the throttle may be lifted
  }
  if (connection_ == nullptr || !connection_->failure().ok()) {
    connection_ = source_.connect(at_);
    needs_full_ = true;
  }
  if (std::exchange(needs_full_, false) || session_id_ == 0) session_epoch_ = 0;
  std::vector<Line> lines = changed_lines(/*is_full=*/session_epoch_ == 0);
  // A partition that is held back must not wait for a parked request.
  const Duration held_wait = held_wait_.next();
  const Duration wait = to_examine_.empty() ? kFetchWait : held_wait;
  if (to_examine_.size() == slots_.size() && (lines.empty() || session_epoch_ == 0)) {
    needs_full_ = session_epoch_ == 0;
    if (!slots_.empty()) poll_at(now + wait);
    return;
  }
  is_waiting_ = true;
  sent_at_ = now;
  asked_at_ = loop_.clock().wall();
  connection_->call<kafka::FetchRequest>(
      {kFirstWithLogStart, by_id_ ? kNewestFetch : kLastByName},
      [this, lines = std::move(lines), wait](int16_t version) {
        return request_of(lines, wait, version);
      },
      std::bind_front(&Fetcher::answered, this));
}

size_t Fetcher::response_bytes() const {
  if (pace_.bytes_per_second == 0) return window_bytes_;
  return std::clamp(static_cast<size_t>(pace_.bytes_per_second / 4), size_t{1}, window_bytes_);
}

kafka::FetchRequest Fetcher::request_of(const std::vector<Line>& lines, Duration wait,
                                        int16_t version) {
  version_ = version;
  kafka::FetchRequest request;
  request.max_wait_ms = static_cast<int32_t>(wait / milliseconds(1));
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(response_bytes());
  // S58: up to the high watermark, with aborted batches and markers.
  request.isolation_level = 0;
  INJECTED_BUG("mirror: reads only committed records", request.isolation_level = 1);
  request.session_id = session_id_;
  request.session_epoch = session_epoch_;
  const auto topic_in = [](auto& topics, const Target& target) -> auto& {
    if (topics.empty() || topics.back().topic != target.name) {
      topics.emplace_back().topic = target.name;
      topics.back().topic_id = target.topic;
    }
    return topics.back();
  };
  for (const Line& line : lines) {
    if (!line.ask.has_value()) {
      topic_in(request.forgotten_topics_data, line.target).partitions.push_back(line.key.second);
      continue;
    }
    auto& partition = topic_in(request.topics, line.target).partitions.emplace_back();
    partition.partition = line.key.second;
    partition.current_leader_epoch = line.target.leader_epoch.value();
    partition.fetch_offset = line.ask->offset.value();
    if (version >= kFirstWithLastEpoch) partition.last_fetched_epoch = line.ask->last_epoch.value();
    partition.partition_max_bytes = static_cast<int32_t>(kMaxPartitionBytes);
  }
  return request;
}

void Fetcher::answered(const absl::Status& status, const kafka::FetchResponse& response) {
  is_waiting_ = false;
  const Instant now = loop_.now();
  const bool is_slow = !status.ok() || now - sent_at_ > Connection::kPatience / 6;
  window_bytes_ = std::clamp(is_slow ? window_bytes_ / 2 : window_bytes_ * 2, kLeastResponseBytes,
                             kMaxResponseBytes);
  if (!status.ok() || response.error_code != 0) {
    source_.note_failure(status);
    problem_ = status.ok() ? responds(response.error_code) : std::string(status.message());
    session_id_ = 0;
    for (auto& [key, slot] : slots_) slot.is_answered = false;
    not_before_ = now + backoff_.next();
    sink_.round_ended(/*failed=*/true);
    return poll_at(not_before_);
  }
  problem_.clear();
  backoff_.reset();
  const size_t bytes = deliver(response);
  if (bytes > 0) held_wait_.reset();
  if (response.throttle_time_ms > 0) {
    // Kafka responds with no partitions then, whether or not they have news.
    not_before_ =
        now + std::min<Duration>(milliseconds(response.throttle_time_ms), Connection::kPatience);
  } else {
    heard_at_ = asked_at_;
  }
  if (pace_.bytes_per_second > 0) {
    const double seconds = static_cast<double>(bytes) / static_cast<double>(pace_.bytes_per_second);
    pace_.free_at =
        std::max(pace_.free_at, sent_at_) + Duration(static_cast<int64_t>(seconds * 1e6));
  }
  session_id_ = response.session_id;
  session_epoch_ = session_epoch_ == INT32_MAX ? 1 : session_epoch_ + 1;
  sink_.round_ended(/*failed=*/false);
  // A source that does not park empty responses must not keep this loop busy.
  poll_at(bytes > 0 ? now : sent_at_ + kShortestWait);
}

size_t Fetcher::deliver(const kafka::FetchResponse& response) {
  size_t bytes = 0;
  for (const auto& topic : response.responses) {
    const auto name = names_.find(topic.topic_id);
    if (version_ > kLastByName && name == names_.end()) continue;
    Key key{version_ > kLastByName ? name->second : std::string(topic.topic), 0};
    for (const auto& partition : topic.partitions) {
      key.second = partition.partition_index;
      const auto found = slots_.find(key);
      if (found == slots_.end() || !found->second.sent.has_value()) continue;
      Slot& slot = found->second;
      const Fetched data{
          .error = static_cast<kafka::ErrorCode>(partition.error_code),
          .high_watermark = Offset{partition.high_watermark},
          .log_start = Offset{partition.log_start_offset},
          .diverges_at = Offset{std::max<int64_t>(partition.diverging_epoch.end_offset, -1)},
          .records = partition.records.has_value() ? partition.records->view() : "",
          .asked_at = asked_at_};
      bytes += data.records.size();
      if (!data.records.empty()) served_last_ = key;
      slot.is_answered = true;
      to_examine_.insert(key);
      slot.must_repeat = !sink_.fetched(slot.target.id, *slot.sent, data);
    }
  }
  return bytes;
}

}  // namespace barnabas::mirror
