// ShareFetch (78): acknowledges records, and acquires more. share_call.h does the work.

#include "kafka/messages/share_fetch.h"

#include <utility>

#include "broker/api/share/share_call.h"
#include "broker/api/table.h"
#include "broker/clients/account.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

constexpr int8_t kBatchOptimized = 0;
constexpr int8_t kRecordLimit = 1;

class ShareFetchCall final : public ShareCall {
 public:
  using ShareCall::ShareCall;

 private:
  void respond(std::vector<ShareItem>& items) override {
    kafka::ShareFetchResponse response;
    for (ShareItem& item : items) {
      const ErrorCode error = item.fetch_error();
      const bool has_news = error != ErrorCode::kNone || item.acquisition.count > 0;
      if (!has_news && !item.has_acks && !opens_session()) continue;
      auto& out = add_partition(response, item, error != ErrorCode::kNone ? error : item.ack_error);
      out.error_code = code(error);
      out.error_message = explain(error, /*acknowledgement=*/false);
      out.acknowledge_error_code = code(item.ack_error);
      out.acknowledge_error_message = explain(item.ack_error, /*acknowledgement=*/true);
      for (const share::AcquiredRange& range : item.acquisition.ranges) {
        auto& acquired = out.acquired_records.emplace_back();
        acquired.first_offset = range.first;
        acquired.last_offset = range.end - 1;
        acquired.delivery_count = range.delivery_count;
      }
      partition::FetchResult sent;
      if (!item.records.empty()) {
        sent.records =
            item.records.size() == 1 ? item.records.front() : Buffer::own(flatten(item.records));
        item.runner->replica().count_fetch(sent);
        if (const ConnectionFacts& facts = connection(); facts.account != nullptr) {
          facts.account->fetched(item.id.topic, sent.records.size(), facts.loop->now());
        }
      }
      out.records = std::move(sent.records);
    }
    send(response);
  }
};

}  // namespace

void handle_share_fetch(Services& services, Request request, Responder responder) {
  kafka::ShareFetchRequest message;
  if (!decode(request, message, responder)) return;
  ShareRequest fetch = read_share_request(message);
  fetch.is_fetch = true;
  fetch.max_wait_ms = message.max_wait_ms;
  fetch.min_bytes = message.min_bytes;
  fetch.max_bytes = message.max_bytes;
  fetch.max_records = message.max_records;
  fetch.record_limit = message.share_acquire_mode == kRecordLimit;
  for (const auto& topic : message.forgotten_topics_data) {
    for (const int32_t index : topic.partitions) {
      fetch.forgotten.push_back({topic.topic_id, PartitionIndex{index}});
    }
  }
  if (!fetch.record_limit && message.share_acquire_mode != kBatchOptimized) {
    fetch.problem = "the acquire mode must be 0 (batch_optimized) or 1 (record_limit)";
  }
  if (message.is_renew_ack && (message.max_bytes != 0 || message.min_bytes != 0 ||
                               message.max_records != 0 || message.max_wait_ms != 0)) {
    fetch.problem =
        "a request that renews locks must set MaxBytes, MinBytes, MaxRecords and MaxWaitMs to 0";
  }
  std::make_shared<ShareFetchCall>(services, request, std::move(responder), std::move(fetch))
      ->run();
}

}  // namespace barnabas::api
