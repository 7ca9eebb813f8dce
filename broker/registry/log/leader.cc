#include "broker/registry/log/leader.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/group/coordinator.h"
#include "common/probe.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::registry {
namespace {

using kafka::ErrorCode;
using kafka::SchemaLogResponse;

// Confluent's registry and Karapace elect their writer in a group of this protocol type.
constexpr std::string_view kRegistryProtocolType = "sr";

SchemaLogResponse failed_with(ErrorCode error) {
  SchemaLogResponse response;
  response.error_code = static_cast<int16_t>(error);
  return response;
}

SchemaLogResponse read_committed_from(partition::Partition& replica, partition::FetchArgs args) {
  // S26: a new leader's high watermark may still be below what was acknowledged.
  ErrorCode error = replica.list_offsets({.leader_epoch = args.leader_epoch}).error;
  INJECTED_BUG("registry: a new leader answers at once", error = ErrorCode::kNone);
  if (error != ErrorCode::kNone) return failed_with(error);
  if (args.offset == Offset{0}) args.offset = replica.view().local_start;
  const partition::FetchResult read = replica.fetch(args);
  const bool diverges = read.diverging.has_value() || read.error == ErrorCode::kOffsetOutOfRange;
  SchemaLogResponse response = failed_with(diverges ? ErrorCode::kNone : read.error);
  response.diverges = diverges;
  response.log_start = read.log_start.value();
  response.high_watermark = read.high_watermark.value();
  response.records = read.records;
  return response;
}

}  // namespace

void LogLeader::serve(const kafka::SchemaLogRequest& request, Executor& loop, Done done) {
  if (request.finds_other_registry) return find_other_registry(loop, std::move(done));
  bool is_the_topic = false, is_owned = false;
  session_.with_image([&](const metadata::Image& image) {
    const metadata::TopicImage* topic = image.topic_by_name(metadata::kSchemasTopic);
    is_the_topic = topic != nullptr && topic->id == request.topic_id;
    is_owned = metadata::schemas_owner(image) == metadata::SchemasOwner::kBuiltIn;
  });
  const auto replica = partitions_.find({request.topic_id, PartitionIndex{0}});
  if (!is_the_topic || replica == nullptr) {
    return done(failed_with(ErrorCode::kNotLeaderOrFollower));
  }
  partition::FetchArgs args;
  args.offset = Offset{request.offset};
  args.leader_epoch = LeaderEpoch{request.leader_epoch};
  args.last_fetched_epoch = LeaderEpoch{request.last_epoch};
  args.max_bytes = kReadBytes;
  args.at_least_one = true;
  const SchemaLogResponse response = read_committed_from(*replica, args);

  const auto respond = std::make_shared<Done>(std::move(done));
  // The replica owns this callback while the append is parked, so the callback must not own it.
  const auto finish = [weak = std::weak_ptr(replica), args,
                       respond](const partition::ProduceResult& answer) {
    const auto alive = weak.lock();
    if (alive == nullptr) return (*respond)(failed_with(ErrorCode::kNotLeaderOrFollower));
    SchemaLogResponse after = read_committed_from(*alive, args);
    after.is_appended = answer.error == ErrorCode::kNone && answer.base_offset == args.offset;
    const std::string why =
        answer.message.empty() ? std::string(kafka::error_name(answer.error)) : answer.message;
    if (answer.error != ErrorCode::kNone) after.error_message = why;
    (*respond)(after);
  };
  std::optional<partition::ProduceResult> answer;
  bool appends = false;
  {
    const MutexLock lock(mutex_);
    const BrokerId sender{request.broker_id};
    if (!request.keeps_turn) turns_.leave(sender);
    const bool is_sound = response.error_code == 0 && !response.diverges;
    if (!request.batch.empty() && is_sound && is_owned && turns_.ask(sender, loop.now())) {
      const partition::PartitionView view = replica->view();
      appends = view.leader_epoch == args.leader_epoch && view.log_end == args.offset;
      INJECTED_BUG("registry: appends at any offset",
                   appends = view.leader_epoch == args.leader_epoch);
    }
    if (appends) {
      turns_.leave(sender);
      answer = replica->produce(request.batch, /*acks=*/-1, loop.now() + kCommitWait, loop, finish);
    }
  }
  if (!appends) return (*respond)(response);
  if (answer.has_value()) finish(*answer);
}

void LogLeader::find_other_registry(Executor& loop, Done done) {
  groups_.ask_each_shard(
      group::ListGroupsCommand(), loop,
      [done = std::move(done)](const std::vector<group::Result>& results) mutable {
        SchemaLogResponse response;
        for (const group::Result& result : results) {
          const auto& answer = std::get<group::ListGroupsAnswer>(result);
          if (answer.error != ErrorCode::kNone) return done(failed_with(answer.error));
          for (const group::ListedGroup& one : answer.groups) {
            if (one.protocol_type == kRegistryProtocolType &&
                one.state != group::GroupState::kEmpty) {
              response.other_registry_group = one.group;
            }
          }
        }
        done(response);
      });
}

}  // namespace barnabas::registry
