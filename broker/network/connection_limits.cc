// Connection: keeps one request from taking too much of the node's memory or of its loop's time.

#include <algorithm>
#include <functional>
#include <utility>

#include "broker/api/access/permissions.h"
#include "broker/api/request_time.h"
#include "broker/api/table.h"
#include "broker/network/connection.h"
#include "broker/network/worker_call.h"
#include "common/limits/request_entries.h"
#include "common/probe.h"
#include "common/timer.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"

namespace barnabas::network {
namespace {

constexpr size_t kLeastRecordsBytes = size_t{1} << 20;

void call_handler(api::Services& services, api::Request request, api::Responder responder) {
  const api::Api* api = api::find_api(request.api_key);
  if (request.version < api->served_min || request.version > api->max) {
    return api::answer_unknown_api_versions(std::move(responder));
  }
  if (services.authorizer == nullptr) {
    return api->handle(services, std::move(request), std::move(responder));
  }
  api::authorize_and_handle(*api, services, std::move(request), std::move(responder));
}

}  // namespace

size_t Connection::max_entries(const api::Request& request) const {
  if (facts_->is_broker) return SIZE_MAX;
  const bool is_data = request.api_key == kafka::ProduceRequest::kApiKey ||
                       request.api_key == kafka::FetchRequest::kApiKey;
  size_t entries = is_data ? limits_.data_request_entries : kMaxRequestEntries;
  if (request.frame.size() < entries) return entries;  // spares most requests a look at the image
  services_.session.with_image([&](const metadata::Image& image) {
    entries += kEntriesPerPartition * image.partition_count();
  });
  return entries;
}

Task Connection::pause() {
  paused_ = true;
  set_mute();
  return [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->paused_ = false;
    self->set_mute();
  };
}

// Metadata requests in a row overlap, as each may wait a little or create topics: librdkafka 2.0
// sends one for each topic.
bool Connection::awaits_earlier_responses(const api::Request& request, uint64_t slot) const {
  constexpr int16_t kMetadata = kafka::MetadataRequest::kApiKey;
  return request.api_key == kMetadata &&
         std::any_of(slots_.begin(), slots_.begin() + static_cast<ptrdiff_t>(slot - first_slot_),
                     [](const Slot& earlier) { return earlier.api_key != kMetadata; });
}

void Connection::delay(api::Request request, uint64_t slot, Duration wait) {
  hold_records(slot, request.frame.size());
  paused_ = true;
  delayed_ = Delayed{std::move(request), slot, Timer(loop_)};
  if (wait > Duration::zero()) dispatch_delayed_after(wait);
}

void Connection::dispatch_delayed_after(Duration wait) {
  delayed_->timer.after(wait, [this] {
    if (awaits_earlier_responses(delayed_->request, delayed_->slot)) return;
    Delayed due = *std::exchange(delayed_, std::nullopt);
    paused_ = false;
    if (closing_) return;
    hold_records(due.slot, 0);
    due.request.received = loop_.now();  // its timeout begins now
    dispatch(std::move(due.request), due.slot, loop_.now());
    set_mute();
  });
}

void Connection::dispatch(api::Request request, uint64_t slot, Instant now) {
  MemoryCharge* const frame_charge = memory_->attach_charge(request.frame);
  const Buffer frame = frame_charge == nullptr ? Buffer() : request.frame;
  if (services_.workers != nullptr && request.frame.size() > limits_.inline_request_bytes &&
      may_run_on_worker(request.api_key)) {
    reached("network: a request was handled on the worker");
    handle_on_worker(services_.workers->least_busy(), shared_from_this(), slot, std::move(request),
                     std::bind_front(call_handler, std::ref(services_)), pause());
  } else {
    api::Responder responder(weak_from_this(), slot, request);
    call_handler(services_, std::move(request), std::move(responder));
  }
  // A Produce that was appended at once keeps nothing of its frame.
  if (frame_charge != nullptr && frame.owner().use_count() > 1) {
    *frame_charge = MemoryCharge(services_.memory.get(), MemoryUse::kConnections, facts_->user());
    frame_charge->set(frame.size());
  }
  const Instant handled = loop_.now();
  api::charge_request_time(*facts_, handled - now);
  if (Slot* waiting = find(slot)) waiting->handled = handled;
  turn_used_ += handled - now;
  if (turn_used_ < limits_.turn || paused_) return;
  turn_used_ = Duration::zero();
  loop_.at(handled, pause());
}

void Connection::decoded(uint64_t slot, size_t entries) {
  Slot* entry = find(slot);
  if (entry == nullptr) return;
  const bool is_copied = entry->api_key != kafka::ProduceRequest::kApiKey;
  const size_t bytes = entries * MemoryGate::kEntryBytes + (is_copied ? entry->request_bytes : 0);
  decoded_bytes_ += bytes - std::exchange(entry->decoded_bytes, bytes);
  if (paused_) set_mute();  // an inline handler is followed by set_mute() anyway
}

void Connection::hold_records(uint64_t slot, size_t bytes) {
  Slot* entry = find(slot);
  if (entry == nullptr) return;
  records_bytes_ += bytes - std::exchange(entry->records_bytes, bytes);
  set_mute();
}

// One request gets half of the free memory, which leaves some for the user's other connections.
api::RecordsRoom Connection::records_room(uint64_t slot) {
  const Slot* entry = find(slot);
  if (entry == nullptr || closing_) return {0, false};
  if (facts_->is_broker) return {};
  const size_t own = entry->records_bytes;
  const size_t others = records_bytes_ - own + held_back_bytes_ + link_->queued_bytes();
  const size_t of_connection = limits_.records_bytes - std::min(limits_.records_bytes, others);
  const MemoryCharge& charge = memory_->charge();
  // A consumer that has read all its responses is not blocked by its user's other connections.
  const bool is_nearly_full = charge.is_nearly_full();
  const size_t least = others > 0 || charge.is_full() ? 0
                       : is_nearly_full               ? kLeastRecordsBytes / 16
                                                      : kLeastRecordsBytes;
  return {std::min(of_connection, std::max(least, charge.room() / 2 + own / 2)),
          of_connection > 0 && !is_nearly_full};
}

// A waiting fetch holds memory for each partition. Without this, enough idle consumers would exceed
// their user's share, and be closed.
bool Connection::rests_instead(uint64_t slot, Duration wait) {
  const Slot* entry = find(slot);
  if (entry == nullptr || closing_ || entry->decoded_bytes < MemoryGate::kUnchargedBytes ||
      memory_->charge().room() > 0) {
    return false;
  }
  rest_timer_.after(std::min(wait, limits_.max_rest), [this] { set_mute(); });
  return true;
}

void Connection::mark_answered(Slot& slot) {
  slot.answered = true;
  decoded_bytes_ -= std::exchange(slot.decoded_bytes, 0);
  records_bytes_ -= std::exchange(slot.records_bytes, 0);
}

// Unlike close(), this does not wait for the peer to read what is queued.
void Connection::evict() {
  close_because(
      "its user holds the most memory, and client.memory.per.user.max.bytes or "
      "client.memory.max.bytes is reached");
  closed(Close::kLocal);
}

}  // namespace barnabas::network
