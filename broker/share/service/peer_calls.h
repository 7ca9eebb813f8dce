// The calls that links.cc sends through a transaction::PeerChannel.

#pragma once

#include <absl/strings/str_cat.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/share/service/links.h"
#include "broker/share/state/encoding.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/share_fetch.h"

namespace barnabas::share {

inline constexpr std::chrono::milliseconds kProduceTimeout = std::chrono::seconds(5);

inline std::string produce_error(kafka::ErrorCode error, std::string_view message) {
  if (error == kafka::ErrorCode::kNone) return "";
  return std::string(kafka::error_name(error)) + (message.empty() ? "" : ": ") +
         std::string(message);
}

template <class RequestType>
struct StateCall {
  using Request = RequestType;
  using Response = typename Request::ResponseType;
  static constexpr int16_t kVersion = Request::kMaxVersion;

  // Weighted, so that the channel's limit also bounds the bytes of a request.
  size_t partitions() const { return 1 + command.batches.size() / 32; }
  void add_to(Request& request) {
    storage = std::make_unique<Storage>();
    add_command(command, request, *storage);
  }
  void finish(const Response& response, size_t position) {
    if (position >= response.results.size() || response.results[position].partitions.size() != 1) {
      return fail();
    }
    done(read_result(response.results[position].partitions.front()));
  }
  void fail() { done({.error = kafka::ErrorCode::kCoordinatorNotAvailable}); }

  Command command;
  Links::StateDone done;
  std::unique_ptr<Storage> storage{};
};

struct ProduceCall {
  using Request = kafka::ProduceRequest;
  using Response = kafka::ProduceResponse;
  static constexpr int16_t kVersion = 11;

  size_t partitions() const { return 1 + batch.size() / 256; }
  void add_to(Request& request) const {
    request.acks = -1;
    request.timeout_ms = static_cast<int32_t>(kProduceTimeout.count());
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.emplace_back().index = index;
    data.partition_data.back().records = batch;
  }
  void finish(const Response& response, size_t position) {
    if (position >= response.responses.size() ||
        response.responses[position].partition_responses.size() != 1) {
      return fail();
    }
    const auto& result = response.responses[position].partition_responses.front();
    done(produce_error(static_cast<kafka::ErrorCode>(result.error_code),
                       result.error_message.value_or("")));
  }
  void fail() { done("the partition's leader does not respond"); }

  std::string topic;
  int32_t index = 0;
  Buffer batch;
  Links::ProduceDone done;
};

struct EndOffsetsCall {
  using Request = kafka::ListOffsetsRequest;
  using Response = kafka::ListOffsetsResponse;
  static constexpr int16_t kVersion = 7;
  static constexpr int64_t kLatest = -1;
  static constexpr int32_t kConsumer = -1;
  using Named = std::map<std::pair<std::string, int32_t>, metadata::TopicPartition>;

  // Forces a request of its own, because a request must not name a partition twice.
  size_t partitions() const { return INT32_MAX; }
  void add_to(Request& request) const {
    request.replica_id = kConsumer;
    for (const auto& [name, id] : named) {
      if (request.topics.empty() || request.topics.back().name != name.first) {
        request.topics.emplace_back().name = name.first;
      }
      auto& partition = request.topics.back().partitions.emplace_back();
      partition.partition_index = name.second;
      partition.timestamp = kLatest;
    }
  }
  void finish(const Response& response, size_t /*position*/) {
    Links::EndOffsets ends;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const auto found = named.find({std::string(topic.name), partition.partition_index});
        if (found != named.end() && partition.error_code == 0) {
          ends[found->second] = partition.offset;
        }
      }
    }
    done(std::move(ends));
  }
  void fail() { done({}); }

  Named named;
  absl::AnyInvocable<void(Links::EndOffsets)> done;
};

// A ShareFetch for no records. Its session ends with the link.
struct LoadCall {
  using Request = kafka::ShareFetchRequest;
  using Response = kafka::ShareFetchResponse;
  static constexpr int16_t kVersion = 1;

  size_t partitions() const { return INT32_MAX; }  // forces a request of its own
  void add_to(Request& request) const {
    request.group_id = key.group;
    request.member_id = "barnabas-share-coordinator";
    request.topics.emplace_back().topic_id = key.partition.topic;
    request.topics.back().partitions.emplace_back().partition_index = key.partition.index.value();
  }
  void finish(const Response& /*response*/, size_t /*position*/) {}
  void fail() {}

  Key key;
};

}  // namespace barnabas::share
