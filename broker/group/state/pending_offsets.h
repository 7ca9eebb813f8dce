// The offsets that open transactions have written to the log, for all groups of a shard.
//
// Of two records for one partition the later one in the log wins, whichever transaction commits
// first. Compaction keeps the same record, so it cannot change the result of a replay.
//
// The exception is a record for another topic with the same name. The earlier topic may be
// undeleted, so its pending offset moves to its displaced_name() and stays pending (S86).

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "broker/group/state/group_records.h"
#include "common/ids.h"

namespace barnabas::group {

class PendingOffsets {
 public:
  // Call the next three in log order.
  void add(ProducerId producer, const std::string& group, OffsetChange change);
  // A record outside any transaction: the partition's pending offsets can no longer take effect.
  void supersede(const std::string& group, const OffsetChange& change);
  // The producer's marker. Returns the offsets that take effect.
  std::vector<OffsetRecord> end(ProducerId producer, bool commit);

  bool contains(const std::string& group) const;
  bool contains(const std::string& group, const std::string& topic, int32_t partition) const {
    return by_key_.contains({group, topic, partition});
  }
  void each(const std::string& group,
            absl::FunctionRef<void(const std::string& topic, int32_t partition)> visit) const;
  using Visit = absl::FunctionRef<void(const std::string& group, const std::string& topic,
                                       int32_t partition, const StoredOffset& offset)>;
  void each_of_all(Visit visit) const;
  void each_of(const std::string& group, Visit visit) const;
  void each_of_producer(ProducerId producer, Visit visit) const;
  void clear();

 private:
  using Key = std::tuple<std::string, std::string, int32_t>;  // group, topic, partition
  struct Pending {
    ProducerId producer;
    std::optional<StoredOffset> value;
  };

  void insert(Key key, Pending pending);
  // Before a record with this value takes the key.
  void displace_other_topics(const Key& key, const std::optional<StoredOffset>& value);

  std::map<Key, std::vector<Pending>> by_key_;       // in log order, one per producer; never empty
  std::map<ProducerId, std::set<Key>> by_producer_;  // includes superseded keys
};

}  // namespace barnabas::group
