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

void TransactionalOffsets::append_marker(Token token, const MarkerCommand& command,
                                         coordinator::Uncommitted<Effects>::Apply apply, Now now,
                                         Effects& effects) {
  const AppendId id = table_.uncommitted.append({}, now.wall, std::move(apply), effects);
  effects.appends.back().transaction = command.args;
  table_.uncommitted.answer_after(id, {token, MarkerAnswer{}}, effects);
}

void TransactionalOffsets::apply_marker(ProducerId producer, bool commit) {
  INJECTED_BUG("group: commits the offsets of an aborted transaction", commit = true);
  for (OffsetRecord& offset : table_.pending_offsets.end(producer, commit)) {
    // With id 0, appends behind the marker stay in the working state.
    table_.commit_offset(table_.lookup_or_create(offset.group), std::move(offset.change), 0);
  }
}

void TransactionalOffsets::refused(AppendId id, kafka::ErrorCode error, Effects& effects) {
  if (!in_flight_.empty() && in_flight_.back().id == id) in_flight_.pop_back();
  for (const Answer& answer : table_.uncommitted.retract(id)) {
    effects.answers.push_back({answer.token, failure(answer.result, error)});
  }
}

bool TransactionalOffsets::involves(const std::string& group) const {
  return table_.pending_offsets.contains(group) ||
         std::ranges::find(in_flight_, group, &InFlight::group) != in_flight_.end();
}

void TransactionalOffsets::each_open(const std::string& group, PendingOffsets::Visit visit) const {
  table_.pending_offsets.each_of(group, visit);
  for (const InFlight& commit : in_flight_) {
    if (commit.group != group) continue;
    for (const OffsetChange& change : commit.changes) {
      visit(group, change.topic, change.partition, *change.value);
    }
  }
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
