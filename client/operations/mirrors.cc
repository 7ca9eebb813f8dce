#include "client/operations/mirrors.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

Problem with_mirror_advice(Problem problem, const std::string& name) {
  const std::string status = "barnabas mirror status " + shell_quote(name);
  const auto advise = [&](const char* cause, std::string next) {
    problem.cause = cause;
    problem.next = std::move(next);
  };
  using enum ErrorCode;
  switch (problem.error_code) {
    case kResourceNotFound:
      advise("no mirror has this name in this cluster", "barnabas mirror list");
      break;
    case kDuplicateResource:
      advise("a mirror of this name was created before", status + "   or choose another name");
      break;
    case kUnknownTopicOrPartition:
      advise("--topic takes the name in this cluster, with the mirror's prefix", status);
      break;
    case kPolicyViolation:
      advise("the mirror's state or a limit on mirrors does not allow this", status);
      break;
    case kInvalidUpdateVersion:
      advise("another promote, or a change of the mirror, came in between", status);
      break;
    case kLeaderNotAvailable:
      advise("a promoted partition has no leader", status + " --partitions; barnabas status");
      break;
    case kInvalidRequest:
      advise("the request does not fit the mirror or its topics",
             "barnabas mirror list; barnabas mirror --help");
      break;
    default:
      break;
  }
  return problem;
}

}  // namespace

Result<proto::AdminAnswer> call_for_mirror(AdminClient& client, proto::AdminRequest request,
                                           const std::string& name, const std::string& tried,
                                           Milliseconds limit) {
  auto answer = client.call(std::move(request), tried, limit);
  if (!answer) return with_mirror_advice(answer.error(), name);
  return answer;
}

proto::AdminRequest describe_mirrors_request(const std::string& name, MirrorDetail detail) {
  proto::AdminRequest request;
  proto::DescribeMirrorsRequest& describe = *request.mutable_describe_mirrors();
  describe.set_name(name);
  describe.set_topics(detail != MirrorDetail::kSummary);
  describe.set_partitions(detail == MirrorDetail::kPartitions);
  return request;
}

Result<std::vector<proto::MirrorView>> describe_mirrors(AdminClient& client,
                                                        const std::string& name,
                                                        MirrorDetail detail, Milliseconds limit) {
  const std::string tried = name.empty() ? "list the mirrors" : "describe mirror " + name;
  TRY_ASSIGN(auto answer, client.call(describe_mirrors_request(name, detail), tried, limit));
  auto& mirrors = *answer.mutable_describe_mirrors()->mutable_mirrors();
  if (!name.empty() && mirrors.empty()) {
    return with_mirror_advice(
        problem_of(ErrorCode::kResourceNotFound,
                   absl::StrCat("Mirror '", name, "' does not exist."), tried, ""),
        name);
  }
  return std::vector<proto::MirrorView>(std::make_move_iterator(mirrors.begin()),
                                        std::make_move_iterator(mirrors.end()));
}

bool has_problems(const proto::MirrorView& mirror) {
  return !mirror.problems().empty() || mirror.progress().stopped() > 0;
}

bool is_lag_lower_bound(const proto::MirrorProgress& progress, bool is_paused) {
  constexpr int64_t kStaleAfterMs = 15'000;
  const bool is_stale = progress.lag_records() == 0 && progress.lag_ms() >= kStaleAfterMs;
  return progress.unknown() > 0 || is_stale || (is_paused && progress.partitions() > 0);
}

const char* state_of(const proto::MirroredTopic& topic) {
  if (topic.promoted()) return "promoted";
  return topic.progress().stopped() > 0 ? "stopped" : "copying";
}

int64_t lag_records_of(const proto::MirroredPartition& partition) {
  if (partition.state() == "promoted" || partition.source_end() < 0 || partition.end() < 0) {
    return -1;
  }
  return std::max<int64_t>(partition.source_end() - partition.end(), 0);
}

int64_t lag_ms_of(const proto::MirroredPartition& partition) {
  return partition.state() == "promoted" ? -1 : partition.lag_ms();
}

bool has_recorded_ends(const proto::MirroredTopic& topic) {
  return !topic.promoted() ||
         std::ranges::all_of(topic.partitions(), [](const auto& one) { return one.end() >= 0; });
}

Json mirrored_partition_json(const proto::MirroredPartition& partition) {
  return {{"partition", partition.index()},
          {"state", partition.state()},
          {"cause", partition.cause()},
          {"problem", partition.problem()},
          {"end", number_or_null(partition.end())},
          {"source_end", number_or_null(partition.source_end())},
          {"lag_records", number_or_null(lag_records_of(partition))},
          {"lag_seconds", seconds_or_null(lag_ms_of(partition))},
          {"open_transactions", partition.open_transactions()},
          {"skipped_records", partition.skipped_records()}};
}

Json mirrored_topic_json(const proto::MirroredTopic& topic, MirrorDetail detail, bool is_paused) {
  Json json{{"topic", topic.name()},
            {"state", state_of(topic)},
            {"lag_records", topic.progress().lag_records()},
            {"lower_bound", is_lag_lower_bound(topic.progress(), is_paused)},
            {"lag_seconds", seconds_or_null(topic.progress().lag_ms())}};
  if (detail != MirrorDetail::kPartitions) return json;
  json["partitions"] = Json::array();
  for (const proto::MirroredPartition& partition : topic.partitions()) {
    json["partitions"].push_back(packed(mirrored_partition_json(partition)));
  }
  return json;
}

Json mirror_json(const proto::MirrorView& mirror, MirrorDetail detail) {
  using Texts = std::vector<std::string>;
  const proto::MirrorProgress& progress = mirror.progress();
  const bool is_paused = mirror.state() == "paused";
  const bool is_lower_bound = is_lag_lower_bound(progress, is_paused);
  Json json{{"name", mirror.name()},
            {"state", mirror.state()},
            {"source", mirror.settings().bootstrap()},
            {"source_cluster_id", mirror.settings().source_cluster_id()},
            {"prefix", mirror.settings().prefix()},
            {"throttle", mirror.settings().throttle()},
            {"mirrored_topics", mirror.mirrored_topics()},
            {"promoted_topics", mirror.promoted_topics()},
            {"partitions", progress.partitions()},
            {"stopped_partitions", progress.stopped()},
            {"unknown_partitions", progress.unknown()},
            {"discovered", mirror.discovered()},
            {"lag_records", progress.lag_records()},
            {"lower_bound", is_lower_bound},
            {"lag_seconds", seconds_or_null(progress.lag_ms())},
            {"eta_seconds", seconds_or_null(is_lower_bound ? -1 : progress.eta_ms())},
            {"bytes_per_second", mirror.bytes_per_second()},
            {"copied_groups", mirror.copied_groups()},
            {"local_groups", mirror.local_groups()},
            {"late_records", mirror.late_records()},
            {"unchecked_partitions", mirror.unchecked_partitions()},
            {"problems", Texts(mirror.problems().begin(), mirror.problems().end())},
            {"warnings", Texts(mirror.warnings().begin(), mirror.warnings().end())}};
  if (detail == MirrorDetail::kSummary) return json;
  json["topics"] = Json::array();
  for (const proto::MirroredTopic& topic : mirror.topics()) {
    json["topics"].push_back(packed(mirrored_topic_json(topic, detail, is_paused)));
  }
  return json;
}

Json mirrors_json(const std::vector<proto::MirrorView>& mirrors, MirrorDetail detail) {
  Json list = Json::array();
  for (const proto::MirrorView& mirror : mirrors) list.push_back(mirror_json(mirror, detail));
  return {{"mirrors", std::move(list)}};
}

}  // namespace barnabas::client
