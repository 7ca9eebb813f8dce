// Checks a cluster's history against the consensus invariants, from outside. It sees every node's
// messages, log, applied entries and durable image.
//
// Only the first violation is kept, because later ones follow from it.

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "raft/core/message.h"
#include "raft/testing/test_disk.h"

namespace barnabas::raft::testing {

class Checker {
 public:
  explicit Checker(Configuration founding) : founding_(std::move(founding)) {}

  // I1, I5, I16, I17: `log` and `configuration` are the new leader's.
  void leads(const VoterId& leader, Term term, const LogImage& log,
             const ConfigurationAt& configuration);
  // I2: call when a granted vote or a vote request leaves the node.
  void votes(const VoterId& voter, Term term, const VoterId& choice);
  // I3: after a restart, and whenever hard state becomes durable.
  void hard_state(const VoterId& voter, const HardState& durable);
  // I4, and I15 for a configuration entry. `previous` is the term of the preceding entry.
  void appended(const Entry& entry, Term previous);
  // I9, I12, I16: a node considers `id` committed under `configuration`. `durable` has all nodes'
  // images, plus the earlier images of disks that have since lost acknowledged entries.
  using Images = std::multimap<VoterId, const LogImage*>;
  void committed(const EntryId& id, const ConfigurationAt& configuration, const Images& durable);
  static size_t copies(const EntryId& id, const Configuration& voters, const Images& durable);
  // P7: the target of a leadership transfer must have all of `leader_log` on disk.
  void hands_over(const VoterId& to, const Images& durable, const LogImage& leader_log);
  // I21: a node must use the newest configuration of the log that ends with `last`.
  void configured(const VoterId& node, const EntryId& last, const ConfigurationAt& configuration);
  // I6; returns the digest of the state after this entry.
  uint64_t applied(const VoterId& voter, const Entry& entry, uint64_t state_before);
  // I21
  void restored(LogIndex index, uint64_t digest);
  // I10, I11, S6: a message must be backed by the sender's durable image, and acknowledged
  // configurations must be remembered. `leader_log` belongs to the term's leader, if there is one.
  void said(const Message& message, const HardState& hard, const LogImage& durable,
            const LogImage* leader_log);
  // I19: a write acknowledged before the read was asked must be in what the reader has applied.
  void read(LogIndex acknowledged_before, LogIndex applied);
  void fail(std::string what);

  const std::string& violation() const { return violation_; }
  LogIndex highest_commit() const { return highest_commit_.index; }
  uint64_t digest_at(LogIndex index) const;
  // The newest change of the voters that is committed.
  ConfigurationAt committed_configuration() const;

 private:
  ConfigurationAt configuration_of(const EntryId& last) const;
  void acknowledged(const Message& message, LogIndex match, const HardState& hard,
                    const LogImage& durable);

  const Configuration founding_;
  std::string violation_;
  std::map<Term, VoterId> leaders_;
  std::map<std::pair<VoterId, Term>, VoterId> votes_;
  std::map<VoterId, HardState> hard_;
  std::map<EntryId, std::pair<Term, std::string>> entries_;  // previous term, payload
  // Maps a log's last entry to its newest configuration entry. Absent: the founding configuration.
  std::map<EntryId, EntryId> configured_by_;
  std::map<EntryId, Configuration> configurations_;
  std::set<Term> terms_committed_;
  EntryId highest_commit_;
  std::map<LogIndex, Term> commits_;
  struct Canonical {
    Term term;
    uint64_t digest;
  };
  std::map<LogIndex, Canonical> applied_;
};

}  // namespace barnabas::raft::testing
