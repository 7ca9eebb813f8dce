#include "raft/node/reseed.h"

#include "common/status.h"
#include "raft/node/node_storage.h"

namespace barnabas::raft {

absl::Status reseed(storage::Disk& disk, const std::string& directory, const VoterId& voter,
                    const std::string& cluster_id, const EntryId& last, std::string_view state) {
  RETURN_IF_ERROR(disk.make_directories(directory + "/snapshots"));
  RETURN_IF_ERROR(write_snapshot_file(disk, directory + "/snapshots", last, state));
  RETURN_IF_ERROR(disk.sync_and_wait({.files = {}, .directories = {directory}}));

  VoteRecord record;
  record.self = voter;
  record.hard.term = last.term;
  record.formation = FormationState::kFormed;
  record.founding = {cluster_id, {voter}};
  // The first start completes this like an interrupted snapshot installation.
  record.last_round = install_marker(last.index);
  VoteFile::Found found;
  ASSIGN_OR_RETURN(const auto votes, VoteFile::open(disk, directory + "/vote", found));
  return votes->write_and_wait(record);
}

}  // namespace barnabas::raft
