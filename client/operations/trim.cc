#include "client/operations/trim.h"

#include <absl/strings/str_cat.h>

#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

Problem with_timeout_cause(Problem problem, const std::string& topic) {
  if (problem.exit != ExitCode::kTimedOut) return problem;
  problem.cause =
      "the leader does not respond, or waits for a replica that could be elected; the records may "
      "be deleted on some replicas";
  problem.next = absl::StrCat("barnabas topic describe ", shell_quote(topic),
                              "; repeat the trim once the ISR has min.insync.replicas members");
  return problem;
}

}  // namespace

Result<std::vector<TrimmedPartition>> trim_topic(ClusterPort& brokers, const TopicChoice& choice,
                                                 const Position& position, bool dry_run) {
  const std::string tried = absl::StrCat("trim ", choice.topic);
  TRY_ASSIGN(auto wanted, expand(brokers, {choice}, tried));
  TRY_ASSIGN(auto found, places_of(brokers, wanted, position, {}));
  std::map<TopicPartition, Place>& places = found;
  std::map<TopicPartition, int64_t> before;
  for (const auto& [one, place] : places) {
    // Also if the leader starts there: an earlier trim may have timed out, waiting for the others.
    if (place.code == ErrorCode::kNone && place.offset >= place.start && place.offset > 0)
      before[one] = place.offset;
  }
  std::map<TopicPartition, OffsetAnswer> done;
  if (!dry_run && !before.empty()) {
    auto deleted = brokers.delete_records(before);
    if (!deleted) return with_timeout_cause(deleted.error(), choice.topic);
    done = std::move(deleted.value());
  }
  std::vector<TrimmedPartition> trimmed;
  for (auto& [one, place] : places) {
    if (const auto answer = done.find(one); answer != done.end()) {
      place.code = answer->second.code;
      place.offset = answer->second.offset;
    }
    trimmed.push_back({one.partition, place, {}});
    if (place.code == ErrorCode::kNone) continue;
    trimmed.back().result = with_timeout_cause(
        problem_of(place.code, "", absl::StrCat(tried, ":", one.partition), one.topic), one.topic);
    if (place.code != ErrorCode::kPolicyViolation) continue;
    // DeleteRecords has no field for the broker's reason.
    trimmed.back().result.error().cause =
        "a mirror copies the topic, or its cleanup.policy does not include delete";
    trimmed.back().result.error().next =
        "barnabas mirror status; barnabas topic describe " + shell_quote(one.topic);
  }
  return trimmed;
}

Json trimmed_json(const std::string& topic, const std::vector<TrimmedPartition>& trimmed,
                  bool dry_run) {
  std::vector<Json> rows;
  for (const auto& [partition, place, result] : trimmed) {
    if (!result) continue;
    rows.push_back(packed(Json{{"topic", topic},
                               {"partition", partition},
                               {"start", place.start},
                               {"start_then", place.offset},
                               {"end", place.end},
                               {"deleted", place.offset - place.start}}));
  }
  return {{"topic", topic}, {"executed", !dry_run}, {"partitions", rows}};
}

}  // namespace barnabas::client
