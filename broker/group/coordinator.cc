#include "broker/group/coordinator.h"

#include <utility>
#include <vector>

template class barnabas::coordinator::Runtime<barnabas::group::GroupMachine>;

namespace barnabas::group {

void Coordinator::list(ListGroupsCommand command, Executor& from,
                       absl::AnyInvocable<void(ListGroupsAnswer)> done) {
  ask_each_shard(std::move(command), from,
                 [done = std::move(done)](std::vector<Result> results) mutable {
                   ListGroupsAnswer sum;
                   for (Result& result : results) {
                     auto& answer = std::get<ListGroupsAnswer>(result);
                     if (answer.error != kafka::ErrorCode::kNone) sum.error = answer.error;
                     for (ListedGroup& group : answer.groups)
                       sum.groups.push_back(std::move(group));
                   }
                   done(std::move(sum));
                 });
}

void Coordinator::write_marker(int32_t index, const partition::MarkerArgs& args, Executor& from,
                               absl::AnyInvocable<void(kafka::ErrorCode)> done) {
  using kafka::ErrorCode;
  ask_partition(index, MarkerCommand{args}, from,
                [done = std::move(done)](const Result& result) mutable {
                  const ErrorCode error = std::get<MarkerAnswer>(result).error;
                  const bool inactive = error == ErrorCode::kNotCoordinator ||
                                        error == ErrorCode::kCoordinatorNotAvailable ||
                                        error == ErrorCode::kCoordinatorLoadInProgress;
                  done(inactive ? ErrorCode::kNotLeaderOrFollower : error);
                });
}

}  // namespace barnabas::group
