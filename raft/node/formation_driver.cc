#include "raft/node/formation_driver.h"

#include <glog/logging.h>

#include <vector>

namespace barnabas::raft {
namespace {

// Nodes repeat their introductions at this interval until the cluster is formed.
constexpr Duration kIntroduceEvery = std::chrono::milliseconds(100);
// Observers keep introducing themselves so that any new leader knows which nodes can be added.
constexpr Duration kObserverIntroducesEvery = std::chrono::milliseconds(500);

}  // namespace

void FormationDriver::reset(Random& random) {
  std::vector<ControllerId> ids;
  for (const Voter& peer : options_.peers) ids.push_back(peer.id);
  const VoteRecord& record = persistence_.record();
  formation_ = std::make_unique<Formation>(VoterId{options_.self, options_.directory_id}, ids,
                                           record.formation, record.founding,
                                           random.fork("formation"), options_.required_cluster_id);
}

void FormationDriver::start() {
  CHECK(!persistence_.formed());
  FormationEffects effects;
  formation_->start(effects);
  run(std::move(effects));
  introduce_again();
}

void FormationDriver::link_opened(ControllerId peer) {
  FormationEffects effects;
  formation_->reached(peer, effects);
  run(std::move(effects));
}

void FormationDriver::link_closed(ControllerId peer, bool accepted) {
  // The peer's introduction arrived on the link that the peer opened.
  if (!persistence_.formed() && accepted) formation_->lost(peer);
}

std::string FormationDriver::received(const VoterId& from, const FormationBody& body) {
  std::string answer;
  if (const auto* said = std::get_if<Introduction>(&body)) {
    const FoundingConfiguration& founding = persistence_.record().founding;
    const bool here = persistence_.formed() && said->state == FormationState::kFormed &&
                      said->founding.cluster_id == founding.cluster_id;
    if (directory_.introduced(from, *said, here)) connections_.reach_soon();
    // Non-voters are not dialled, so reply with the cluster's identity on the sender's own link.
    const bool is_member = driver_.running() && driver_.core().configuration().contains(from);
    if (persistence_.formed() && !is_member) {
      answer = introduction_to(from.id, {FormationState::kFormed, founding, {}, {}});
    }
  }
  FormationEffects effects;
  formation_->received(from, body, effects);
  LOG_IF_EVERY_N(ERROR, !formation_->mismatch().empty(), 200) << formation_->mismatch();
  run(std::move(effects));
  return answer;
}

void FormationDriver::on_durable() {
  FormationEffects effects;
  formation_->on_durable(effects);
  run(std::move(effects));
}

void FormationDriver::introduce_again() {
  introduce_timer_.cancel();
  // A node that is a voter in its own log but hears no leader may have been removed.
  const bool is_voter_with_leader =
      persistence_.formed() && driver_.is_voter() && driver_.core().leader().has_value();
  if (!connections_.is_open() || is_voter_with_leader) return;
  FormationEffects effects;
  for (const ControllerId peer : connections_.reached()) formation_->reached(peer, effects);
  run(std::move(effects));
  introduce_timer_.after(persistence_.formed() ? kObserverIntroducesEvery : kIntroduceEvery,
                         [this] { introduce_again(); });
}

void FormationDriver::introduce_after(Duration delay) {
  if (!introduce_timer_.pending()) introduce_timer_.after(delay, [this] { introduce_again(); });
}

void FormationDriver::run(FormationEffects effects) {
  if (effects.persist.has_value()) {
    persistence_.write_formation(effects.persist->first, effects.persist->second);
  }
  for (const auto& [peer, body] : effects.send) {
    if (!connections_.is_open()) break;
    const auto* introduction = std::get_if<Introduction>(&body);
    connections_.send(peer, Channel::kRaft,
                      introduction != nullptr
                          ? introduction_to(peer, *introduction)
                          : encode(connections_.head_to({peer, Uuid()}, Term{0}), body));
  }
  if (effects.formed) {
    LOG(INFO) << "cluster " << persistence_.record().founding.cluster_id << " is formed, with "
              << persistence_.record().founding.voters.size() << " voters";
    start_core_();
    if (!driver_.running()) return;
    if (!driver_.is_voter()) {
      LOG(INFO) << "this directory (" << options_.directory_id << ") is not among them; barnabas "
                << "quorum add " << options_.self << " makes it a voter";
    }
    connections_.reach_soon();
  }
}

std::string FormationDriver::introduction_to(ControllerId peer, Introduction introduction) {
  for (const Voter& self : options_.peers) {
    if (self.id == options_.self) introduction.endpoint = self.endpoint;
  }
  introduction.configuration = directory_.configuration();
  introduction.min_level = options_.min_level;
  introduction.max_level = options_.max_level;
  return encode(connections_.head_to({peer, Uuid()}, Term{0}),
                FormationBody(std::move(introduction)));
}

}  // namespace barnabas::raft
