#include "tests/simulation/checks/metadata/topic_answers.h"

#include <absl/strings/str_cat.h>

namespace barnabas::simulation {
namespace {

constexpr char kAgrees[] = "I54 an answer agrees with the answers before it";

}  // namespace

bool TopicAnswers::to_creation(const std::string& topic, Answer answer, bool perhaps_done,
                               const std::string& words) {
  if (answer == Answer::kThereAlready && !perhaps_done) {
    findings_.report(kAgrees, absl::StrCat("topic ", topic,
                                           " cannot be created, it is there already; yet its "
                                           "deletion was acknowledged"));
    return false;
  }
  if (answer == Answer::kRefused || answer == Answer::kNotThere) {
    findings_.report("I53 a sound topic is created", absl::StrCat("topic ", topic, ": ", words));
    return false;
  }
  return true;
}

bool TopicAnswers::to_deletion(const std::string& topic, Answer answer, bool perhaps_done,
                               const std::string& words) {
  if (answer == Answer::kNotThere && !perhaps_done) {
    findings_.report(kAgrees, absl::StrCat("topic ", topic,
                                           " cannot be deleted, it is not there; yet its creation "
                                           "was acknowledged"));
    return false;
  }
  if (answer == Answer::kRefused || answer == Answer::kThereAlready) {
    findings_.report("I53 a topic that is there is deleted",
                     absl::StrCat("topic ", topic, ": ", words));
    return false;
  }
  return true;
}

}  // namespace barnabas::simulation
