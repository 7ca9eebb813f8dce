// Records on topics that may lose them: unclean elections are allowed there, and each record is
// sent once, without a producer's sequence, and never again. What is lost has to be excused
// (checks/excused_loss.h).
//
// One sender per partition, one record at a time. The topic may also be trimmed and compacted, and
// hold transactions (transactions/risky_writer.h), so that these meet unclean elections.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/checks/log/excused_loss.h"
#include "tests/simulation/checks/log/served_batches.h"
#include "tests/simulation/checks/metadata/topics_known.h"
#include "tests/simulation/clients/client.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/clients/trimmer.h"
#include "tests/simulation/clients/wary_reader.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

struct RiskyOptions {
  int partitions = 0;  // 0: none of this
  int min_in_sync = 1;
  bool unclean = true;  // unclean.leader.election.enable
  Duration pause = std::chrono::milliseconds(20);
  Duration trim_every{0};  // about; 0: never
  bool compacted = false;
  bool transactional = false;
};

class RiskyRecords {
 public:
  RiskyRecords(Cluster& cluster, RiskyOptions options, Findings& findings);
  ~RiskyRecords();

  void start();
  void slow_down(Duration pause);
  void finish();
  bool finished() const;
  std::string unfinished() const;
  // Once the cluster is whole: compares what the leaders hold.
  void judge();
  void judge_log_start(const std::string& leader, int32_t partition, Offset start);
  // Beyond the atlas: what clients are given is watched all along; at the end everything is read
  // once more, and what was read completely is judged. `excused`: a disk has lost what it had, and
  // a loss needs no further cause.
  void watch();
  void read_again();
  bool read_everything_again() const;
  void judge_what_was_read(bool excused);
  // What the files of a replica hold is what somebody sent, too, as far as it is not damaged.
  void judge_file(int32_t partition, std::string_view content);
  // Is the topic known to an active controller, if its creation was acknowledged?
  void judge_topic(const metadata::Image& image) {
    topics_known_.judge("the active controller", image);
  }
  uint64_t passes() const;
  uint64_t refusals() const;

  static constexpr char kTopic[] = "risky";
  const ExcusedLoss& loss() const { return loss_; }
  // The newest that any node knows.
  Lineage lineage(int32_t partition);
  Lineage lineage_of_leader(BrokerId leader, int32_t partition);

 private:
  struct Sender {
    int32_t partition = 0;
    uint64_t sent = 0;
    bool waiting = false;
    Offset end{0};  // after the record that was acknowledged last
  };
  void send(Sender& sender);
  void answered(Sender& sender, const std::string& value, std::optional<Offset> offset);
  void start_trims();
  std::string name(int32_t partition) const;

  Cluster& cluster_;
  RiskyOptions options_;
  Findings& findings_;
  ExcusedLoss loss_;
  ServedBatches served_;
  DeletedRecords deleted_;
  TopicsKnown topics_known_;
  SimExecutor* loop_ = nullptr;
  std::unique_ptr<Client> client_;
  std::unique_ptr<TopicAdmin> admin_;
  std::vector<std::unique_ptr<Sender>> senders_;
  std::unique_ptr<Client> trimmer_client_;
  std::unique_ptr<Trimmer> trimmer_;
  bool watched_ = false;
  std::vector<std::unique_ptr<WaryReader>> readers_;
  bool ready_ = false;
  bool finishing_ = false;
};

}  // namespace barnabas::simulation
