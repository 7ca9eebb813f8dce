// Builds the error response of each command.

#pragma once

#include "broker/group/state/commands.h"

namespace barnabas::group {

JoinAnswer refusal(const JoinCommand& command, kafka::ErrorCode error);
CommitOffsetsAnswer refusal(const CommitOffsetsCommand& command, kafka::ErrorCode error);
DeleteGroupsAnswer refusal(const DeleteGroupsCommand& command, kafka::ErrorCode error);

template <class OtherCommand>
typename OtherCommand::Answer refusal(const OtherCommand& /*command*/, kafka::ErrorCode error) {
  typename OtherCommand::Answer answer;
  answer.error = error;
  return answer;
}

// As refusal(), for a command of any type.
Result refused(const Command& command, kafka::ErrorCode error);

// Turns `decided` into an error response with the same shape, for a command whose append failed.
Result failure(const Result& decided, kafka::ErrorCode error);

}  // namespace barnabas::group
