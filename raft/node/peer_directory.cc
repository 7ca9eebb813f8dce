#include "raft/node/peer_directory.h"

#include <glog/logging.h>

#include <algorithm>

#include "raft/core/describe.h"

namespace barnabas::raft {
namespace {

// Limits on introductions: how many are kept, and how long each one stays valid.
constexpr size_t kIntroducedLimit = 64;
constexpr Duration kIntroducedFor = std::chrono::seconds(5);
// Limits the peers that are dialled only because a message to them could not be sent.
constexpr size_t kMaxUnreachable = 16;

}  // namespace

bool PeerDirectory::introduced(const VoterId& node, const Introduction& introduction, bool here) {
  if (driver_.running() && conflicts_with_voter(node, introduction, here)) return false;
  const auto known = introduced_.find(node.id);
  if (known == introduced_.end() && introduced_.size() >= kIntroducedLimit) {
    std::erase_if(introduced_, [this](const auto& other) {
      return clock_.now() - other.second.heard > kIntroducedFor;
    });
    if (introduced_.size() >= kIntroducedLimit) return false;
  }
  const bool moved = known == introduced_.end() || known->second.endpoint != introduction.endpoint;
  introduced_[node.id] = {node,         introduction.endpoint,  here,
                          clock_.now(), introduction.min_level, introduction.max_level};
  const bool tells_more = introduction.configuration.index > heard_configuration_.index ||
                          (heard_configuration_.configuration.voters.empty() &&
                           !introduction.configuration.configuration.voters.empty());
  if (tells_more) heard_configuration_ = introduction.configuration;
  return moved || tells_more;
}

// True if `node` uses a voter's id but is a replaced voter that has returned unaware, or belongs to
// another cluster. Accepting its introduction would send the real voter's traffic to its address. A
// legitimate replacement has never been a voter.
bool PeerDirectory::conflicts_with_voter(const VoterId& node, const Introduction& introduction,
                                         bool here) const {
  const ConfigurationAt& present = driver_.core().configurations().latest();
  const auto& voters = present.configuration.voters;
  const auto taken = std::ranges::find_if(
      voters, [&](const auto& voter) { return voter.first.id == node.id && voter.first != node; });
  if (taken == voters.end() || present.configuration.contains(node)) return false;
  if (driver_.core().change_pending() &&
      driver_.core().configurations().before_latest().configuration.contains(node)) {
    return false;
  }
  // A node that lists both directories may be the replacement, added by an entry that was lost.
  const Configuration& own = introduction.configuration.configuration;
  const bool was_replaced = introduction.configuration.index < present.index &&
                            own.contains(node) && !own.contains(taken->first);
  const bool foreign = introduction.state == FormationState::kFormed && !here;
  return was_replaced || foreign;
}

bool PeerDirectory::seek(ControllerId unreachable) {
  return unreachable_.size() < kMaxUnreachable && unreachable_.insert(unreachable).second;
}

void PeerDirectory::configuration_changed(const std::string& cluster_id) {
  const ConfigurationAt& now = driver_.core().configurations().latest();
  if (now.index != told_voters_of_) {
    told_voters_of_ = now.index;
    LOG(INFO) << "cluster " << cluster_id << ": " << describe(now.configuration) << ", says entry "
              << now.index;
    unreachable_.clear();
    recalled_.clear();
  }
  for (const auto& [voter, endpoint] : driver_.core().also_needed().voters) {
    if (endpoint.port != 0) recalled_[voter.id] = endpoint;
  }
}

void PeerDirectory::assume_voters(const RememberedVoters& remembered) {
  if (!heard_configuration_.configuration.voters.empty()) return;
  heard_configuration_ = {remembered.newest.index, remembered.voters};
}

// Maps a link's node id to a voter. Two directories can share an id for a while: prefer the leader,
// then the one that introduced itself last.
VoterId PeerDirectory::voter(ControllerId id) const {
  if (driver_.running() && driver_.core().leader().has_value() &&
      driver_.core().leader()->id == id) {
    return *driver_.core().leader();
  }
  const auto known = introduced_.find(id);
  if (known != introduced_.end()) return known->second.who;
  if (!driver_.running()) return {id, Uuid()};
  for (const auto& [voter, endpoint] : driver_.core().configuration().voters) {
    if (voter.id == id) return voter;
  }
  return {id, Uuid()};
}

// A node's own introduction is more recent than the log or the configuration file.
std::optional<Endpoint> PeerDirectory::endpoint_of(ControllerId id) const {
  const auto known = introduced_.find(id);
  if (known != introduced_.end() && known->second.endpoint.port != 0) return known->second.endpoint;
  for (const Configuration* configuration :
       {&this->configuration().configuration, &heard_configuration_.configuration}) {
    for (const auto& [voter, endpoint] : configuration->voters) {
      if (voter.id == id && endpoint.port != 0) return endpoint;
    }
  }
  for (const Voter& peer : options_.peers) {
    if (peer.id == id) return peer.endpoint;
  }
  const auto recalled = recalled_.find(id);
  return recalled == recalled_.end() ? std::nullopt : std::optional(recalled->second);
}

// A voter dials the other voters, the peers that it replicates to, and those that it could not
// answer. A non-voter, or a node without a cluster, dials every peer that it has heard of.
std::map<ControllerId, Endpoint> PeerDirectory::peers_to_reach() const {
  std::map<ControllerId, Endpoint> peers;
  const auto add = [&](ControllerId id) {
    const std::optional<Endpoint> endpoint = endpoint_of(id);
    if (id != options_.self && endpoint.has_value() && endpoint->port != 0) peers[id] = *endpoint;
  };
  if (driver_.running()) {
    for (const auto& [voter, endpoint] : driver_.core().configuration().voters) add(voter.id);
    if (driver_.core().change_pending()) {
      const Configuration& before = driver_.core().configurations().before_latest().configuration;
      for (const auto& [voter, endpoint] : before.voters) add(voter.id);
    }
    for (const auto& [fed, progress] : driver_.core().progress()) add(fed.id);
    for (const ControllerId peer : unreachable_) add(peer);
    for (const auto& [id, endpoint] : recalled_) add(id);
  }
  if (!driver_.is_voter()) {
    for (const Voter& peer : options_.peers) add(peer.id);
    for (const auto& [voter, endpoint] : heard_configuration_.configuration.voters) add(voter.id);
  }
  return peers;
}

bool PeerDirectory::is_observed(const VoterId& node) const {
  if (!driver_.running() || driver_.core().configuration().contains(node)) return false;
  const auto known = introduced_.find(node.id);
  return known != introduced_.end() && known->second.who == node && known->second.of_this_cluster &&
         clock_.now() - known->second.heard <= kIntroducedFor;
}

std::optional<Voter> PeerDirectory::observer(ControllerId id) const {
  const auto known = introduced_.find(id);
  if (known == introduced_.end() || !is_observed(known->second.who)) return std::nullopt;
  return Voter{id, known->second.who.directory, known->second.endpoint};
}

ProgressView PeerDirectory::view_of(const VoterId& node, const Endpoint& endpoint,
                                    MemberKind kind) const {
  ProgressView view;
  view.id = node.id;
  view.directory = node.directory;
  view.kind = kind;
  const auto said = introduced_.find(node.id);
  const bool told = said != introduced_.end() && said->second.who == node;
  view.endpoint = told ? said->second.endpoint : endpoint;
  if (told) {
    view.min_level = said->second.min_level;
    view.max_level = said->second.max_level;
  }
  const auto known = driver_.core().progress().find(node);
  if (node == driver_.core().options().self) {
    view.min_level = options_.min_level;
    view.max_level = options_.max_level;
    view.match = driver_.core().log().durable();
  } else if (known != driver_.core().progress().end()) {
    view.match = known->second.match();
    view.since_contact = clock_.now() - known->second.contact();
    view.snapshotting = known->second.state() == Progress::State::kSnapshot;
  } else if (told) {
    view.since_contact = clock_.now() - said->second.heard;
  }
  return view;
}

std::vector<ProgressView> PeerDirectory::members() const {
  std::vector<ProgressView> out;
  for (const auto& [voter, endpoint] : driver_.core().configuration().voters) {
    out.push_back(view_of(voter, endpoint, MemberKind::kVoter));
  }
  if (driver_.core().role() != Role::kLeader) return out;
  const std::optional<Learner>& learner = driver_.core().learner();
  if (learner.has_value()) {
    out.push_back(view_of(learner->voter, learner->endpoint, MemberKind::kLearner));
    out.back().caught_up = out.back().match >= learner->round_end;
  }
  for (const auto& [id, known] : introduced_) {
    if (!is_observed(known.who) || (learner.has_value() && learner->voter == known.who)) continue;
    out.push_back(view_of(known.who, known.endpoint, MemberKind::kObserver));
  }
  return out;
}

}  // namespace barnabas::raft
