// One ShareFetch or ShareAcknowledge request, from its session to its response.
//
// The acknowledgements are applied first. While the coordinator stores them, a fetch acquires
// records, or waits for some. The response is sent when both are done.
//
// Lives on the connection's loop, and ends with the connection. share_call.cc has the session and
// the acknowledgements; share_call_records.cc has the acquisition.

#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/api/addresses.h"
#include "broker/api/replicas.h"
#include "broker/api/request.h"
#include "broker/api/share/share_request.h"
#include "broker/share/service/service.h"
#include "common/timer.h"

namespace barnabas::api {

struct ShareItem {
  metadata::TopicPartition id{};
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // final for this call
  std::shared_ptr<share::PartitionRunner> runner{};  // null only with an error
  Instant attached{};

  bool has_acks = false;
  bool ack_pending = false;
  uint64_t ack_generation = 0;  // of the runner, before the acknowledgement
  kafka::ErrorCode ack_error = kafka::ErrorCode::kNone;

  bool fetched = false;
  share::Acquisition acquisition{};
  BufferChain records{};
  kafka::ErrorCode load_error = kafka::ErrorCode::kNone;
  // State of the current pass over the partitions.
  int reads = 0;
  bool looks_ahead = false;                       // the current read is for keys
  uint64_t version = 0;                           // of the runner, before the first read
  std::optional<partition::FetchArgs> log_end{};  // the read that found nothing

  kafka::ErrorCode fetch_error() const;
};

class ShareCall : public std::enable_shared_from_this<ShareCall> {
 public:
  // The most reads of one partition before the call yields to the loop.
  static constexpr int kMaxReadsPerPass = 32;
  // A partition's error ends a long poll early, but at most this often in a session.
  static constexpr Duration kErrorInterval = std::chrono::milliseconds(100);

  ShareCall(Services& services, const Request& request, Responder responder, ShareRequest message);
  virtual ~ShareCall() = default;
  ShareCall(const ShareCall&) = delete;
  ShareCall& operator=(const ShareCall&) = delete;

  void run();

 protected:
  virtual void respond(std::vector<ShareItem>& items) = 0;

  // The helpers of respond(). add_partition() needs the items of a topic to be adjacent.
  template <class Response>
  auto& add_partition(Response& response, const ShareItem& item, kafka::ErrorCode error);
  template <class Response>
  void send(Response& response);
  std::optional<std::string_view> explain(kafka::ErrorCode error, bool acknowledgement);
  const ConnectionFacts& connection() const { return *connection_; }
  bool opens_session() const { return message_.epoch == share::kOpenEpoch; }

 private:
  friend class ShareWaiter;

  // ---- share_call.cc ----
  bool refuse(kafka::ErrorCode error, std::string message);
  bool admit();
  bool find_session();
  bool update_session();
  std::vector<LeaderEpoch> check_items();
  void attach(share::Session::Partition& partition, ShareItem& item, LeaderEpoch epoch);
  void acknowledge();
  void acknowledged(size_t index, kafka::ErrorCode error);
  // Responds, or sets the timer.
  void finish_or_wait();
  void timer_fired();
  metadata::ShareGroupSettings group_settings() const;

  // ---- share_call_records.cc ----
  void begin_fetch();
  void collect();
  bool has_room_to_read();
  bool has_min_bytes();
  void continue_pass();
  std::optional<partition::FetchArgs> plan_read(ShareItem& item);
  // Both return true if the partition may have more.
  bool read(ShareItem& item);
  bool handle_read_result(ShareItem& item, const partition::FetchArgs& args,
                          const partition::FetchResult& answer);
  void end_pass();
  Instant collection_deadline() const;
  ShareItem& current() { return items_[(first_ + turn_) % items_.size()]; }

  Services& services_;
  const std::shared_ptr<const ConnectionFacts> connection_;
  Executor& loop_;
  const Instant received_;
  Responder responder_;
  const ShareRequest message_;

  kafka::ErrorCode error_ = kafka::ErrorCode::kNone;  // of the whole request
  std::string error_message_;
  std::shared_ptr<share::Session> session_;
  int32_t lock_duration_ms_ = 0;
  std::vector<ShareItem> items_;  // sorted
  size_t pending_acks_ = 0;
  bool responded_ = false;
  Timer timer_{loop_};
  Instant timer_at_ = Instant::max();

  bool collecting_ = false;
  Instant deadline_{};         // of the collection
  uint64_t fetch_number_ = 0;  // in the session
  size_t max_bytes_ = 0;
  size_t room_bytes_ = 0;  // the part of max_bytes_ that this pass may use
  size_t bytes_ = 0;
  int64_t records_ = 0;
  size_t first_ = 0;  // rotates, so that no partition starves the others
  size_t turn_ = 0;
  bool on_reader_ = false;
  // There are records, but the leader must first renew its lease. That may outlast `deadline_`.
  bool held_ = false;
  std::shared_ptr<partition::Waiter> waiter_;

  kafka::ErrorCode first_error_ = kafka::ErrorCode::kNone;
  std::deque<std::string> texts_;  // strings that the response borrows
};

// With NOT_LEADER_OR_FOLLOWER as `error`, the entry names the leader.
template <class Response>
auto& ShareCall::add_partition(Response& response, const ShareItem& item, kafka::ErrorCode error) {
  if (response.responses.empty() || response.responses.back().topic_id != item.id.topic) {
    response.responses.emplace_back().topic_id = item.id.topic;
  }
  auto& out = response.responses.back().partitions.emplace_back();
  out.partition_index = item.id.index.value();
  out.current_leader.leader_id = out.current_leader.leader_epoch = -1;
  if (first_error_ == kafka::ErrorCode::kNone) first_error_ = error;
  if (error != kafka::ErrorCode::kNotLeaderOrFollower) return out;
  services_.session.with_image([&](const metadata::Image& image) {
    const metadata::PartitionImage* state = image.partition(item.id);
    if (state == nullptr || state->leader == kNoBroker || state->leader == services_.options.self) {
      return;
    }
    out.current_leader.leader_id = state->leader.value();
    out.current_leader.leader_epoch = state->leader_epoch.value();
    add_node_endpoint(image, state->leader, *connection_, services_.options,
                      response.node_endpoints, texts_);
  });
  return out;
}

template <class Response>
void ShareCall::send(Response& response) {
  response.error_code = code(error_);
  if (error_ != kafka::ErrorCode::kNone) response.error_message = error_message_;
  response.acquisition_lock_timeout_ms = lock_duration_ms_;
  responder_.send(response, code(error_ != kafka::ErrorCode::kNone ? error_ : first_error_));
}

}  // namespace barnabas::api
