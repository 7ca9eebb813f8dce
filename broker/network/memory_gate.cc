#include "broker/network/memory_gate.h"

#include <memory>
#include <utility>

#include "kafka/messages/produce.h"

namespace barnabas::network {
namespace {

constexpr Duration kRecheckMoving = std::chrono::milliseconds(5);
constexpr Duration kRecheckStalled = std::chrono::milliseconds(50);
// Handlers other than Produce's copy a request several times, so one may take only this fraction of
// the connections' memory.
constexpr size_t kLargestRequestFraction = 8;
// A smaller request is handled at once, unless it is a Produce.
constexpr size_t kLeastChargedFrameBytes = size_t{16} << 10;

}  // namespace

const MemoryCharge& MemoryGate::charge() {
  if (facts_.is_broker) {
    charge_ = {};
  } else if (principal_ != facts_.principal.name) {
    principal_ = facts_.principal.name;
    charge_ = MemoryCharge(budget_, MemoryUse::kConnections, facts_.user(), evict_);
  }
  return charge_;
}

bool MemoryGate::update(size_t held_bytes, size_t unsent_bytes, bool has_requests) {
  const size_t bytes = (held_bytes + unsent_bytes) / kUnchargedBytes * kUnchargedBytes;
  if (bytes == 0 && charge_.bytes() == 0) return false;
  charge();
  charge_.set(bytes);
  const bool is_sending = charge_.bytes() > 0 && unsent_bytes > 0;
  const bool is_slowed = bytes > 0 && (has_requests || is_sending) && charge_.room() == 0;
  if ((is_sending || is_slowed) && !timer_.pending()) {
    const bool moves = std::exchange(last_unsent_, unsent_bytes) != unsent_bytes;
    timer_.after(moves ? kRecheckMoving : kRecheckStalled, [this] { recheck_(); });
  }
  return is_slowed;
}

bool MemoryGate::admits(const api::Request& request) {
  const size_t bytes = request.frame.size();
  const bool is_produce = request.api_key == kafka::ProduceRequest::kApiKey;
  if ((bytes < kLeastChargedFrameBytes && !is_produce) || budget_ == nullptr || facts_.is_broker)
    return true;
  const bool is_too_large =
      !is_produce && bytes > budget_->limit(MemoryUse::kConnections) / kLargestRequestFraction;
  if (!is_too_large && !charge().is_full()) return true;
  charge().count_refusal();
  return false;
}

MemoryCharge* MemoryGate::attach_charge(Buffer& frame) {
  if (frame.size() < kLeastChargedFrameBytes || budget_ == nullptr || facts_.is_broker)
    return nullptr;
  struct ChargedFrame {
    Buffer frame;
    MemoryCharge charge;
  };
  const auto owner = std::make_shared<ChargedFrame>(frame);
  frame = Buffer(owner, frame.view());
  return &owner->charge;
}

void MemoryGate::stop() {
  timer_.cancel();
  charge_ = {};
}

}  // namespace barnabas::network
