// A group protocol: classic, consumer, share or streams. The shard calls its kinds in the order of
// add_kinds() in shard.cc. They share the shard's log, its uncommitted appends and the namespace of
// group ids.
//
// A kind whose groups commit offsets keeps them in the GroupTable, behind Group::modern. The table
// then lists, measures, expires and deletes them. Any other kind keeps its groups itself, and
// creates one only if GroupTable::holds() is false for the id.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"

namespace barnabas::group {

class GroupKind {
 public:
  struct Removal {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    AppendId after = 0;  // the response waits for this append
  };
  using VisitGroup = absl::FunctionRef<void(const ListedGroup& group, size_t members)>;
  using VisitSize = absl::FunctionRef<void(std::string_view group, size_t bytes)>;

  virtual ~GroupKind() = default;

  // False: the command is for another kind, and is unchanged. See dispatch().
  virtual bool try_handle(Token token, Command& command, Now now, Effects& effects) = 0;

  // Gets every record that is neither an offset nor a classic group, and ignores those of other
  // kinds. `key` begins with the record id. The log may be replayed again without a drop().
  virtual absl::Status replay(std::string_view /*key*/, std::optional<std::string_view> /*value*/) {
    return absl::OkStatus();
  }
  virtual void loaded(Now now, Effects& effects) = 0;
  // Forgets everything. The shard fails the responses that wait in `uncommitted`; fail any others.
  virtual void drop(kafka::ErrorCode error, Effects& effects) = 0;

  virtual std::optional<Instant> next_deadline() const { return std::nullopt; }
  virtual void tick(Now, Effects&) {}
  virtual void topic_deleted(const std::string& /*topic*/, Now, Effects&) {}
  // Appends to `out` the state that a replay must reproduce (Shard::stored_state).
  virtual void add_stored_state(std::string& /*out*/) const {}

  // ---- For groups outside the GroupTable ----
  // True if such a group has the id. Other kinds then refuse it.
  virtual bool has(std::string_view /*group*/) const { return false; }
  virtual void each_group(VisitGroup) const {}
  virtual void each_size(VisitSize) const {}
  // DeleteGroups, for a group that it has().
  virtual Removal remove(const std::string& /*group*/, Now, Effects&) {
    return {kafka::ErrorCode::kGroupIdNotFound};
  }
};

template <class Handler, class OneCommand>
concept Handles = requires(Handler& handler, OneCommand command, Now now, Effects& effects) {
  handler.handle(Token(), std::move(command), now, effects);
};

// Moves the command to the matching overload of handler.handle(). False: there is none.
template <class Handler>
bool dispatch(Handler& handler, [[maybe_unused]] Token token, Command& command,
              [[maybe_unused]] Now now, Effects& effects) {
  return std::visit(
      [&]<class OneCommand>(OneCommand& one) -> bool {
        if constexpr (Handles<Handler, OneCommand>) {
          handler.handle(token, std::move(one), now, effects);
        }
        return Handles<Handler, OneCommand>;
      },
      command);
}

}  // namespace barnabas::group
