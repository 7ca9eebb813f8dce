// The set of voters. Cluster formation decides the first configuration (S5). Every later one is a
// log entry and takes effect as soon as it is appended, committed or not.
//
// Consecutive configurations differ by one voter, so their majorities always overlap. The safety of
// a membership change depends only on this.

#pragma once

#include <absl/status/statusor.h>

#include <compare>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/transport.h"
#include "common/uuid.h"

namespace barnabas::raft {

// A node id and its disk: a node that returns with an empty disk is a different voter (P16, I17).
struct VoterId {
  ControllerId id = kNoController;
  Uuid directory;
  friend auto operator<=>(const VoterId&, const VoterId&) = default;
};

struct Configuration {
  std::map<VoterId, Endpoint> voters;  // where each can be reached; a port of 0: not known

  bool contains(const VoterId& voter) const { return voters.count(voter) != 0; }
  size_t majority() const { return voters.size() / 2 + 1; }
  Configuration with(const VoterId& voter, const Endpoint& endpoint) const;
  // The union. For a voter in both, the endpoint in *this wins.
  Configuration together_with(const Configuration& other) const;
  Configuration without(const VoterId& voter) const;
  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// The number of voters that are in only one of the two configurations.
size_t count_differing_voters(const Configuration& one, const Configuration& other);

// A configuration and the index of its entry. Index 0: the founding configuration.
struct ConfigurationAt {
  LogIndex index;
  Configuration configuration;
  friend bool operator==(const ConfigurationAt&, const ConfigurationAt&) = default;
};

// As an entry's payload, and in the headers of snapshots. Big-endian:
//   version i8 (1), count i16, then for each voter, in order: node id i32, directory id 16 bytes,
//   host: length i16 and bytes, port u16
std::string encode_configuration(const Configuration& configuration);
// kDataLoss: not a configuration.
absl::StatusOr<Configuration> decode_configuration(std::string_view bytes);

}  // namespace barnabas::raft
