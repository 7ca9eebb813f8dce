#include "raft/node/frame_router.h"

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <glog/logging.h>

#include <utility>

namespace barnabas::raft {

void FrameRouter::link_opened(ControllerId peer) {
  sender_.send_peer_records(peer);
  formation_.link_opened(peer);
  if (driver_.running()) {
    driver_.feed(LinkOpened{directory_.voter(peer)});
  } else {
    receiver_.ask_for_state();
  }
}

void FrameRouter::link_closed(ControllerId peer, bool accepted) {
  formation_.link_closed(peer, accepted);
  if (driver_.running()) driver_.feed(LinkClosed{directory_.voter(peer)});
}

// F14: frames for another cluster or for an earlier owner of this address are dropped.
bool FrameRouter::is_for_us(const FrameHead& head) const {
  return persistence_.formed() && head.cluster_id == persistence_.record().founding.cluster_id &&
         head.to == VoterId{options_.self, options_.directory_id};
}

PeerLinks::Listener::Heard FrameRouter::frame(Channel, const Buffer& bytes,
                                              std::optional<int32_t> certified) {
  ++received_messages_;
  received_bytes_ += static_cast<int64_t>(bytes.size());
  absl::StatusOr<Frame> frame = decode(bytes.view());
  if (!frame.ok()) {
    LOG_EVERY_N(WARNING, 100) << "dropped a Raft frame: " << frame.status();
    return {};
  }
  const FrameHead& head = frame->head;
  if (certified.has_value() && *certified != head.from.id.value()) {
    LOG_EVERY_N(WARNING, 100) << "dropped a Raft frame that claims to be from controller "
                              << head.from.id << ": its sender has the certificate of controller "
                              << *certified;
    return {};
  }
  if (head.to.id != options_.self) return {};
  if (const auto* remembered = std::get_if<Recollection>(&frame->body)) {
    if (head.to.directory != options_.directory_id) return {};
    const absl::Status wrong = identity_.check_own_disk(head.from, *remembered);
    if (!wrong.ok()) trouble_.storage_failed(wrong);
    return {};
  }
  if (!identity_.heard(head)) {
    LOG_EVERY_N(WARNING, 20) << "controller " << head.from.id
                             << ": a frame from a stale incarnation of its directory";
    return {kNoController, encode(connections_.head_to(head.from, Term{0}),
                                  *identity_.acquaintances().of(head.from))};
  }
  if (auto* formation = std::get_if<FormationBody>(&frame->body)) {
    return route_formation(head.from, *formation);
  }
  if (!is_for_us(head) || (!driver_.running() && !persistence_.wanted().has_value())) {
    return {head.from.id, {}};
  }
  if (auto* transfer = std::get_if<TransferBody>(&frame->body)) {
    route_transfer(head.from, *transfer);
  } else if (!driver_.running()) {
    return {head.from.id, {}};
  } else if (const auto* note = std::get_if<Note>(&frame->body)) {
    if (note_handler_ != nullptr && driver_.core().configuration().contains(head.from)) {
      note_handler_(head.from.id, note->bytes);
    }
  } else if (auto* body = std::get_if<Body>(&frame->body)) {
    Message message{head.from, head.to, head.term, head.boot, std::move(*body)};
    identity_.remember(message, frame->acquaintances);
    driver_.feed(Received{std::move(message)});
  }
  return {head.from.id, {}};
}

PeerLinks::Listener::Heard FrameRouter::route_formation(const VoterId& from,
                                                        const FormationBody& body) {
  const auto* said = std::get_if<Introduction>(&body);
  if (persistence_.formed() && said != nullptr && said->state == FormationState::kFormed &&
      said->founding.cluster_id != persistence_.record().founding.cluster_id) {
    const absl::Status wrong = identity_.check_foreign_cluster(from.id, said->founding.cluster_id);
    if (!wrong.ok()) trouble_.storage_failed(wrong);
    if (trouble_.is_fatal()) return {};
  }
  return {from.id, formation_.received(from, body)};
}

void FrameRouter::route_transfer(const VoterId& from, const TransferBody& body) {
  if (const auto* wanted = std::get_if<StateWanted>(&body)) {
    provider_.offer_state(from, *wanted);
  } else if (const auto* found = std::get_if<StateFound>(&body)) {
    receiver_.state_found(from, *found);
  } else if (const auto* request = std::get_if<SnapshotChunkRequest>(&body)) {
    provider_.send_chunk(from, *request);
  } else {
    receiver_.received(from, std::get<SnapshotChunk>(body));
  }
}

}  // namespace barnabas::raft
