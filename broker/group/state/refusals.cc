#include "broker/group/state/refusals.h"

#include <utility>

namespace barnabas::group {

using kafka::ErrorCode;

JoinAnswer refusal(const JoinCommand& command, ErrorCode error) {
  JoinAnswer answer;
  answer.error = error;
  answer.member_id = command.member_id;
  return answer;
}

CommitOffsetsAnswer refusal(const CommitOffsetsCommand& command, ErrorCode error) {
  CommitOffsetsAnswer answer;
  answer.topics.reserve(command.topics.size());
  for (const TopicOffsetsToCommit& topic : command.topics) {
    TopicErrors& errors = answer.topics.emplace_back();
    errors.topic = topic.topic;
    for (const OffsetToCommit& offset : topic.partitions) {
      errors.partitions.push_back({offset.partition, error});
    }
  }
  return answer;
}

DeleteGroupsAnswer refusal(const DeleteGroupsCommand& command, ErrorCode error) {
  DeleteGroupsAnswer answer;
  for (const std::string& group : command.groups) answer.groups.push_back({group, error});
  return answer;
}

namespace {

struct Failure {
  ErrorCode error;

  Result operator()(const JoinAnswer& decided) const {
    JoinAnswer answer;
    answer.error = error;
    answer.member_id = decided.member_id;
    return answer;
  }
  Result operator()(CommitOffsetsAnswer answer) const {
    for (TopicErrors& topic : answer.topics) {
      for (PartitionError& partition : topic.partitions) partition.error = error;
    }
    return answer;
  }
  Result operator()(DeleteGroupsAnswer answer) const {
    for (DeletedGroup& group : answer.groups) group.error = error;
    return answer;
  }
  template <class OtherAnswer>
  Result operator()(const OtherAnswer&) const {
    OtherAnswer answer;
    answer.error = error;
    return answer;
  }
};

}  // namespace

Result refused(const Command& command, ErrorCode error) {
  return std::visit([error](const auto& one) -> Result { return refusal(one, error); }, command);
}

Result failure(const Result& decided, ErrorCode error) {
  return std::visit(Failure{error}, decided);
}

}  // namespace barnabas::group
