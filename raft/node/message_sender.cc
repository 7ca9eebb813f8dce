#include "raft/node/message_sender.h"

#include <glog/logging.h>

#include <string>

#include "raft/core/describe.h"

namespace barnabas::raft {

void MessageSender::send_all(Effects& effects) {
  for (Message& message : effects.send_now) send(std::move(message));
  for (Message& message : effects.send_after_sync) {
    held_.emplace_back(persistence_.hard_version(), std::move(message));
  }
  if (persistence_.needs_sync()) end_turn_soon();
}

void MessageSender::hard_state_durable(uint64_t hard_version) {
  while (!held_.empty() && held_.front().first <= hard_version) {
    Message message = std::move(held_.front().second);
    held_.pop_front();
    send(std::move(message));
  }
}

void MessageSender::drop_unsent() {
  held_.clear();
  gathered_.clear();
}

// Appends wait for the end of the loop turn, so that later entries can join the same message.
void MessageSender::send(Message message) {
  if (gathered_.joined(message)) return;
  if (const auto before = gathered_.take(message.to)) transmit(*before);
  if (!GatheredAppends::is_append(message)) return transmit(message);
  gathered_.hold(std::move(message));
  end_turn_soon();
}

void MessageSender::end_turn_soon() {
  if (std::exchange(ending_turn_, true)) return;
  tasks_.post([this] { end_turn(); });
}

void MessageSender::end_turn() {
  ending_turn_ = false;
  for (const Message& append : gathered_.take_all()) transmit(append);
  persistence_.sync_log();
}

void MessageSender::transmit(const Message& message) {
  if (!connections_.is_open()) return;
  VLOG(2) << describe(message);
  const Channel channel =
      payload_bytes(message.body) > kBulkBytes ? Channel::kRaftBulk : Channel::kRaft;
  // Resend the peer's record, which may be newer now: a restored disk must not vote.
  const bool about_a_vote = std::holds_alternative<VoteRequest>(message.body) ||
                            std::holds_alternative<VoteReply>(message.body);
  if (about_a_vote) send_peer_records(message.to.id);
  std::string frame = encode(connections_.head_to(message.to, message.term), message.body,
                             identity_.records_to_attach(message));
  ++sent_messages_;
  sent_bytes_ += static_cast<int64_t>(frame.size());
  // The receiver may be a leader or candidate from a configuration that this log does not have yet.
  const bool sent = connections_.send(message.to.id, channel, std::move(frame));
  if (!sent && directory_.seek(message.to.id)) connections_.reach_soon();
}

// Must come first on a link, because the peer may be asked for its vote next.
void MessageSender::send_peer_records(ControllerId peer) {
  for (const auto& [voter, remembered] : identity_.acquaintances().all()) {
    if (voter.id != peer) continue;
    connections_.send(peer, Channel::kRaft,
                      encode(connections_.head_to(voter, Term{0}), remembered));
  }
}

}  // namespace barnabas::raft
