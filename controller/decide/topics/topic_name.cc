#include "controller/decide/topics/topic_name.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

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

// Tries both characters at each separator, and drops a spelling as soon as no topic begins with it.
const std::string* colliding_topic(const metadata::Image& image, std::string_view name) {
  const auto& topics = image.topics_by_name();
  std::vector<std::string> prefixes = {""};
  while (!prefixes.empty()) {
    std::string prefix = std::move(prefixes.back());
    prefixes.pop_back();
    const size_t separator = std::min(name.find_first_of("._", prefix.size()), name.size());
    prefix += name.substr(prefix.size(), separator - prefix.size());
    const auto first = topics.lower_bound(prefix);
    if (first == topics.end() || !first->first.starts_with(prefix)) continue;
    if (separator < name.size()) {
      prefixes.push_back(prefix + '_');
      prefixes.push_back(prefix + '.');
    } else if (first->first == prefix) {
      return &first->first;
    }
  }
  return nullptr;
}

}  // namespace barnabas::controller
