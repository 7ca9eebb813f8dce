// What programs do with the cluster while it suffers: idempotent producers and consumers on topics
// that stay, of which one may have its records deleted, and one whose topics come and go under the
// same names. Everything that was promised to them goes into ledgers (checks/).

#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/checks/log/acknowledged_records.h"
#include "tests/simulation/checks/log/deleted_records.h"
#include "tests/simulation/checks/log/fixed_offsets.h"
#include "tests/simulation/checks/log/high_watermarks.h"
#include "tests/simulation/checks/metadata/topics_known.h"
#include "tests/simulation/clients/consumer.h"
#include "tests/simulation/clients/directory_operator.h"
#include "tests/simulation/clients/groups.h"
#include "tests/simulation/clients/move_operator.h"
#include "tests/simulation/clients/operators.h"
#include "tests/simulation/clients/passing_topics.h"
#include "tests/simulation/clients/producer.h"
#include "tests/simulation/clients/risky_records.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/clients/trimmer.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

struct WorkloadOptions {
  int topics = 1;
  int partitions = 2;
  int producers = 2;
  int min_in_sync = 2;
  Duration pause_between_batches = std::chrono::milliseconds(20);
  int records_per_batch_max = 4;
  size_t unacknowledged_max = 40;  // per producer
  size_t record_bytes = 60;
  bool churn = true;             // topics come and go
  bool churn_offsets = false;    // a group commits offsets on them
  bool churn_undeletes = false;  // each is undeleted once
  int segment_bytes = 0;         // of the topics that stay; 0: the default
  GroupOptions groups;
  OperatorOptions operators;
  MoveOptions moves;
  Duration directory_moves_every{0};  // about; 0: none
  RiskyOptions risky;
  TrimOptions trims;
  // Faults come that may lose what was acknowledged: only that nothing false is served counts.
  bool beyond_the_atlas = false;
};

class Workload {
 public:
  Workload(Cluster& cluster, WorkloadOptions options, Findings& findings);
  ~Workload();

  // Creates the topics, then runs until finish().
  void start();
  // From now on each producer sends a batch about so often.
  void slow_down(Duration pause_between_batches) {
    options_.pause_between_batches = pause_between_batches;
    groups_.slow_down();
    operators_.slow_down();
    moves_.slow_down();
    directories_.slow_down();
    passing_.slow_down();
    risky_.slow_down(pause_between_batches);
    if (trimmer_ != nullptr) trimmer_->slow_down();
  }
  // No more new records; what is under way goes on.
  void finish() {
    finishing_ = true;
    groups_.finish();
    operators_.finish();
    moves_.finish();
    directories_.finish();
    passing_.finish();
    risky_.finish();
    if (trimmer_ != nullptr) trimmer_->finish();
  }
  // After finish(): the producers write again at a slow pace, with a new one that needs an id.
  void resume_producers();
  void stop_producers() { finishing_ = true; }
  // After finish(): everything is acknowledged and read, no topic is half created or deleted.
  bool finished() const;
  // Why not.
  std::string unfinished() const;
  bool topics_ready() const { return topics_ready_ == topic_count(); }

  // Reads everything once more from the beginning, for the verdict.
  void read_again();
  bool read_everything_again() const;
  // Compares what was read again with the ledger.
  void judge_records();
  void judge_topics(const std::string& process, const metadata::Image& image) {
    topics_known_.judge(process, image);
  }

  static std::string topic_name(int topic) { return "stays-" + std::to_string(topic); }
  uint64_t sent() const { return sent_; }
  uint64_t acknowledged() const { return ledger_.count(); }
  // From the first attempt of a batch to its acknowledgement.
  Duration slowest_acknowledgement() const { return slowest_acknowledgement_; }
  uint64_t consumed() const { return fixed_offsets_.count(); }
  const PassingTopics& passing() const { return passing_; }
  const Groups& groups() const { return groups_; }
  const Operators& operators() const { return operators_; }
  DirectoryOperator& directories() { return directories_; }
  RiskyRecords& risky() { return risky_; }
  DeletedRecords& deleted() { return deleted_; }
  // Does this broker go by an older leader epoch than others, brokers or controllers?
  bool is_behind(BrokerId broker, const std::string& topic, int32_t partition);

 private:
  class Eyes;  // one consumer with what it tells the checks
  struct Program {
    std::unique_ptr<Client> client;
    std::unique_ptr<Producer> producer;
  };

  std::unique_ptr<Client> new_client(const std::string& name);
  Program new_program(int number);
  Producer::IsBehind leaders_behind();
  // Those that stay, and behind them the one whose records are deleted, if there is one.
  int topic_count() const { return options_.topics + (options_.trims.partitions > 0 ? 1 : 0); }
  std::string name_of(int topic) const {
    return topic < options_.topics ? topic_name(topic) : Trimmer::kTopic;
  }
  int32_t partitions_of(int topic) const {
    return topic < options_.topics ? options_.partitions : options_.trims.partitions;
  }
  Offset settled(const std::string& topic, int32_t partition) const;
  void produce(size_t program);
  void send(Program& program, int number, const std::string& topic, int32_t partition);
  void created(int topic, Uuid id);

  Cluster& cluster_;
  WorkloadOptions options_;
  Findings& findings_;
  SimExecutor& loop_;
  std::unique_ptr<Random> random_;
  AcknowledgedRecords ledger_;
  DeletedRecords deleted_;
  FixedOffsets fixed_offsets_;
  HighWatermarks high_watermarks_;
  TopicsKnown topics_known_;

  bool finishing_ = false;
  int topics_ready_ = 0;
  uint64_t sent_ = 0;
  Duration slowest_acknowledgement_{0};
  std::vector<Program> programs_;
  std::vector<std::unique_ptr<Eyes>> readers_;
  std::vector<std::unique_ptr<Eyes>> second_readers_;
  std::unique_ptr<Client> admin_client_;
  std::unique_ptr<TopicAdmin> admin_;
  std::unique_ptr<Client> trimmer_client_;
  std::unique_ptr<Trimmer> trimmer_;

  PassingTopics passing_;
  Groups groups_;
  Operators operators_;
  MoveOperator moves_;
  DirectoryOperator directories_;
  RiskyRecords risky_;
};

}  // namespace barnabas::simulation
