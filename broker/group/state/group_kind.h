// A kind of group that keeps its own state in a shard, such as share groups. It shares the shard's
// log, its uncommitted appends and the namespace of group ids (GroupTable::kinds).
//
// To add one:
//   - make it a member of Coordination and register it in the constructor (coordination.h);
//   - add its commands to Command (routing.h) and their answers to Result (commands.h). A command
//     declares `using Answer = ...` and has a `group`; an answer has an `error`;
//   - give Shard a handle() overload for each command.
//
// It appends with GroupTable::append_records(), responds with uncommitted.answer_after(), and
// creates a group only if GroupTable::holds() is false for the id.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <optional>
#include <string>
#include <string_view>

#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"

namespace barnabas::group {

class GroupKind {
 public:
  struct Removal {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    AppendId after = 0;  // the response waits for this append
  };

  virtual ~GroupKind() = default;

  // True if a group of this kind has the id. Other kinds then refuse it.
  virtual bool has(std::string_view group) const = 0;

  // Gets every record that is neither an offset nor a classic group, and ignores those of other
  // kinds. `key` begins with the record id. The log may be replayed again without a drop().
  virtual absl::Status replay(std::string_view key, std::optional<std::string_view> value) = 0;
  virtual void loaded(Now now, Effects& effects) = 0;
  // Forgets everything. The shard fails the answers that wait in `uncommitted`; fail any others.
  virtual void drop(kafka::ErrorCode error, Effects& effects) = 0;

  virtual std::optional<Instant> next_deadline() const = 0;
  virtual void tick(Now now, Effects& effects) = 0;

  // For ListGroups and metrics.
  virtual void each_group(
      absl::FunctionRef<void(const ListedGroup& group, size_t members)> visit) const = 0;
  // DeleteGroups, for a group that it has().
  virtual Removal remove(const std::string& group, Now now, Effects& effects) = 0;

  virtual void topic_deleted(const std::string& /*topic*/, Now, Effects&) {}
  // Appends to `out` the state that a replay must reproduce (Shard::stored_state).
  virtual void add_stored_state(std::string& /*out*/) const {}
};

}  // namespace barnabas::group
