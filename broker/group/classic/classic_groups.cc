#include "broker/group/classic/classic_groups.h"

#include <utility>
#include <vector>

#include "broker/group/state/refusals.h"

namespace barnabas::group {

using kafka::ErrorCode;

bool ClassicGroups::try_handle(Token token, Command& command, Now now, Effects& effects) {
  const auto* join = std::get_if<JoinCommand>(&command);
  if (join != nullptr && table_.is_modern(join->group)) {
    effects.answers.push_back({token, refusal(*join, ErrorCode::kInconsistentGroupProtocol)});
    return true;
  }
  return dispatch(membership_, token, command, now, effects);
}

void ClassicGroups::loaded(Now now, Effects& effects) {
  std::vector<Group*> groups;
  for (const auto& [name, group] : table_.groups()) groups.push_back(group.get());
  for (Group* group : groups) {
    membership_.begin(*group, now, effects);
    table_.erase_if_unused(*group);
  }
}

void ClassicGroups::drop(ErrorCode error, Effects& effects) {
  for (const auto& [name, group] : table_.groups()) {
    for (const auto& [id, member] : group->members()) {
      if (member->join().has_value()) {
        JoinAnswer answer;
        answer.error = error;
        answer.member_id = member->is_new ? "" : member->id;
        effects.answers.push_back({*member->join(), std::move(answer)});
      }
      if (member->sync.has_value()) {
        effects.answers.push_back({*member->sync, refusal(SyncCommand(), error)});
      }
    }
  }
}

}  // namespace barnabas::group
