#include "cli/kafka_tools/groups/internal_topics.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include <vector>

#include "kafka/errors.h"
#include "kafka/messages/delete_topics.h"

namespace barnabas::cli::kafka_tools {

bool has_internal_topic_name(const std::string& application, const std::string& topic) {
  static const RE2 suffix(
      "-(changelog|repartition|subscription-(registration|response)-topic|"
      "KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-[0-9]+-topic)$");
  return topic.starts_with(application + "-") && RE2::PartialMatch(topic, suffix);
}

Result<void> delete_internal_topics(WireCluster& cluster, const std::set<std::string>& names) {
  constexpr int32_t kDeleteTopicsTimeoutMs = 30'000;
  if (names.empty()) return {};
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kDeleteTopicsTimeoutMs;
  for (const std::string& name : names) request.topics.emplace_back().name = name;
  TRY_ASSIGN(const auto response,
             as_result(cluster.pool().ask<kafka::DeleteTopicsResponse>(request)));
  std::vector<std::string> errors;
  for (const auto& topic : response.body.responses) {
    const auto error = error_of(topic);
    if (error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicOrPartition) {
      continue;
    }
    errors.push_back(absl::StrCat("deleting topic ", std::string(topic.name.value_or("")), ": ",
                                  exception(error_of(topic), topic.error_message)));
  }
  return errors.empty() ? Result<void>() : tool_error(absl::StrJoin(errors, "\nERROR: "));
}

}  // namespace barnabas::cli::kafka_tools
