// The topics of a streams group's topology, in a request or in a response.

#pragma once

#include <set>
#include <string_view>

namespace barnabas::api {

template <class Subtopologies>
std::set<std::string_view> topology_topics(const Subtopologies& subtopologies) {
  std::set<std::string_view> names;
  for (const auto& one : subtopologies) {
    names.insert(one.source_topics.begin(), one.source_topics.end());
    names.insert(one.repartition_sink_topics.begin(), one.repartition_sink_topics.end());
    for (const auto& topic : one.repartition_source_topics) names.insert(topic.name);
    for (const auto& topic : one.state_changelog_topics) names.insert(topic.name);
  }
  return names;
}

}  // namespace barnabas::api
