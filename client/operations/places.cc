#include "client/operations/places.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/offset_reset.h"

namespace barnabas::client {

Result<std::set<TopicPartition>> expand(ClusterPort& brokers,
                                        const std::vector<TopicChoice>& choices,
                                        const std::string& tried) {
  std::set<std::string> topics;
  for (const TopicChoice& choice : choices) topics.insert(choice.topic);
  TRY_ASSIGN(auto known, brokers.partitions(topics));
  std::set<TopicPartition> out;
  for (const TopicChoice& choice : choices) {
    const std::vector<int32_t>& all = known[choice.topic];
    for (const int32_t partition : choice.partitions.empty() ? all : choice.partitions) {
      if (std::find(all.begin(), all.end(), partition) == all.end()) {
        return Problem{ExitCode::kNotFound, tried,
                       absl::StrCat("topic ", choice.topic, " has no partition ", partition),
                       absl::StrCat("it has partitions 0 to ", all.size() - 1),
                       absl::StrCat("barnabas topic describe ", choice.topic)};
      }
      out.insert({choice.topic, partition});
    }
  }
  return out;
}

Result<std::map<TopicPartition, Place>> places_of(ClusterPort& brokers,
                                                  const std::set<TopicPartition>& partitions,
                                                  const Position& position,
                                                  const std::map<TopicPartition, int64_t>& now_at) {
  TRY_ASSIGN(auto start, brokers.offsets_at(partitions, kAtStart));
  TRY_ASSIGN(auto end, brokers.offsets_at(partitions, kAtEnd));
  std::map<TopicPartition, OffsetAnswer> at_time;
  if (position.kind == Position::Kind::kTime) {
    TRY_ASSIGN(at_time, brokers.offsets_at(partitions, position.value));
  }
  std::map<TopicPartition, Place> out;
  for (const TopicPartition& one : partitions) {
    const OffsetAnswer& first = start[one];
    const OffsetAnswer& last = end[one];
    Place& place = out[one];
    place.code = first.code != ErrorCode::kNone ? first.code : last.code;
    if (place.code == ErrorCode::kNone && position.kind == Position::Kind::kTime)
      place.code = at_time[one].code;
    if (place.code != ErrorCode::kNone) continue;
    place.start = first.offset;
    place.end = last.offset;
    KnownOffsets known{.start = place.start, .end = place.end};
    if (now_at.contains(one)) known.current = now_at.at(one);
    if (at_time.contains(one)) known.at_time = at_time.at(one).offset;
    place.offset = resolve_position(position, known).offset;
  }
  return out;
}

}  // namespace barnabas::client
