// AlterReplicaLogDirs (34). A broker has one log directory, so nothing moves. Kafka's reassignment
// tool sends this request for the rollback file that it prints, which names that directory.

#include "kafka/messages/alter_replica_log_dirs.h"

#include <string_view>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

std::string_view without_trailing_slash(std::string_view path) {
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  return path;
}

}  // namespace

void handle_alter_replica_log_dirs(Services& services, Request request, Responder responder) {
  kafka::AlterReplicaLogDirsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::AlterReplicaLogDirsResponse response;
  services.session.with_image([&](const metadata::Image& image) {
    for (const auto& directory : message.dirs) {
      const bool is_ours = without_trailing_slash(directory.path) ==
                           without_trailing_slash(services.options.log_dir);
      for (const auto& topic : directory.topics) {
        auto& result = response.results.emplace_back();
        result.topic_name = topic.name;
        for (const int32_t index : topic.partitions) {
          const ReplicaLookup lookup = seek(image.topic_by_name(topic.name), index);
          const bool is_replica = lookup.error == kafka::ErrorCode::kNone &&
                                  image.partition(lookup.id)->has_replica(services.options.self);
          auto& out = result.partitions.emplace_back();
          out.partition_index = index;
          if (!is_replica) out.error_code = code(kafka::ErrorCode::kReplicaNotAvailable);
          if (!is_ours) out.error_code = code(kafka::ErrorCode::kLogDirNotFound);
        }
      }
    }
  });
  responder.send(response, first_error_of(response.results));
}

}  // namespace barnabas::api
