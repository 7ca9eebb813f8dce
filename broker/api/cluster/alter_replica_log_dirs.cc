// AlterReplicaLogDirs (34): queues moves between this broker's log directories.

#include "kafka/messages/alter_replica_log_dirs.h"

#include <climits>
#include <string_view>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

kafka::ErrorCode move_replica(Services& services, std::string_view topic, int32_t index,
                              size_t to) {
  ReplicaLookup lookup;
  bool is_replica = false;
  bool is_offline = false;
  services.session.with_image([&](const metadata::Image& image) {
    lookup = seek(image.topic_by_name(topic), index);
    const metadata::BrokerImage* self = image.broker(services.options.self);
    if (lookup.error != kafka::ErrorCode::kNone || self == nullptr) return;
    is_replica = image.partition(lookup.id)->has_replica(self->id);
    is_offline = self->is_offline(*image.partition(lookup.id));
  });
  if (!is_replica) return kafka::ErrorCode::kReplicaNotAvailable;
  return is_offline ? kafka::ErrorCode::kKafkaStorageError : services.log_dirs.move(lookup.id, to);
}

}  // namespace

void handle_alter_replica_log_dirs(Services& services, Request request, Responder responder) {
  kafka::AlterReplicaLogDirsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::AlterReplicaLogDirsResponse response;
  for (const auto& directory : message.dirs) {
    const std::optional<size_t> to = directory.path.size() > PATH_MAX
                                         ? std::nullopt
                                         : services.log_dirs.index_of(directory.path);
    for (const auto& topic : directory.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      for (const int32_t index : topic.partitions) {
        auto& out = result.partitions.emplace_back();
        out.partition_index = index;
        out.error_code = code(to.has_value() ? move_replica(services, topic.name, index, *to)
                                             : kafka::ErrorCode::kLogDirNotFound);
      }
    }
  }
  responder.send(response, first_error_of(response.results));
}

}  // namespace barnabas::api
