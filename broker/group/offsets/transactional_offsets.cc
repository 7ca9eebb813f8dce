#include "broker/group/offsets/transactional_offsets.h"

#include <algorithm>
#include <utility>

#include "broker/group/state/refusals.h"
#include "common/probe.h"

namespace barnabas::group {

void TransactionalOffsets::commit(Answer answer, const partition::TransactionGuard& guard,
                                  std::string group, std::vector<OffsetChange> changes,
                                  std::vector<LogRecord> records, Now now, Effects& effects) {
  const auto make_pending = [this](Now, Effects&) {
    InFlight& done = in_flight_.front();
    table_.counted.offset_commits += done.changes.size();
    for (OffsetChange& change : done.changes) {
      table_.pending_offsets.add(done.producer, done.group, std::move(change));
    }
    in_flight_.pop_front();
  };
  const AppendId id =
      table_.uncommitted.append(std::move(records), now.wall, make_pending, effects);
  effects.appends.back().transaction = guard;
  in_flight_.push_back({id, guard.producer, std::move(group), std::move(changes)});
  table_.uncommitted.answer_after(id, std::move(answer), effects);
}

void TransactionalOffsets::handle(Token token, const MarkerCommand& command, Now now,
                                  Effects& effects) {
  const auto apply = [this, marker = command.args.marker](Now, Effects&) {
    apply_marker(marker.producer, marker.commit);
  };
  const AppendId id = table_.uncommitted.append({}, now.wall, apply, effects);
  effects.appends.back().transaction = command.args;
  table_.uncommitted.answer_after(id, {token, MarkerAnswer{}}, effects);
}

void TransactionalOffsets::apply_marker(ProducerId producer, bool commit) {
  INJECTED_BUG("group: commits the offsets of an aborted transaction", commit = true);
  for (OffsetRecord& offset : table_.pending_offsets.end(producer, commit)) {
    // With id 0, appends behind the marker stay in the working state.
    table_.lookup_or_create(offset.group).offsets.commit(std::move(offset.change), 0);
  }
}

void TransactionalOffsets::refused(AppendId id, kafka::ErrorCode error, Effects& effects) {
  if (!in_flight_.empty() && in_flight_.back().id == id) in_flight_.pop_back();
  for (const Answer& answer : table_.uncommitted.retract(id)) {
    effects.answers.push_back({answer.token, failure(answer.result, error)});
  }
}

void TransactionalOffsets::hide_unstable(const std::string& group,
                                         FetchOffsetsAnswer& answer) const {
  if (!table_.pending_offsets.contains(group)) return;
  INJECTED_BUG("group: ignores require_stable", return);
  for (FetchedTopic& topic : answer.topics) {
    for (FetchedOffset& offset : topic.partitions) {
      if (!table_.pending_offsets.contains(group, topic.topic, offset.partition)) continue;
      offset = {offset.partition, -1, -1, "", kafka::ErrorCode::kUnstableOffsetCommit};
    }
  }
}

bool TransactionalOffsets::involves(const std::string& group) const {
  return table_.pending_offsets.contains(group) ||
         std::ranges::find(in_flight_, group, &InFlight::group) != in_flight_.end();
}

bool TransactionalOffsets::involves(const std::string& group, const std::string& topic,
                                    int32_t partition) const {
  const auto is_place = [&](const OffsetChange& change) {
    return change.partition == partition && change.topic == topic;
  };
  return table_.pending_offsets.contains(group, topic, partition) ||
         std::ranges::any_of(in_flight_, [&](const InFlight& commit) {
           return commit.group == group && std::ranges::any_of(commit.changes, is_place);
         });
}

void TransactionalOffsets::each_open(PendingOffsets::Visit visit) const {
  table_.pending_offsets.each_of_all(visit);
  for (const InFlight& commit : in_flight_) {
    for (const OffsetChange& change : commit.changes) {
      visit(commit.group, change.topic, change.partition, *change.value);
    }
  }
}

}  // namespace barnabas::group
