// The one-time bootstrap of a cluster from blank nodes (S5). It runs before Raft and without it.
//
//   blank --Prepare, durable--> prepared --all have, durable--> formed
//     \--- a formed peer's cluster does not name this directory, durable --> observer (formed, too)
//
// The configured voters introduce themselves. Once the one with the lowest id has heard from all,
// it proposes {cluster id, every (node id, directory id)}. All must be blank, or prepared by an
// interrupted attempt, whose values it then adopts. Each voter persists the proposal and responds.
// Once all have, the proposer makes it final and tells the others. Unanimity makes this safe: two
// nodes that lost their disks cannot form a second cluster, and the third makes them observers.
//
// Pure: events in, effects out.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/random.h"
#include "raft/formation/formation_message.h"

namespace barnabas::raft {

struct FormationEffects {
  // Durable first, then on_durable().
  std::optional<std::pair<FormationState, FoundingConfiguration>> persist;
  std::vector<std::pair<ControllerId, FormationBody>> send;
  bool formed = false;  // the founding configuration is final and durable on this node
};

class Formation {
 public:
  // `configured`: the node ids in the configuration file, this node's included.
  // `required_id`: the only cluster id that this node accepts while it is blank; empty: any.
  Formation(VoterId self, std::vector<ControllerId> configured, FormationState state,
            FoundingConfiguration founding, std::unique_ptr<Random> random,
            std::string required_id);

  void start(FormationEffects& out);
  // A link to `peer` is open: introduces this node.
  void reached(ControllerId peer, FormationEffects& out);
  void lost(ControllerId peer);
  void received(const VoterId& from, const FormationBody& body, FormationEffects& out);
  // The last FormationEffects::persist is on disk.
  void on_durable(FormationEffects& out);

  FormationState state() const { return state_; }
  const FoundingConfiguration& founding() const { return founding_; }
  // Why there is no cluster yet; empty when formed.
  const std::string& trouble() const { return mismatch_.empty() ? trouble_ : mismatch_; }
  // Set while a peer offers a cluster id other than the required one.
  const std::string& mismatch() const { return mismatch_; }

 private:
  struct Known {
    Uuid directory;
    FormationState state = FormationState::kBlank;
    FoundingConfiguration founding;
    bool names_this_node = false;  // as a voter, in its founding or newest configuration
  };
  bool proposes() const { return self_.id == configured_.front(); }
  Introduction introduction() const { return {state_, founding_}; }
  void consider(FormationEffects& out);
  bool accepts(ControllerId peer, const FoundingConfiguration& founding);
  bool join_existing(FormationEffects& out);
  std::optional<FoundingConfiguration> agree();
  void persist(FormationState state, FoundingConfiguration founding, FormationEffects& out);

  const VoterId self_;
  std::vector<ControllerId> configured_;  // sorted
  const std::unique_ptr<Random> random_;
  const std::string required_id_;
  FormationState state_;
  FoundingConfiguration founding_;
  std::map<ControllerId, Known> known_;
  std::set<ControllerId> prepared_;  // proposer only: peers that have persisted the proposal
  std::optional<std::pair<FormationState, FoundingConfiguration>> persisting_;
  std::string trouble_;
  std::string mismatch_;
};

}  // namespace barnabas::raft
