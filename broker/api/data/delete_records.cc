// DeleteRecords (21): deletes the records below an offset. Responds when the ISR and ELR of every
// partition have advanced their log start, or when the request times out.

#include "kafka/messages/delete_records.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::DeleteRecordsResponse;
using kafka::ErrorCode;
using partition::DeleteRecordsResult;

// Kafka responds to a timeout of 0 with success if no follower has to confirm. Here the new log
// start is synced first, which needs some time.
constexpr Duration kMinDeleteRecordsTimeout = std::chrono::seconds(1);

Duration timeout_of(const DeleteRecordsRequest& message, const Options& options) {
  return std::min(
      std::max<Duration>(std::chrono::milliseconds(message.timeout_ms), kMinDeleteRecordsTimeout),
      options.request_timeout_max);
}

class DeleteRecordsCall : public std::enable_shared_from_this<DeleteRecordsCall> {
 public:
  DeleteRecordsCall(Services& services, const Request& request, Responder responder)
      : services_(services),
        connection_(request.connection),
        received_(request.received),
        responder_(std::move(responder)) {}

  void run(const DeleteRecordsRequest& message) {
    std::vector<std::vector<ReplicaLookup>> lookups(message.topics.size());
    std::map<metadata::TopicPartition, Entry> last_entries;
    services_.session.with_image([&](const metadata::Image& image) {
      for (size_t t = 0; t < message.topics.size(); ++t) {
        const metadata::TopicImage* topic = image.topic_by_name(message.topics[t].name);
        for (const auto& asked : message.topics[t].partitions) {
          const ReplicaLookup& at = lookups[t].emplace_back(seek(topic, asked.partition_index));
          if (at.error == ErrorCode::kNone) last_entries[at.id] = {t, lookups[t].size() - 1};
        }
      }
    });
    const Duration timeout = timeout_of(message, services_.options);
    response_.topics.resize(message.topics.size());
    for (size_t t = 0; t < message.topics.size(); ++t) {
      const auto& topic = message.topics[t];
      response_.topics[t].name = texts_.emplace_back(topic.name);
      response_.topics[t].partitions.resize(topic.partitions.size());
      for (size_t p = 0; p < topic.partitions.size(); ++p) {
        response_.topics[t].partitions[p].partition_index = topic.partitions[p].partition_index;
        if (lookups[t][p].error == ErrorCode::kNone) {
          const Entry last = last_entries.at(lookups[t][p].id);
          if (last != Entry{t, p}) {
            repeats_.push_back({.entry = {t, p}, .last = last});
            continue;
          }
        }
        if (is_internal_topic(topic.name)) lookups[t][p].error = ErrorCode::kInvalidTopicException;
        find_replica(services_, lookups[t][p]);
        ++pending_;
        begin(t, p, lookups[t][p], Offset{topic.partitions[p].offset}, received_ + timeout);
      }
    }
    if (--pending_ == 0) finish();
  }

 private:
  using Entry = std::pair<size_t, size_t>;  // positions of a topic and a partition in the request
  // As in Kafka, only a partition's last entry counts, so a request parks one deletion for it.
  struct Repeat {
    Entry entry;
    Entry last;
  };

  // Lets acknowledged records commit first. A record that arrives meanwhile is not deleted by -1.
  void begin(size_t topic, size_t index, const ReplicaLookup& at, Offset to, Instant deadline) {
    partition::CommitDone resume = [self = shared_from_this(), topic, index, at, deadline](
                                       ErrorCode error, Offset end) {
      if (error == ErrorCode::kNone) return self->ask(topic, index, at, end, deadline);
      self->answered(topic, index, {error, kNoOffset}, /*has_begun=*/false);
    };
    if (at.error != ErrorCode::kNone ||
        !at.replica->await_acknowledged(to, deadline, *connection_->loop, std::move(resume))) {
      ask(topic, index, at, to, deadline);
    }
  }

  void ask(size_t topic, size_t index, const ReplicaLookup& at, Offset to, Instant deadline) {
    std::optional<DeleteRecordsResult> answer;
    if (at.error != ErrorCode::kNone) {
      answer = DeleteRecordsResult{at.error, kNoOffset};
    } else {
      answer = at.replica->delete_records(
          to, deadline, *connection_->loop,
          [self = shared_from_this(), topic, index](const DeleteRecordsResult& late) {
            self->answered(topic, index, late);
          });
    }
    if (answer.has_value()) answered(topic, index, *answer);
  }

  void answered(size_t topic, size_t index, const DeleteRecordsResult& answer,
                bool has_begun = true) {
    auto& out = response_.topics[topic].partitions[index];
    out.error_code = code(answer.error);
    // As in Kafka, any error, including a timeout, returns no low watermark.
    out.low_watermark = answer.error == ErrorCode::kNone ? answer.low_watermark.value() : -1;
    if (first_error_ == ErrorCode::kNone) first_error_ = answer.error;
    // A deletion that times out may still complete.
    if (answer.error == ErrorCode::kNone ||
        (has_begun && answer.error == ErrorCode::kRequestTimedOut)) {
      audit_change(services_, *connection_, "DeleteRecords",
                   {{"topic", response_.topics[topic].name},
                    {"partition", std::to_string(out.partition_index), true},
                    {"low_watermark", std::to_string(out.low_watermark), true}});
    }
    if (--pending_ == 0) finish();
  }

  void finish() {
    for (const auto& [entry, last] : repeats_) {
      response_.topics[entry.first].partitions[entry.second] =
          response_.topics[last.first].partitions[last.second];
    }
    responder_.send(response_, code(first_error_));
  }

  Services& services_;
  std::shared_ptr<const ConnectionFacts> connection_;
  const Instant received_;
  Responder responder_;
  DeleteRecordsResponse response_;
  std::deque<std::string> texts_;  // strings that the response borrows
  std::vector<Repeat> repeats_;
  ErrorCode first_error_ = ErrorCode::kNone;
  size_t pending_ = 1;  // one for run() itself
};

void delete_once_open(Services& services, const Request& request, Responder responder,
                      ReplicaWait wait) {
  DeleteRecordsRequest message;
  if (!decode(request, message, responder)) return;
  std::vector<ReplicaLookup> named;
  services.session.with_image([&](const metadata::Image& image) {
    for (const auto& topic : message.topics) {
      const metadata::TopicImage* known = image.topic_by_name(topic.name);
      for (const auto& asked : topic.partitions)
        named.push_back(seek(known, asked.partition_index));
    }
  });
  for (ReplicaLookup& at : named) {
    find_replica(services, at);
    wait.note(services, at, /*is_ahead=*/false);
  }
  if (!wait.is_needed()) {
    return std::make_shared<DeleteRecordsCall>(services, request, std::move(responder))
        ->run(message);
  }
  wait.start(services, *request.connection,
             request.received + timeout_of(message, services.options),
             [&services, request, responder, resume = responder.pause()](ReplicaWait next) mutable {
               resume();
               delete_once_open(services, request, std::move(responder), next);
             });
}

}  // namespace

void handle_delete_records(Services& services, Request request, Responder responder) {
  delete_once_open(services, request, std::move(responder), {});
}

}  // namespace barnabas::api
