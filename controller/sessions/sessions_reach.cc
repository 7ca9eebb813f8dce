// The part of Sessions that also runs on a standby: it tells Reach which brokers call, and responds
// to LeaderChecks.

#include <algorithm>
#include <set>
#include <string>

#include "common/probe.h"
#include "controller/sessions/session_state.h"
#include "controller/sessions/sessions.h"
#include "metadata/rules/leader_check.h"

namespace barnabas::controller {
namespace {

// For an Attach or a LeaderCheck.
template <class Claim>
bool is_same_broker(const metadata::BrokerImage& broker, const Claim& claim) {
  return broker.epoch.value() == claim.epoch() && broker.incarnation.view() == claim.incarnation();
}

// A restarted broker has no epoch yet.
bool is_same_broker(const metadata::BrokerImage& broker, const proto::Register& claim) {
  return std::ranges::any_of(claim.directories(), [&](const std::string& bytes) {
    return broker.has_directory(Uuid::from_bytes(bytes).value_or(Uuid()));
  });
}

}  // namespace

bool Sessions::may_act_as(const Session& session, int32_t broker) const {
  INJECTED_BUG("controller: counts a broker without its credentials", return true);
  const Principal principal = session.link->principal();
  if (principal.node.value_or(broker) != broker) return false;
  if (authorizer_ == nullptr) return true;
  const std::string host = session.link->peer().host;
  return authorizer_->loaded() && !authorizer_->is_revoked_node(principal, host) &&
         (!authorizer_->config().strict ||
          acl::Access(authorizer_, principal, host, "", "")
              .allows(acl::Operation::kClusterAction, acl::Resource::kCluster));
}

// S106. Incarnation and directory ids are random, so they also tell clusters apart.
void Sessions::note_contact(Session& session, const proto::BrokerMessage& message) {
  const auto identify = [&](const auto& claim) {
    const metadata::BrokerImage* broker = ledger_.committed().broker(BrokerId{claim.broker()});
    const bool is_proven =
        broker != nullptr && is_same_broker(*broker, claim) && may_act_as(session, claim.broker());
    session.caller = is_proven ? std::optional(broker->id) : std::nullopt;
  };
  if (!session.who.has_value()) {
    if (message.has_register_()) identify(message.register_());
    if (message.has_attach()) identify(message.attach());
    if (message.has_leader_check()) identify(message.leader_check());
  }
  if (session.caller.has_value()) reach_.heard(*session.caller);
}

void Sessions::check_leaders(Session& session, const proto::LeaderCheck& check) {
  if (!may_act_as(session, check.broker())) return session.close();
  session.checked_at = loop_.now();
  if (!idle_timer_.pending()) close_idle_check_links();
  proto::ControllerMessage message;
  *message.mutable_leader_check() = metadata::answer_leader_check(ledger_.committed(), check);
  send(session, message);
}

// Destroys the links, because close() would wait to send what is queued.
void Sessions::close_idle_check_links() {
  const auto only_checks = [](const auto& entry) {
    const Session& session = *entry.second;
    return session.checked_at.has_value() && !session.who.has_value() && !session.waiting;
  };
  std::erase_if(sessions_, [&](const auto& entry) {
    return only_checks(entry) && loop_.now() - *entry.second->checked_at >= kIdleCheckLink;
  });
  if (std::ranges::none_of(sessions_, only_checks)) return;
  idle_timer_.after(kIdleCheckLink, [this] { close_idle_check_links(); });
}

void Sessions::survey() {
  proto::ControllerMessage message;
  message.mutable_survey();
  for (const auto& [broker, id] : joined_) {
    if (Session* session = find(id)) send(*session, message);
  }
}

std::set<BrokerId> Sessions::registering() const {
  std::set<BrokerId> out;
  for (const auto& [id, session] : sessions_) {
    if (session->waiting && session->caller.has_value()) out.insert(*session->caller);
  }
  return out;
}

}  // namespace barnabas::controller
