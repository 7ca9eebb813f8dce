#include "broker/api/share_groups/state_operations.h"

#include <memory>
#include <utility>

#include "broker/group/coordinator.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using metadata::TopicPartition;

std::vector<TopicPartition> partitions_of_topics(const std::vector<group::TopicInfo>& topics) {
  std::vector<TopicPartition> partitions;
  for (const group::TopicInfo& topic : topics) {
    for (int32_t index = 0; index < topic.partitions; ++index) {
      partitions.push_back({topic.id, PartitionIndex{index}});
    }
  }
  return partitions;
}

// The callback of a StateAdmin call: reports its results to the shard, and then to `done`.
share::StateAdmin::Done end_operation(Services& services, Executor& loop, const std::string& group,
                                      uint64_t id, const std::vector<TopicPartition>& partitions,
                                      absl::AnyInvocable<void(ShareChange)> done) {
  return [&services, &loop, group, id, partitions,
          done = std::move(done)](const std::vector<ErrorCode>& errors) mutable {
    group::EndShareOperationCommand command{.group = group, .id = id};
    ShareChange change;
    for (size_t i = 0; i < partitions.size(); ++i) {
      change.partitions[partitions[i]] = errors[i];
      if (errors[i] == ErrorCode::kNone) continue;
      command.cause = errors[i];
      if (command.failed.empty() || command.failed.back() != partitions[i].topic) {
        command.failed.push_back(partitions[i].topic);
      }
    }
    services.groups.call(std::move(command), loop,
                         [change = std::move(change),
                          done = std::move(done)](group::ShareOperationAnswer ended) mutable {
                           change.error = ended.error;
                           change.message = std::move(ended.message);
                           done(std::move(change));
                         });
  };
}

}  // namespace

bool share_groups_enabled(const Services& services) { return services.share_states != nullptr; }

void initialize_share_state(Services& services, Executor& loop, const std::string& group,
                            const group::ShareOperation& operation) {
  const std::vector<TopicPartition> partitions = partitions_of_topics(operation.topics);
  services.share_states->initialize(
      group, partitions, loop,
      end_operation(services, loop, group, operation.id, partitions, [](const ShareChange&) {}));
}

void change_share_state(Services& services, Executor& loop,
                        group::BeginShareOperationCommand command,
                        std::vector<share::NewStart> starts,
                        absl::AnyInvocable<void(ShareChange)> done) {
  std::string group = command.group;
  services.groups.call(
      std::move(command), loop,
      [&services, &loop, group = std::move(group), starts = std::move(starts),
       done = std::move(done)](group::ShareOperationAnswer begun) mutable {
        if (begun.error != ErrorCode::kNone) {
          return done({.error = begun.error, .message = std::move(begun.message)});
        }
        const bool resets = begun.operation.kind == group::ShareOperation::Kind::kReset;
        std::vector<TopicPartition> partitions;
        for (const share::NewStart& start : starts) partitions.push_back(start.partition);
        if (!resets) partitions = partitions_of_topics(begun.operation.topics);
        share::StateAdmin::Done end =
            end_operation(services, loop, group, begun.operation.id, partitions, std::move(done));
        if (partitions.empty()) {
          end({});
        } else if (resets) {
          services.share_states->reset(group, std::move(starts), loop, std::move(end));
        } else {
          services.share_states->erase(group, std::move(partitions), loop, std::move(end));
        }
      });
}

void finish_share_deletions(Services& services, Executor& loop, std::vector<group::Result> results,
                            absl::AnyInvocable<void(std::vector<group::Result>)> done) {
  const auto gathered = std::make_shared<coordinator::Gathered<group::Result>>(1, std::move(done));
  gathered->results = std::move(results);
  for (group::Result& result : gathered->results) {
    for (auto& deletion : std::get<group::DeleteGroupsAnswer>(result).groups) {
      if (deletion.error != group::kShareStateRemains) continue;
      ++gathered->pending;
      change_share_state(
          services, loop,
          {.group = deletion.group, .kind = group::ShareOperation::Kind::kDeleteGroup}, {},
          [gathered, &error = deletion.error](const ShareChange& change) {
            error = change.error;
            for (const auto& [partition, outcome] : change.partitions) {
              if (error == ErrorCode::kNone) error = outcome;
            }
            gathered->finish_one();
          });
    }
  }
  gathered->finish_one();
}

}  // namespace barnabas::api
