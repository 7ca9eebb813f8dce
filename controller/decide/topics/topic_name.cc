#include "controller/decide/topics/topic_name.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/topic_names.h"

namespace barnabas::controller {

namespace {

std::string shown(std::string_view name) {
  return absl::CHexEscape(
      absl::string_view(name.data(), std::min(name.size(), kMaxTopicNameLength + 1)));
}

}  // namespace

Failure check_topic_name(std::string_view name) {
  const auto invalid = [](const auto&... why) {
    return Failure{ErrorCode::kInvalidTopicException,
                   absl::StrCat("Topic name is invalid: ", why...)};
  };
  switch (topic_name_error(name)) {
    case TopicNameError::kEmpty:
      return invalid("the empty string is not allowed.");
    case TopicNameError::kDots:
      return invalid("'.' or '..' is not allowed.");
    case TopicNameError::kTooLong:
      return invalid("the length of '", shown(name), "' is ", name.size(),
                     ", longer than the maximum, ", kMaxTopicNameLength, ".");
    case TopicNameError::kIllegalCharacter:
      return invalid("'", shown(name),
                     "' contains characters other than ASCII letters, digits, '.', '_' and '-'.");
    case TopicNameError::kNone:
      break;
  }
  if (name == kMetadataTopic) {
    return {ErrorCode::kInvalidRequest,
            "Topic name is invalid: '__cluster_metadata' is the name of the controllers' own log."};
  }
  return {};
}

std::string collision_key(std::string_view name) {
  std::string key(name);
  std::replace(key.begin(), key.end(), '.', '_');
  return key;
}

}  // namespace barnabas::controller
