// The values that a controller starts a new cluster with, in bootstrap.properties in its directory.
// `kafka-storage format` and `barnabas start` write the file. It is optional.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>

#include "common/ids.h"
#include "common/scram_credential.h"
#include "common/transport.h"
#include "storage/disk/disk.h"

namespace barnabas::controller {

using VoterAddresses = std::map<ControllerId, Endpoint>;

struct Bootstrap {
  std::string cluster_id = {};  // empty: any
  // Stands in for controller.quorum.voters in `barnabas start`. Empty: not known yet.
  VoterAddresses voters = {};
  bool joins = false;     // this controller must join a running quorum, and never founds one
  ScramUsers users = {};  // created together with the cluster
  friend bool operator==(const Bootstrap&, const Bootstrap&) = default;
};

// An empty Bootstrap if there is no file.
absl::StatusOr<Bootstrap> read_bootstrap(storage::Disk& disk, const std::string& directory);
// Atomic and durable. Only the owner can read the file.
absl::Status write_bootstrap(storage::Disk& disk, const std::string& directory,
                             const Bootstrap& bootstrap);

// "1@host:9093,2@other:9093"
std::string format_voters(const VoterAddresses& voters);
absl::StatusOr<VoterAddresses> parse_voters(const std::string& text);

}  // namespace barnabas::controller
