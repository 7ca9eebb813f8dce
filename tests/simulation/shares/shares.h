// The share group of a run's workload: a producer, members that are killed and restarted, and a
// reader of the dead letter topic. That topic is created late, so that dead letters wait for it.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/clients/producer.h"
#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/shares/share_member.h"

namespace barnabas::simulation {

struct ShareOptions {
  int members = 0;  // 0: the run has no share group
  int partitions = 2;
  int delivery_limit = 3;
  int backoff_ms = 0;
  int keys = 0;  // 0: the group does not order records
  int delay_ms = 0;
  bool clocks_are_right = true;                    // otherwise a record may be early
  Duration pause = std::chrono::milliseconds(40);  // between batches, on average
};

class Shares {
 public:
  using IsBehind = std::function<bool(BrokerId, const std::string& topic, int32_t partition)>;

  Shares(Cluster& cluster, ShareOptions options, Findings& findings, IsBehind is_behind);
  ~Shares();

  void start();
  void slow_down(Duration pause) { options_.pause = 10 * pause; }
  void finish();
  // Empty once the group has completed every record, and all dead letters are read.
  std::string unfinished();
  void judge() { ledger_.judge(); }

  const DeliveryLedger& ledger() const { return ledger_; }

 private:
  std::unique_ptr<Client> new_client();
  void configure(size_t step);
  void begin_work();
  void produce();
  void restart_members();
  void read_dead_letters();
  void look_at_offsets();

  Cluster& cluster_;
  ShareOptions options_;
  Findings& findings_;
  const IsBehind is_behind_;
  const std::unique_ptr<Random> random_;
  SimExecutor* loop_ = nullptr;  // from start() on
  DeliveryLedger ledger_;
  int clients_ = 0;
  bool finishing_ = false;

  std::unique_ptr<Client> client_;
  std::unique_ptr<TopicAdmin> admin_;
  std::unique_ptr<Client> producer_client_;
  std::unique_ptr<Producer> producer_;
  std::vector<std::unique_ptr<ShareMember>> members_;
  std::vector<int64_t> produced_;  // by partition: the offsets that were sent
  std::string progress_ = "the share group has not started";  // empty: it has completed everything
  std::unique_ptr<Client> reader_client_;
  Offset dead_letters_read_{0};
};

}  // namespace barnabas::simulation
