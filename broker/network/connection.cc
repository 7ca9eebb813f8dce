#include "broker/network/connection.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "broker/api/addresses.h"
#include "broker/api/brokers_only.h"
#include "broker/api/client_identity.h"
#include "broker/api/table.h"
#include "broker/clients/client_table.h"
#include "broker/network/sasl_gate.h"
#include "broker/peer/client_ids.h"
#include "common/escape.h"
#include "common/log_limit.h"
#include "security/acl/authorizer.h"

namespace barnabas::network {
namespace {

// The API key, version and correlation id, with which every header version begins.
constexpr size_t kFixedHeader = 8;

LogLimit& complaints() {
  static LogLimit limit(std::chrono::milliseconds(200));
  return limit;
}

}  // namespace

Connection::Connection(LinkPtr link, Executor& loop, std::string listener, api::Services& services,
                       ConnectionLimits limits, Gone gone, SecurityProtocol protocol)
    : link_(std::move(link)),
      loop_(loop),
      services_(services),
      limits_(limits),
      gone_(std::move(gone)) {
  auto facts = std::make_shared<api::ConnectionFacts>();
  facts->listener = std::move(listener);
  facts->local = link_->local();
  facts->peer = link_->peer();
  facts->principal = link_->principal();
  if (facts->principal.node.has_value() && services_.authorizer != nullptr) {
    certified_ = facts->principal;
    was_revoked_ = services_.authorizer->is_revoked_node(*certified_, facts->peer.host);
    if (was_revoked_) facts->principal.node.reset();
  }
  facts->protocol = protocol;
  facts->accepts_piped = link_->accepts_piped();
  facts->loop = &loop;
  facts->opened = loop.now();
  sasl_ = SaslGate::make(services_.authenticator, *facts, *link_, *this, [this] { set_mute(); });
  quotas_ = std::make_unique<QuotaGate>(services_.quotas, *facts, [this] { set_mute(); });
  facts->while_open = while_open_;
  facts_ = std::move(facts);
  services_.metrics.connections.add(1);
}

Connection::~Connection() { services_.metrics.connections.add(-1); }

void Connection::start() {
  memory_ = std::make_unique<MemoryGate>(
      services_.memory.get(), *facts_, [this] { set_mute(); },
      [weak = weak_from_this(), &loop = loop_] {
        loop.post([weak] {
          if (const auto self = weak.lock()) self->evict();
        });
      });
  const bool admitted = link_->is_brokers_only() || quotas_->admit() ||
                        link_->require_broker(SharedLimit::kConnectionRate);
  brokers_only_ = link_->is_brokers_only();
  link_->start(*this);
  if (!admitted) {
    note_refusal(SharedLimit::kConnectionRate, facts_->peer.host);
    return close_because("its address exceeds the quota connection_creation_rate");
  }
  set_mute();
}

void Connection::notice(const api::Request& request) {
  constexpr int16_t kMetadata = 3;
  api::UnreachedClients& clients = *services_.options.unreached;
  const std::string& host = facts_->peer.host;
  if (request.api_key == api::kApiVersionsKey) return;
  if (request.api_key != kMetadata) {
    sent_non_metadata_request_ = true;
    return clients.worked(host, request.received);
  }
  bool by_hand = false;
  services_.session.with_image([&](const metadata::Image& image) {
    by_hand = api::has_configured_address(image, facts_->listener, services_.options);
  });
  // An automatically advertised address is one that the client has already reached.
  if (!by_hand || !clients.asked(host, request.received)) return;
  services_.metrics.unreached_clients.add(1);
  LOG(WARNING) << "a client at " << host << " (" << request.client_id
               << ") keeps requesting metadata and never connects to a broker: it probably cannot "
                  "reach the address in advertised.listeners; run barnabas doctor there";
}

void Connection::identify(const api::Request& request) {
  if (facts_->is_broker) return facts_->account.reset();
  const std::string_view client_id = request.client_id.substr(0, clients::kMaxClientTextBytes);
  if (facts_->account != nullptr && client_id == client_id_) return;
  if (request.api_key == api::kApiVersionsKey) return;
  client_id_ = client_id;
  facts_->account = services_.client_table.open(api::identity_of(request), facts_->listener);
}

// A client is refused at its first request, so it costs no login.
bool Connection::may_be_broker(const api::Request& request) const {
  return facts_->principal.node.has_value() || peer::is_broker_client_id(request.client_id);
}

bool Connection::admit_from_reserve(const api::Request& request) {
  const bool has_certificate = facts_->principal.node.has_value();
  // Without an introduction, it is the ApiVersions request that precedes a login.
  if (!has_certificate && !peer::introduces_broker(request.api_key, request.client_id)) return true;
  if (!api::has_broker_rights(services_, *facts_) || !link_->admit_broker()) return false;
  brokers_only_ = false;
  return true;
}

// The transport counts and logs the refusal, because it knows the limit.
void Connection::refuse() {
  closing_ = true;
  link_->close();
}

void Connection::frame(Buffer bytes) {
  if (closing_) return;
  if (sasl_ != nullptr && sasl_->expects_raw_frame()) {
    sasl_->raw_frame(bytes.view());
    return set_mute();
  }
  ByteReader in(bytes.view());
  api::Request request;
  request.api_key = in.read_int16();
  request.version = in.read_int16();
  request.correlation = in.read_int32();
  if (!in.ok()) return close_because("a request shorter than its header");

  const api::Api* api = api::find_api(request.api_key);
  const bool served =
      api != nullptr && request.version >= api->served_min && request.version <= api->max;
  if (!served && request.api_key != api::kApiVersionsKey) {
    return close_because(
        absl::StrCat("API ", request.api_key, " version ", request.version, " is not served here"));
  }
  if (served) {
    ByteReader whole(bytes.view());
    kafka::RequestHeader header;
    const absl::Status status =
        header.read(whole, kafka::request_header_version(request.api_key, request.version));
    if (!status.ok()) {
      return close_because(absl::StrCat("a request header does not decode: ", status.message()));
    }
    request.client_id = header.client_id.value_or(std::string_view());
    request.body = whole.rest();
  }
  if (certified_.has_value() &&
      services_.authorizer->is_revoked_node(*certified_, facts_->peer.host) != was_revoked_) {
    return close_because("a Deny ACL for the principal of this node was added or removed");
  }
  if (brokers_only_ && !may_be_broker(request)) return refuse();
  request.frame = std::move(bytes);
  request.connection = facts_;
  request.received = loop_.now();

  const uint64_t slot = first_slot_ + slots_.size();
  Slot& entry = slots_.emplace_back();
  entry.request_bytes = request.frame.size();
  entry.api_key = request.api_key;
  entry.received = request.received;
  request_bytes_ += entry.request_bytes;
  services_.metrics.received(request.api_key, request.frame.size() + 4);

  api::Responder responder(weak_from_this(), slot, request);
  if (sasl_ != nullptr && !sasl_->admit(request, responder)) return set_mute();
  if (brokers_only_ && !admit_from_reserve(request)) return refuse();
  if (api::is_secured_client(services_, *facts_) &&
      api::refuse_coordinator_request(services_, request, responder)) {
    return set_mute();
  }
  if (!sent_non_metadata_request_) notice(request);
  if (!facts_->is_broker) facts_->is_broker = api::is_from_broker(services_, request);
  identify(request);
  if (!memory_->admits(request)) {
    return close_because(absl::StrCat("a request of ", request.frame.size(),
                                      " bytes does not fit into client.memory.max.bytes, or into "
                                      "its user's client.memory.per.user.max.bytes"));
  }
  request.max_entries = max_entries(request);
  const Instant now = request.received;
  const Duration wait = quotas_->before_request(request);
  if (wait > Duration::zero() || awaits_earlier_responses(request, slot)) {
    delay(std::move(request), slot, wait);
  } else {
    dispatch(std::move(request), slot, now);
  }
  set_mute();
}

Connection::Slot* Connection::find(uint64_t slot) {
  if (slot < first_slot_ || slot - first_slot_ >= slots_.size()) return nullptr;
  Slot& entry = slots_[slot - first_slot_];
  return entry.answered ? nullptr : &entry;
}

void Connection::count_answer(const Slot& slot, size_t bytes, int16_t error) {
  const Instant now = loop_.now();
  const Duration waited = slot.handled == Instant{} ? Duration::zero() : now - slot.handled;
  const Duration took = now - slot.received;
  services_.metrics.answered(slot.api_key, bytes, error, took, waited);
  if (facts_->account != nullptr) {
    facts_->account->answered(slot.api_key, slot.request_bytes + 4, bytes, error, took, now);
  }
  if (!services_.log_levels->logs_requests()) [[likely]] {
    return;
  }
  // A line for every request of a busy broker would stall it.
  static LogLimit limit(std::chrono::milliseconds(1));
  const auto held_back = limit.admit(now);
  LOG_IF(INFO, held_back.has_value())
      << "completed " << api::find_api(slot.api_key)->name << " of "
      << escape_text(facts_->principal.name) << " at " << facts_->peer << ", client id "
      << escape_text(client_id_) << ": " << slot.request_bytes << " bytes in, " << bytes
      << " out, error " << error << ", " << took.count() << " us, of which " << waited.count()
      << " waiting (" << *held_back << " not shown before it)";
}

int32_t Connection::charge_response(int16_t api_key, size_t bytes) {
  const int32_t throttle_ms = quotas_->charge_response(api_key, bytes);
  if (throttle_ms > 0 && facts_->account != nullptr) {
    facts_->account->throttled(throttle_ms, loop_.now());
  }
  return throttle_ms;
}

void Connection::respond(uint64_t slot, BufferChain response, int16_t error) {
  Slot* entry = find(slot);
  if (entry == nullptr) return;
  count_answer(*entry, total_size(response) + 4, error);
  mark_answered(*entry);
  entry->response = std::move(response);
  held_back_bytes_ += total_size(entry->response);
  send_ready_responses();
}

void Connection::respond_nothing(uint64_t slot) {
  Slot* entry = find(slot);
  if (entry == nullptr) return;
  count_answer(*entry, 0, 0);
  mark_answered(*entry);
  send_ready_responses();
}

void Connection::keep(uint64_t slot, std::shared_ptr<void> parked) {
  if (Slot* entry = find(slot)) entry->parked = std::move(parked);
}

void Connection::send_ready_responses() {
  while (!slots_.empty() && slots_.front().answered) {
    // Dequeue first: `parked` may hold the last reference to a call, which then ends here.
    Slot done = std::move(slots_.front());
    slots_.pop_front();
    ++first_slot_;
    request_bytes_ -= done.request_bytes;
    if (done.response.empty()) continue;
    held_back_bytes_ -= total_size(done.response);
    if (!closing_ && !link_->send(std::move(done.response))) output_full_ = true;
  }
  // By a timer, because the caller may be in the middle of another handler.
  if (delayed_.has_value() && !delayed_->timer.pending() &&
      !awaits_earlier_responses(delayed_->request, delayed_->slot)) {
    dispatch_delayed_after(Duration::zero());
  }
  set_mute();
}

void Connection::drained() {
  output_full_ = false;
  set_mute();
}

// A muted connection resumes only below half of each limit, so that it does not flap with every
// response.
void Connection::set_mute() {
  if (closing_) return;
  const size_t share = muted_ ? 2 : 1;
  const bool lacks_memory = memory_->update(decoded_bytes_ + records_bytes_ + held_back_bytes_,
                                            link_->queued_bytes(), !slots_.empty());
  const bool mute = quotas_->is_throttled() || output_full_ || paused_ || lacks_memory ||
                    rest_timer_.pending() || (sasl_ != nullptr && sasl_->is_waiting()) ||
                    slots_.size() >= limits_.in_flight_requests / share ||
                    held_back_bytes_ >= limits_.held_back_bytes / share ||
                    request_bytes_ >= limits_.request_bytes / share;
  if (mute == muted_) return;
  muted_ = mute;
  link_->mute(mute);
}

void Connection::close_because(std::string_view reason) {
  if (closing_) return;
  closing_ = true;
  services_.metrics.refused_connections.add(1);
  if (const auto held_back = complaints().admit(loop_.now())) {
    LOG(WARNING) << "closed the connection from " << facts_->peer << " on " << facts_->listener
                 << ": " << reason
                 << (*held_back == 0
                         ? std::string()
                         : absl::StrCat(" (", *held_back, " more of this kind not shown)"));
  }
  link_->close();
}

void Connection::closed(Close why) {
  if (why == Close::kProtocol) {
    if (const auto held_back = complaints().admit(loop_.now())) {
      LOG(WARNING) << "the connection from " << facts_->peer << " on " << facts_->listener
                   << " was closed: a frame's length was negative or beyond the limit "
                      "socket.request.max.bytes ("
                   << *held_back << " more of this kind not shown)";
    }
  }
  closing_ = true;
  if (std::exchange(while_open_, nullptr) == nullptr) return;
  if (delayed_.has_value()) quotas_->refund(std::exchange(delayed_, std::nullopt)->request);
  rest_timer_.cancel();
  quotas_->stop();
  memory_->stop();
  slots_.clear();
  facts_->account.reset();
  if (facts_->on_close != nullptr) facts_->on_close();
  if (gone_) gone_(this);
}

}  // namespace barnabas::network
