#include "broker/metrics/remote_offsets.h"

#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <set>
#include <string_view>

#include "broker/api/replicas.h"
#include "broker/partition/partitions.h"
#include "broker/peer/kafka_client.h"
#include "kafka/extensions/first_unread.h"
#include "kafka/messages/list_offsets.h"

namespace barnabas::broker {
namespace {

constexpr int16_t kOffsetsVersion = 7;

constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;

}  // namespace

// Queries one leader on its own connection. It sends two ListOffsets requests, since each may name
// a partition only once. A third asks for the unread records.
class RemoteOffsets::Question final : private peer::KafkaClient::Events {
 public:
  Question(RemoteOffsets& owner, BrokerId leader, const Leader& asked)
      : owner_(owner),
        leader_(leader),
        committed_(asked.committed),
        client_(owner.dialer_, owner.loop_, Channel::kKafka, *this) {
    client_.connect(asked.at);
  }

 private:
  struct Unread {
    Place place;
    std::string group;
    UnreadSearch search;
  };

  void connected() override {
    ask_offsets(kEarliest);
    ask_offsets(kLatest);
  }
  void answered(const absl::Status& status) {
    const bool about_ends = answers_ < 2;
    if (!status.ok()) {
      LOG(WARNING) << "response of broker " << leader_ << " about "
                   << (about_ends ? "the ends of its partitions" : "the oldest unconsumed record")
                   << ": " << status.message();
      return client_.disconnect();
    }
    if (++answers_ < 2) return;
    if (answers_ == 2) {
      look_for_waiting();
      owner_.told(leader_, ranges_);
    }
    if (unread_.empty()) return client_.disconnect();
    ask_unread();
  }
  void ended(Close) override {}

  // Returns the partition's tagged fields. The request borrows the topic's name.
  static kafka::UnknownTags& add_partition(const Place& place, int64_t timestamp,
                                           kafka::ListOffsetsRequest& request) {
    if (request.topics.empty() || request.topics.back().name != place.first) {
      request.topics.emplace_back().name = place.first;
    }
    auto& line = request.topics.back().partitions.emplace_back();
    line.partition_index = place.second;
    line.timestamp = timestamp;
    return line.unknown_tags;
  }

  void ask_offsets(int64_t timestamp) {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    for (const auto& [place, groups] : committed_) add_partition(place, timestamp, request);
    call(request);
  }

  void ask_unread() {
    std::map<Place, std::set<Offset>> offsets;  // groups at one offset share a search
    for (const Unread& unread : unread_) offsets[unread.place].insert(unread.search.first);
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    std::deque<std::string> fields;  // the request borrows them
    for (const auto& [place, asked] : offsets) {
      std::string& field = fields.emplace_back();
      for (const Offset offset : asked) kafka::first_unread::add_offset(offset.value(), field);
      add_partition(place, kEarliest, request).add({kafka::first_unread::kTag, field});
    }
    call(request);
  }

  void call(const kafka::ListOffsetsRequest& request) {
    using Response = kafka::ListOffsetsResponse;
    client_.call<Response>(request, {kOffsetsVersion, "barnabas-lag", 128 + 32 * committed_.size()},
                           [this](const absl::Status& status, const Response& response) {
                             answered(status.ok() ? read(response) : status);
                           });
  }

  // Responses arrive in request order: log start offsets, high watermarks, unread records.
  absl::Status read(const kafka::ListOffsetsResponse& response) {
    if (answers_ >= 2) return read_unread(response);
    for (const auto& topic : response.topics) {
      for (const auto& line : topic.partitions) {
        const Place place(topic.name, line.partition_index);
        if (line.error_code != 0) {
          ranges_.erase(place);
        } else if (answers_ == 0) {
          ranges_[place].log_start = Offset(line.offset);
        } else if (const auto found = ranges_.find(place); found != ranges_.end()) {
          found->second.high_watermark = Offset(line.offset);
        }
      }
    }
    return absl::OkStatus();
  }

  absl::Status read_unread(const kafka::ListOffsetsResponse& response) {
    std::map<std::pair<Place, Offset>, kafka::first_unread::FirstUnread> results;
    for (const auto& topic : response.topics) {
      for (const auto& line : topic.partitions) {
        const std::string_view field = kafka::first_unread::field_of(line.unknown_tags);
        for (const auto& result : kafka::first_unread::read_results(field)) {
          results[{Place(topic.name, line.partition_index), Offset{result.asked}}] = result;
        }
      }
    }
    for (const Unread& unread : std::exchange(unread_, {})) {
      const auto found = results.find({unread.place, unread.search.first});
      if (found == results.end()) continue;
      const auto& result = found->second;
      ranges_[unread.place].waiting[unread.group] = {unread.search.from, Offset{result.offset},
                                                     result.timestamp_ms, result.may_abort};
    }
    owner_.told(leader_, ranges_);
    return absl::OkStatus();
  }

  void look_for_waiting() {
    for (const auto& [place, groups] : committed_) {
      const auto found = ranges_.find(place);
      if (found == ranges_.end()) continue;
      Range& range = found->second;
      range.when = owner_.loop_.clock().wall();
      for (const auto& [group, offset] : groups) {
        const Offset first = std::max(offset, range.log_start);
        if (offset < Offset{0} || first >= range.high_watermark) continue;
        UnreadSearch& search = range.waiting[group] = owner_.known(place, group, first);
        if (search.first > range.high_watermark) search = {first, first};  // a truncated log
        if (!search.is_over(range.high_watermark) && unread_.size() < api::kMaxUnreadSearches) {
          unread_.push_back({place, group, search});
        }
      }
    }
  }

  RemoteOffsets& owner_;
  const BrokerId leader_;
  const std::map<Place, std::map<std::string, Offset>> committed_;
  Ranges ranges_;
  std::vector<Unread> unread_;
  int answers_ = 0;
  peer::KafkaClient client_;
};

RemoteOffsets::RemoteOffsets(BrokerId self, const peer::Dialer& dialer, Executor& loop,
                             std::string listener)
    : self_(self), dialer_(dialer), loop_(loop), listener_(std::move(listener)) {}

RemoteOffsets::~RemoteOffsets() = default;

std::optional<int64_t> RemoteOffsets::Range::age(const group::OffsetFacts& committed,
                                                 WallTime now) const {
  const auto found = waiting.find(committed.group);
  const Offset first = std::max(Offset{committed.offset}, log_start);
  if (found == waiting.end() || found->second.timestamp_ms < 0 || first < found->second.from) {
    return std::nullopt;
  }
  // If the group has advanced since the query, report the age as of that query.
  const WallTime at = first <= found->second.first ? now : when;
  return std::max<int64_t>(at.time_since_epoch().count() - found->second.timestamp_ms, 0);
}

RemoteOffsets::Ranges RemoteOffsets::look(const std::vector<group::OffsetFacts>& committed,
                                          const ControllerSession& session) {
  // Many groups may read the same partitions.
  std::map<std::pair<std::string_view, int32_t>, std::vector<const group::OffsetFacts*>> places;
  for (const group::OffsetFacts& offset : committed) {
    places[{offset.topic, offset.partition}].push_back(&offset);
  }
  std::map<BrokerId, Leader> leaders;
  session.with_image([&](const metadata::Image& image) {
    size_t count = 0;
    for (const auto& [place, offsets] : places) {
      const api::ReplicaLookup lookup = api::seek(image.topic_by_name(place.first), place.second);
      if (lookup.error != kafka::ErrorCode::kNone) continue;
      const metadata::BrokerImage* const leader = image.broker(lookup.leader.leader);
      if (leader == nullptr || image.partition(lookup.id)->has_replica(self_)) continue;
      const std::optional<Endpoint> at = partition::endpoint_of(*leader, listener_);
      if (!at.has_value()) continue;
      if (++count > kMaxPartitions) return;
      Leader& asked = leaders[leader->id];
      asked.at = *at;
      auto& groups = asked.committed[Place(place.first, place.second)];
      for (const group::OffsetFacts* offset : offsets) {
        groups[offset->group] = Offset{offset->offset};
      }
    }
  });

  const Instant now = loop_.now();
  Ranges out;
  MutexLock lock(mutex_);
  std::erase_if(told_, [&](const auto& entry) { return now - entry.second.when > kKeep; });
  for (const auto& [id, leader] : leaders) {
    for (const auto& [place, groups] : leader.committed) {
      const auto found = told_.find(place);
      if (found != told_.end() && found->second.leader == id) out[place] = found->second.range;
    }
  }
  if (leaders.empty() || (asked_ != Instant{} && now - asked_ < kRefreshInterval)) return out;
  asked_ = now;
  loop_.post([weak = weak_from_this(), leaders = std::move(leaders)] {
    if (const auto self = weak.lock()) self->ask(leaders);
  });
  return out;
}

// Cancels the unfinished queries, and queries every leader again.
void RemoteOffsets::ask(const std::map<BrokerId, Leader>& leaders) {
  questions_.clear();
  for (const auto& [id, leader] : leaders) {
    questions_.push_back(std::make_unique<Question>(*this, id, leader));
  }
}

void RemoteOffsets::told(BrokerId leader, const Ranges& ranges) {
  const Instant now = loop_.now();
  MutexLock lock(mutex_);
  for (const auto& [place, range] : ranges) told_[place] = {leader, range, now};
}

UnreadSearch RemoteOffsets::known(const Place& place, const std::string& group, Offset offset) {
  UnreadSearch search;
  MutexLock lock(mutex_);
  if (const auto found = told_.find(place);
      found != told_.end() && found->second.range.waiting.contains(group)) {
    search = found->second.range.waiting.at(group);
  }
  search.move_to(offset);
  return search;
}

}  // namespace barnabas::broker
