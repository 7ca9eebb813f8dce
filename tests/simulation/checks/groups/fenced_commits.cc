#include "tests/simulation/checks/groups/fenced_commits.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {

void FencedCommits::given_out(const Sender& sender, uint64_t asked) {
  int32_t& newest = newest_.emplace(sender.group, sender.generation).first->second;
  newest = std::max(newest, sender.generation);
  if (sender.instance.empty() || !first_part_.emplace(sender.member_id, ++now_).second) return;
  Successor& last = static_members_[{sender.group, sender.instance}];
  if (last.asked < asked) last = {sender.member_id, asked};
}

std::string FencedCommits::fenced_by(const Sender& sender) const {
  const auto newest = newest_.find(sender.group);
  if (newest != newest_.end() && newest->second > sender.generation) {
    return absl::StrCat("generation ", newest->second);
  }
  const auto first = first_part_.find(sender.member_id);
  if (first == first_part_.end()) return "";
  const Successor& last = static_members_.at({sender.group, sender.instance});
  return last.asked > first->second ? last.member_id : "";
}

void FencedCommits::accepted(const Sender& sender, const std::string& fenced_by) {
  ++accepted_;
  if (fenced_by.empty()) return;
  findings_.report(
      "I51 a fenced commit is refused",
      absl::StrCat("group ", sender.group, ": a commit of ", sender.member_id, " in generation ",
                   sender.generation, " was accepted although it was sent after ", fenced_by,
                   " had taken its place"));
}

}  // namespace barnabas::simulation
