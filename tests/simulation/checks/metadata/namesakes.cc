#include "tests/simulation/checks/metadata/namesakes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::simulation {

void Namesakes::answered(const std::map<Uuid, Answer>& namesakes) {
  std::string known;
  int count = 0;
  for (const auto& [topic, answer] : namesakes) {
    judge(topic, answer.values);
    if (answer.error == kafka::ErrorCode::kUnknownTopicId) continue;
    absl::StrAppend(&known, " ", topic.text(), " (error ", static_cast<int>(answer.error), ")");
    ++count;
  }
  if (count <= 1) return;
  findings_.report("F52 the id of a topic that was deleted is refused",
                   absl::StrCat("one broker knows several topics of one name:", known));
}

void Namesakes::first_offset(const std::string& topic, Offset offset) {
  if (offset == kNoOffset) return;
  findings_.report("F52 committed offsets belong to a topic id",
                   absl::StrCat("the new topic ", topic, " has offset ", offset.value()));
}

void Namesakes::judge(const Uuid& topic, const std::vector<std::string>& values) {
  const std::vector<std::string>& sent = sent_[topic];
  auto next = sent.begin();
  for (const std::string& value : values) {
    const auto found = std::find(next, sent.end(), value);
    if (found == sent.end()) {
      findings_.report("F52 a topic gives what was written to it, and nothing of a namesake",
                       absl::StrCat("topic ", topic.text(), " gives '", value.substr(0, 40),
                                    "', which is not its own or not in its place"));
      return;
    }
    next = found + 1;
  }
}

}  // namespace barnabas::simulation
