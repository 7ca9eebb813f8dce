#include "broker/session/admin_queue.h"

#include <functional>
#include <utility>
#include <vector>

#include "common/limits/memory_budget.h"
#include "common/refusals.h"
#include "kafka/errors.h"

namespace barnabas::broker {

AdminQueue::AdminQueue(Executor& loop, Random& random, Send send)
    : loop_(loop), send_(std::move(send)) {
  for (Lane& lane : lanes_) lane.client = Uuid::make(random);
}

void AdminQueue::add(proto::AdminRequest request, Instant deadline,
                     ControllerSession::AdminDone done, Client client) {
  if (!why_detached_.empty() && request.has_describe_quorum()) {
    return done(absl::UnavailableError(why_detached_));
  }
  // A request that the controller cannot parse would break the stream, and again after each resend.
  const std::string bytes = request.SerializeAsString();
  if (bytes.size() > kMostBytes || !proto::AdminRequest().ParseFromString(bytes)) {
    return done(absl::InvalidArgumentError(
        bytes.size() > kMostBytes
            ? "the request exceeds the controllers' size limit: send less at a time"
            : "the request has a text that is not UTF-8"));
  }
  const std::string user = user_of(request.principal(), request.client_host());
  if (!has_room(user, bytes.size())) drop_abandoned(/*sent=*/false);
  if (!has_room(user, bytes.size())) {
    note_refusal(SharedLimit::kForwardedRequests, user);
    return done(absl::ResourceExhaustedError("too many requests wait for the active controller"));
  }
  ++shares_[user].requests;
  shares_[user].bytes += bytes.size();
  const uint64_t correlation = ++last_correlation_;
  const size_t place =
      std::hash<std::string>{}(request.client_host() + request.principal()) % kLanes;
  Entry added{.lane = place,
              .request = std::move(request),
              .done = std::move(done),
              .timer = Timer(loop_),
              .client = std::move(client),
              .bytes = bytes.size()};
  Entry& entry = entries_.emplace(correlation, std::move(added)).first->second;
  entry.timer.at(deadline, [this, correlation] {
    const std::string detached =
        why_detached_.empty() ? "no active controller was found" : why_detached_;
    finish(correlation, absl::DeadlineExceededError(
                            attached_ ? "the active controller has not responded" : detached));
  });
  Lane& lane = lanes_[place];
  lane.queue.push_back(correlation);
  if (lane.queue.size() == 1) start_first(lane);
}

void AdminQueue::set_why_detached(std::string why) {
  why_detached_ = std::move(why);
  if (why_detached_.empty()) return;
  std::vector<uint64_t> waiting;
  for (const auto& [correlation, entry] : entries_) {
    if (entry.request.has_describe_quorum()) waiting.push_back(correlation);
  }
  for (const uint64_t correlation : waiting) {
    finish(correlation, absl::UnavailableError(why_detached_));
  }
}

bool AdminQueue::has_room(const std::string& user, size_t bytes) const {
  const auto share = shares_.find(user);
  if (entries_.size() >= kMaxWaiting) return false;
  if (share == shares_.end() || user.empty()) return true;
  return share->second.requests < kMaxUserWaiting && share->second.bytes + bytes <= kMaxUserBytes;
}

void AdminQueue::drop_abandoned(bool sent) {
  std::vector<uint64_t> abandoned;
  for (const auto& [correlation, entry] : entries_) {
    if (entry.is_abandoned() && (entry.request.sequence() != 0) == sent) {
      abandoned.push_back(correlation);
    }
  }
  for (const uint64_t correlation : abandoned) {
    finish(correlation, absl::CancelledError("the client has disconnected"));
  }
}

void AdminQueue::start_first(Lane& lane) {
  if (!attached_ || lane.queue.empty()) return;
  const uint64_t correlation = lane.queue.front();
  proto::AdminRequest& request = entries_.at(correlation).request;
  if (request.sequence() == 0) {
    request.set_client(lane.client.bytes());
    request.set_sequence(++lane.sequence);
  }
  send_(correlation, request);
}

void AdminQueue::attached() {
  attached_ = false;  // keeps drop_abandoned() from sending a request that is sent again below
  drop_abandoned(/*sent=*/true);
  attached_ = true;
  for (Lane& lane : lanes_) start_first(lane);
}

void AdminQueue::answered(uint64_t correlation, proto::AdminAnswer answer) {
  if (static_cast<kafka::ErrorCode>(answer.error().code()) == kafka::ErrorCode::kNotController) {
    return;
  }
  finish(correlation, std::move(answer));
}

void AdminQueue::finish(uint64_t correlation, absl::StatusOr<proto::AdminAnswer> answer) {
  const auto found = entries_.find(correlation);
  if (found == entries_.end()) return;  // answered twice, or too late
  Entry entry = std::move(found->second);
  entries_.erase(found);
  entry.timer.cancel();
  const auto share = shares_.find(user_of(entry.request.principal(), entry.request.client_host()));
  share->second.bytes -= entry.bytes;
  if (--share->second.requests == 0) shares_.erase(share);
  Lane& lane = lanes_[entry.lane];
  const bool was_first = lane.queue.front() == correlation;
  std::erase(lane.queue, correlation);
  if (was_first) start_first(lane);
  entry.done(std::move(answer));
}

}  // namespace barnabas::broker
