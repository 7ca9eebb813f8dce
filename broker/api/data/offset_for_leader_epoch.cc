// OffsetForLeaderEpoch (23): the end offset of an epoch in the leader's log. Consumers and
// followers use it to find where they have diverged from the leader.

#include "kafka/messages/offset_for_leader_epoch.h"

#include <utility>
#include <vector>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_offset_for_leader_epoch(Services& services, Request request, Responder responder) {
  kafka::OffsetForLeaderEpochRequest message;
  if (!decode(request, message, responder)) return;
  std::vector<std::vector<ReplicaLookup>> lookups(message.topics.size());
  services.session.with_image([&](const metadata::Image& image) {
    for (size_t t = 0; t < message.topics.size(); ++t) {
      const metadata::TopicImage* topic = image.topic_by_name(message.topics[t].topic);
      for (const auto& asked : message.topics[t].partitions) {
        lookups[t].push_back(seek(topic, asked.partition));
      }
    }
  });
  kafka::OffsetForLeaderEpochResponse response;
  for (size_t t = 0; t < message.topics.size(); ++t) {
    auto& topic = response.topics.emplace_back();
    topic.topic = message.topics[t].topic;
    for (size_t p = 0; p < message.topics[t].partitions.size(); ++p) {
      const auto& asked = message.topics[t].partitions[p];
      ReplicaLookup& at = lookups[t][p];
      find_replica(services, at);
      partition::EpochEndResult answer;
      answer.error = at.error;
      if (answer.error == kafka::ErrorCode::kNone) {
        answer = at.replica->epoch_end(LeaderEpoch{asked.leader_epoch},
                                       LeaderEpoch{asked.current_leader_epoch});
      }
      auto& out = topic.partitions.emplace_back();
      out.partition = asked.partition;
      out.error_code = code(answer.error);
      if (answer.error != kafka::ErrorCode::kNone) continue;
      out.leader_epoch = answer.end.epoch.value();
      out.end_offset = answer.end.end.value();
    }
  }
  responder.send(response, first_error_of(response.topics));
}

}  // namespace barnabas::api
