// A consumer's place in its group: the parts that both group protocols share.

#pragma once

#include "cli/kafka_tools/consumer/positions.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

struct MemberContext {
  const ConsumerOptions& options;
  ConsumerNetwork& network;
  ConsumerMetadata& metadata;
  FetchPositions& positions;
};

class Membership : protected MemberContext {
 public:
  explicit Membership(const MemberContext& context) : MemberContext(context) {}
  virtual ~Membership() = default;

  // Does not change the assignment, so it may run while the application processes records.
  Result<void> heartbeat_if_due();
  // Joins the group, follows its rebalances, and commits if auto.commit.interval.ms has passed.
  Result<void> maintain();
  Result<void> commit(const FetchPositions& offsets);
  // Revokes the partitions and leaves the group. Failures are warnings.
  void close();

 protected:
  virtual Result<void> heartbeat() = 0;
  virtual Result<void> rebalance() = 0;
  virtual Result<void> leave() = 0;

  PartitionSet owned() const;
  // Commits first, with enable.auto.commit.
  Result<void> revoke(const PartitionSet& partitions);
  void assign(const PartitionSet& partitions);

  std::string member_id_;
  int32_t epoch_ = -1;  // or the generation; -1: not a member, so the partitions are lost
  client::Deadline next_heartbeat_;

 private:
  Result<void> auto_commit();
  Uuid topic_id_of(const TopicPartition& partition) const;

  client::Deadline next_commit_;
  bool broker_takes_topic_ids_ = true;
};

std::unique_ptr<Membership> classic_membership(const MemberContext& context);
std::unique_ptr<Membership> consumer_membership(const MemberContext& context);

}  // namespace barnabas::cli::kafka_tools
