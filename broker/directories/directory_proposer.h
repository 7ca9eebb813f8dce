// The Proposer of one among several log directories. It reports a replica as out of service only
// while the metadata assigns it to this directory: a damaged leftover must not remove the sound
// replica in another directory from the ISR.

#pragma once

#include <map>
#include <set>

#include "broker/partition/log_dir_storage.h"
#include "common/mutex.h"

namespace barnabas::directories {

class DirectoryProposer final : public partition::Proposer {
 public:
  DirectoryProposer(partition::Proposer& session, partition::LogDirStorage& directory)
      : session_(session), directory_(directory) {}

  void propose(partition::InSyncProposal proposal) override {
    session_.propose(std::move(proposal));
  }
  void out_of_service(const metadata::TopicPartition& id, const std::string& why) override;
  void back_in_service(const metadata::TopicPartition& id) override;

  // Passes on or withdraws the reports. On the metadata loop, after each image and each second.
  void update(const metadata::Image& image);

 private:
  partition::Proposer& session_;
  partition::LogDirStorage& directory_;
  Mutex mutex_;
  std::map<metadata::TopicPartition, std::string> new_ GUARDED_BY(mutex_);
  std::set<metadata::TopicPartition> reported_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::directories
