// The subjects whose schemas a topic's records may have. Names are without their context.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "metadata/settings/schema_settings.h"

namespace barnabas::metadata {

struct ValidatedSubjects {
  std::vector<std::string> names;     // by TopicNameStrategy
  std::vector<std::string> prefixes;  // any record name may follow
};

inline ValidatedSubjects validated_subjects(const std::string& topic, const SchemaRules& rules) {
  ValidatedSubjects subjects;
  for (const auto& [strategy, suffix] : {std::pair(rules.key, "-key"), {rules.value, "-value"}}) {
    if (strategy == SubjectStrategy::kTopicName) {
      subjects.names.push_back(topic + suffix);
    } else if (strategy.has_value()) {
      subjects.prefixes.push_back(strategy == SubjectStrategy::kRecordName ? "" : topic + "-");
    }
  }
  return subjects;
}

// False for the subjects of TopicNameStrategy.
inline bool may_end_in_record_name(std::string_view subject) {
  return !subject.ends_with("-key") && !subject.ends_with("-value");
}

}  // namespace barnabas::metadata
