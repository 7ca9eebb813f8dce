// ListOffsets (2): first, last and by-time offsets of partitions led here.

#include "kafka/messages/list_offsets.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/brokers_only.h"
#include "broker/api/reader_pool.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "broker/api/unread_records.h"
#include "kafka/extensions/first_unread.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;
using partition::ListOffsetsArgs;
using partition::ListOffsetsKind;
using partition::ListOffsetsResult;

// Negative timestamps select special offsets. Some need a minimum request version.
constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;           // from version 7
constexpr int64_t kEarliestLocal = -4;          // 8
constexpr int64_t kLatestTiered = -5;           // 9
constexpr int64_t kEarliestPendingUpload = -6;  // 11

// The replica ids of callers that are not brokers.
constexpr int32_t kConsumer = -1;
constexpr int32_t kDebugger = -2;  // queries this replica, even if it is a follower

int16_t first_version_of(int64_t timestamp) {
  switch (timestamp) {
    case kMaxTimestamp:
      return 7;
    case kEarliestLocal:
      return 8;
    case kLatestTiered:
      return 9;
    case kEarliestPendingUpload:
      return 11;
    default:
      return timestamp < kEarliestPendingUpload ? INT16_MAX : 1;
  }
}

ListOffsetsKind kind_of(int64_t timestamp) {
  switch (timestamp) {
    case kEarliest:
      return ListOffsetsKind::kEarliest;
    case kMaxTimestamp:
      return ListOffsetsKind::kMaxTimestamp;
    case kEarliestLocal:
      return ListOffsetsKind::kEarliestLocal;
    case kLatestTiered:
      return ListOffsetsKind::kLatestTiered;
    case kEarliestPendingUpload:
      return ListOffsetsKind::kEarliestPendingUpload;
    default:
      return timestamp >= 0 ? ListOffsetsKind::kTimestamp : ListOffsetsKind::kLatest;
  }
}

using Place = std::pair<std::string_view, int32_t>;

std::set<Place> named_twice(const ListOffsetsRequest& request) {
  std::set<Place> seen;
  std::set<Place> out;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const Place place(topic.name, partition.partition_index);
      if (!seen.insert(place).second) out.insert(place);
    }
  }
  return out;
}

ListOffsetsResult ask(ReplicaLookup& at, const ListOffsetsRequest& request,
                      const ListOffsetsRequest::ListOffsetsPartition& asked, int16_t version) {
  ListOffsetsResult answer;
  answer.error = at.error;
  if (answer.error != ErrorCode::kNone) return answer;
  if (version < first_version_of(asked.timestamp)) {
    answer.error = ErrorCode::kUnsupportedVersion;
    return answer;
  }
  ListOffsetsArgs args;
  args.kind = kind_of(asked.timestamp);
  args.timestamp_ms = asked.timestamp;
  args.leader_epoch = LeaderEpoch{asked.current_leader_epoch};
  args.read_committed = request.isolation_level == 1;
  args.replica = request.replica_id != kConsumer;
  args.any_replica = request.replica_id == kDebugger;
  answer = at.replica->list_offsets(args);
  if (answer.error == ErrorCode::kOffsetNotAvailable && version < 5) {
    answer.error = ErrorCode::kLeaderNotAvailable;
  }
  return answer;
}

bool asks_for_unread(const ListOffsetsRequest& message) {
  for (const auto& topic : message.topics) {
    for (const auto& asked : topic.partitions) {
      if (!kafka::first_unread::field_of(asked.unknown_tags).empty()) return true;
    }
  }
  return false;
}

// Runs the searches of one request for first unread records, within the limits of a scrape.
class UnreadFinder {
 public:
  // The response borrows its field from this object.
  void add(partition::Partition& replica, const kafka::UnknownTags& asked,
           kafka::UnknownTags& response) {
    namespace wire = kafka::first_unread;
    const std::vector<int64_t> offsets = wire::read_offsets(wire::field_of(asked), searches_left_);
    if (offsets.empty()) return;
    searches_left_ -= offsets.size();
    const partition::PartitionView view = replica.view();
    std::string& field = fields_.emplace_back();
    for (const int64_t offset : offsets) {
      UnreadSearch search;
      search.move_to(std::max(Offset{offset}, view.log_start));
      if (!search.is_over(view.high_watermark)) search.read(replica, view, bytes_read_);
      wire::add_result({offset, search.first.value(), search.timestamp_ms, search.may_abort},
                       field);
    }
    response.add({wire::kTag, field});
  }

 private:
  size_t searches_left_ = kMaxUnreadSearches;
  size_t bytes_read_ = 0;
  std::deque<std::string> fields_;
};

// Whether a query searches the indexes and the records, which may need disk reads.
bool reads_log(const ListOffsetsRequest& message) {
  for (const auto& topic : message.topics) {
    for (const auto& asked : topic.partitions) {
      if (asked.timestamp >= 0 || asked.timestamp == kMaxTimestamp) return true;
    }
  }
  return false;
}

// A search in tiered records is repeated until its objects have been read, or the time is up.
// The pause grows with the wait.
constexpr Duration kMinTierPause = std::chrono::milliseconds(20);
constexpr Duration kMaxTierPause = std::chrono::seconds(1);
constexpr Duration kMaxTierWait = std::chrono::seconds(25);

// After this wait for acknowledged records, the response gives the offsets without them.
constexpr Duration kMaxCommitWait = std::chrono::seconds(1);

struct OffsetsLookup {
  Request request;  // the message and the response borrow from it
  Responder responder;
  ListOffsetsRequest message{};
  ListOffsetsResponse response{};
  std::set<Place> awaited{};  // the partitions that wait for the object store
  size_t commits_awaited = 0;
  std::unique_ptr<UnreadFinder> unread{};  // only if another broker asks for it

  // On any thread. A later call asks only the awaited partitions.
  void run(Services& services);
  // `longest`, or the request's timeout if that is shorter.
  Duration wait_limit(Duration longest) const {
    if (message.timeout_ms <= 0) return longest;
    return std::min<Duration>(longest, std::chrono::milliseconds(message.timeout_ms));
  }
  void respond() { responder.send(response, first_error_of(response.topics)); }
};

void OffsetsLookup::run(Services& services) {
  std::vector<std::vector<ReplicaLookup>> lookups(message.topics.size());
  services.session.with_image([&](const metadata::Image& image) {
    for (size_t t = 0; t < message.topics.size(); ++t) {
      const metadata::TopicImage* topic = image.topic_by_name(message.topics[t].name);
      for (const auto& asked : message.topics[t].partitions) {
        lookups[t].push_back(seek(topic, asked.partition_index));
      }
    }
  });
  const std::set<Place> again = std::exchange(awaited, {});
  const std::set<Place> twice = again.empty() ? named_twice(message) : std::set<Place>();
  response.topics.resize(message.topics.size());
  for (size_t t = 0; t < message.topics.size(); ++t) {
    auto& topic = response.topics[t];
    topic.name = message.topics[t].name;
    topic.partitions.resize(message.topics[t].partitions.size());
    for (size_t p = 0; p < message.topics[t].partitions.size(); ++p) {
      const auto& asked = message.topics[t].partitions[p];
      if (!again.empty() && !again.contains({topic.name, asked.partition_index})) continue;
      find_replica(services, lookups[t][p]);
      if (twice.contains({topic.name, asked.partition_index})) {
        lookups[t][p].error = ErrorCode::kInvalidRequest;
      }
      const ListOffsetsResult answer = ask(lookups[t][p], message, asked, request.version);
      if (answer.awaits_store) awaited.emplace(topic.name, asked.partition_index);
      auto& out = topic.partitions[p];
      out.partition_index = asked.partition_index;
      out.error_code = code(answer.error);
      if (answer.error != ErrorCode::kNone) continue;
      out.offset = answer.offset.value();
      out.timestamp = answer.timestamp_ms;
      if (request.version >= 4) out.leader_epoch = answer.leader_epoch.value();
      if (unread != nullptr)
        unread->add(*lookups[t][p].replica, asked.unknown_tags, out.unknown_tags);
    }
  }
}

void look_up_offsets(Services& services, const std::shared_ptr<OffsetsLookup>& lookup) {
  // The second task owns the lookup, so that it is destroyed on the connection's loop.
  Task then = [&services, lookup] {
    Executor& loop = *lookup->request.connection->loop;
    const Duration limit = lookup->wait_limit(kMaxTierWait);
    const Duration waited = loop.now() - lookup->request.received;
    const Duration pause = std::clamp(waited / 3, kMinTierPause, kMaxTierPause);
    if (lookup->awaited.empty() || lookup->responder.abandoned() || waited + pause >= limit) {
      return lookup->respond();
    }
    lookup->responder.keep(lookup);
    loop.after(pause, [&services, weak = std::weak_ptr(lookup)] {
      if (const auto alive = weak.lock()) look_up_offsets(services, alive);
    });
  };
  if (services.readers == nullptr || (lookup->unread == nullptr && !reads_log(lookup->message))) {
    lookup->run(services);
    return then();
  }
  Task read = [&services, &lookup = *lookup] {
    if (!lookup.responder.abandoned()) lookup.run(services);
  };
  services.readers->run(std::move(read), *lookup->request.connection->loop, std::move(then));
}

// The partitions with one replica whose offset in the response depends on the high watermark.
std::vector<ReplicaLookup> unreplicated(Services& services, const ListOffsetsRequest& message) {
  std::vector<ReplicaLookup> out;
  if (message.replica_id != kConsumer) return out;
  std::set<metadata::TopicPartition> seen;  // a request may repeat a partition many times
  services.session.with_image([&](const metadata::Image& image) {
    for (const auto& named : message.topics) {
      const metadata::TopicImage* topic = image.topic_by_name(named.name);
      for (const auto& asked : named.partitions) {
        if (asked.timestamp < kLatest && asked.timestamp != kMaxTimestamp) continue;
        ReplicaLookup at = seek(topic, asked.partition_index);
        if (at.error == ErrorCode::kNone &&
            topic->partitions[static_cast<size_t>(asked.partition_index)].replicas.size() == 1 &&
            seen.insert(at.id).second) {
          out.push_back(std::move(at));
        }
      }
    }
  });
  return out;
}

// See Partition::await_acknowledged().
void look_up_after_commits(Services& services, const std::shared_ptr<OffsetsLookup>& lookup) {
  const auto resume = [&services, weak = std::weak_ptr(lookup)](ErrorCode, Offset) {
    const auto alive = weak.lock();
    if (alive != nullptr && --alive->commits_awaited == 0) look_up_offsets(services, alive);
  };
  const Instant deadline =
      lookup->request.connection->loop->now() + lookup->wait_limit(kMaxCommitWait);
  for (ReplicaLookup& at : unreplicated(services, lookup->message)) {
    find_replica(services, at);
    if (at.replica != nullptr &&
        at.replica->await_acknowledged(kNoOffset, deadline, *lookup->request.connection->loop,
                                       resume)) {
      ++lookup->commits_awaited;
    }
  }
  if (lookup->commits_awaited == 0) return look_up_offsets(services, lookup);
  lookup->responder.keep(lookup);
}

void look_up_once_open(Services& services, const std::shared_ptr<OffsetsLookup>& lookup,
                       ReplicaWait wait) {
  std::vector<std::pair<ReplicaLookup, LeaderEpoch>> named;
  services.session.with_image([&](const metadata::Image& image) {
    for (const auto& topic : lookup->message.topics) {
      const metadata::TopicImage* known = image.topic_by_name(topic.name);
      for (const auto& asked : topic.partitions) {
        named.emplace_back(seek(known, asked.partition_index), asked.current_leader_epoch);
      }
    }
  });
  for (auto& [at, epoch] : named) {
    find_replica(services, at);
    wait.note(services, at, epoch);
  }
  if (!wait.is_needed()) return look_up_after_commits(services, lookup);
  lookup->responder.keep(lookup);
  wait.start(services, *lookup->request.connection,
             lookup->request.received + lookup->wait_limit(kMaxReplicaWait),
             [&services, weak = std::weak_ptr(lookup)](ReplicaWait next) {
               if (const auto alive = weak.lock()) look_up_once_open(services, alive, next);
             });
}

}  // namespace

void handle_list_offsets(Services& services, Request request, Responder responder) {
  const auto lookup =
      std::make_shared<OffsetsLookup>(OffsetsLookup{std::move(request), std::move(responder)});
  if (!decode(lookup->request, lookup->message, lookup->responder)) return;
  if (asks_for_unread(lookup->message) &&
      may_act_as_some_broker(services, *lookup->request.connection, "ListOffsets")) {
    lookup->unread = std::make_unique<UnreadFinder>();
  }
  look_up_once_open(services, lookup, {});
}

}  // namespace barnabas::api
