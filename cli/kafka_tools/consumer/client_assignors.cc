#include "cli/kafka_tools/consumer/client_assignors.h"

#include <algorithm>
#include <tuple>

namespace barnabas::cli::kafka_tools {
namespace {

struct TopicReaders {
  int32_t partitions = 0;
  std::vector<size_t> members;  // ascending, and not empty
};
using ReadersByTopic = std::map<std::string, TopicReaders>;
using PartitionOwners = std::map<TopicPartition, size_t>;

PartitionOwners assign_ranges(const ReadersByTopic& topics) {
  PartitionOwners out;
  for (const auto& [name, topic] : topics) {
    int32_t next = 0;
    int64_t left = std::ssize(topic.members);
    for (const size_t member : topic.members) {
      const int64_t end = next + (topic.partitions - next + left - 1) / left;
      while (next < end) out[{name, next++}] = member;
      --left;
    }
  }
  return out;
}

PartitionOwners assign_in_turn(const ReadersByTopic& topics) {
  PartitionOwners out;
  size_t turn = 0;
  for (const auto& [name, topic] : topics) {
    for (int32_t index = 0; index < topic.partitions; ++index) {
      const auto next = std::ranges::lower_bound(topic.members, turn);
      turn = next == topic.members.end() ? topic.members.front() : *next;
      out[{name, index}] = turn++;
    }
  }
  return out;
}

// If two members claim a partition, the later generation wins.
PartitionOwners current_owners(const std::vector<Subscriber>& members) {
  PartitionOwners out;
  for (size_t i = 0; i < members.size(); ++i) {
    for (const TopicPartition& partition : members[i].owned) {
      size_t& owner = out.emplace(partition, i).first->second;
      if (members[i].generation > members[owner].generation) owner = i;
    }
  }
  return out;
}

PartitionOwners assign_sticky(const ReadersByTopic& topics, PartitionOwners owners) {
  std::erase_if(owners, [&](const auto& one) {
    const auto topic = topics.find(one.first.topic);
    return topic == topics.end() || one.first.partition < 0 ||
           one.first.partition >= topic->second.partitions ||
           !std::ranges::binary_search(topic->second.members, one.second);
  });
  std::map<size_t, int64_t> load;
  for (const auto& [partition, owner] : owners) ++load[owner];
  const auto least_loaded = [&](const TopicReaders& topic) {
    return std::ranges::min(topic.members, {}, [&](size_t member) { return load[member]; });
  };
  for (const auto& [name, topic] : topics) {
    for (int32_t index = 0; index < topic.partitions; ++index) {
      if (!owners.contains({name, index})) ++load[owners[{name, index}] = least_loaded(topic)];
    }
  }
  // To move few partitions, the first two passes leave each member an even share, rounded up and
  // then down. Every move lowers the sum of the squared loads, so the loop ends.
  for (const auto& [name, topic] : topics) {
    for (const size_t member : topic.members) load.emplace(member, 0);
  }
  const int64_t share = std::ssize(owners) / std::max<int64_t>(std::ssize(load), 1);
  int64_t keep = share + 1;
  for (bool again = true; again; keep = keep > share ? share : 0) {
    again = keep > 0;
    for (auto& [partition, owner] : owners) {
      const size_t other = least_loaded(topics.at(partition.topic));
      if (load[owner] <= std::max(keep, load[other] + 1)) continue;
      --load[owner];
      ++load[owner = other];
      again = true;
    }
  }
  return owners;
}

}  // namespace

MemberAssignments assign_partitions(std::string_view assignor, std::vector<Subscriber> members,
                                    const PartitionCounts& topics) {
  // A static member keeps its place when it restarts with another member id.
  std::ranges::sort(members, {}, [](const Subscriber& one) {
    return std::tuple(!one.instance_id.has_value(), one.instance_id, one.id);
  });
  MemberAssignments out;
  ReadersByTopic readers;
  for (size_t i = 0; i < members.size(); ++i) {
    out[members[i].id] = {};
    for (const std::string& topic : members[i].topics) {
      if (!topics.contains(topic)) continue;
      readers[topic].partitions = topics.at(topic);
      readers[topic].members.push_back(i);
    }
  }
  const PartitionOwners before = current_owners(members);
  const PartitionOwners after = assignor == "range"        ? assign_ranges(readers)
                                : assignor == "roundrobin" ? assign_in_turn(readers)
                                                           : assign_sticky(readers, before);
  for (const auto& [partition, owner] : after) {
    const bool moves = before.contains(partition) && before.at(partition) != owner;
    if (!moves || assignor != "cooperative-sticky") out[members[owner].id].insert(partition);
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
