#include "tests/simulation/checks/metadata/certain_commands.h"

#include <absl/strings/str_cat.h>

#include "kafka/errors.h"

namespace barnabas::simulation {
namespace {

constexpr char kSameResponse[] = "S3 a command that is asked again gets the first answer";

}  // namespace

void CertainCommands::drained(int broker, int32_t error, const std::string& answer) {
  if (error == 0) return;
  findings_.report("I53 a sound command is carried out",
                   absl::StrCat("drain ", broker, ": ", answer));
}

void CertainCommands::created(const std::string& topic, int32_t error, const std::string& answer) {
  if (error != static_cast<int32_t>(kafka::ErrorCode::kTopicAlreadyExists)) return;
  findings_.report(kSameResponse,
                   absl::StrCat("the creation of ", topic,
                                ", which nobody else creates, was answered ", answer));
}

void CertainCommands::deleted(const std::string& topic, int32_t error, const std::string& answer) {
  if (error == 0) return;
  findings_.report(kSameResponse, absl::StrCat("the deletion of ", topic,
                                               ", which was there, was answered ", answer));
}

void CertainCommands::deleted_protected(const std::string& topic, int32_t error,
                                        const std::string& answer) {
  if (error == static_cast<int32_t>(kafka::ErrorCode::kPolicyViolation)) return;
  findings_.report("the deletion of a protected topic is refused",
                   absl::StrCat(topic, ": ", answer));
}

}  // namespace barnabas::simulation
