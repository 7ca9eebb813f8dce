// DurableReport (15000): a follower reports how far it has fsynced (S16). For brokers only: it is
// rejected unless the sender is registered with the claimed epoch. Responds at once. It
// also carries a broker's LeaderCheck (kafka/extensions/leader_check.h).

#include "kafka/messages/durable_report.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/brokers_only.h"
#include "broker/api/replicas.h"
#include "broker/api/table.h"
#include "kafka/extensions/leader_check.h"
#include "metadata/rules/leader_check.h"

namespace barnabas::api {
namespace {

// An earlier incarnation gets a response too: it needs one most.
void respond_to_leader_check(Services& services, const Request& request, int32_t sender,
                             std::string_view bytes, Responder& responder) {
  kafka::DurableReportResponse response;
  proto::LeaderCheck check;
  std::string answer;
  if (!may_act_as_broker(services, *request.connection, sender, "DurableReport")) {
    response.error_code = code(kafka::ErrorCode::kClusterAuthorizationFailed);
  } else if (!check.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
             check.broker() != sender) {
    response.error_code = code(kafka::ErrorCode::kInvalidRequest);
  } else {
    services.session.with_image([&](const metadata::Image& image) {
      answer = metadata::answer_leader_check(image, check).SerializeAsString();
    });
    response.unknown_tags.add({kafka::kLeaderCheckTag, answer});
  }
  responder.send(response, response.error_code, answer.size() + 64);
}

}  // namespace

void handle_durable_report(Services& services, Request request, Responder responder) {
  kafka::DurableReportRequest message;
  if (!decode(request, message, responder)) return;
  if (const auto check = kafka::leader_check_bytes(message.unknown_tags)) {
    return respond_to_leader_check(services, request, message.broker_id, *check, responder);
  }
  kafka::DurableReportResponse response;
  partition::ReplicaIdentity sender;
  kafka::ErrorCode refusal = kafka::ErrorCode::kNone;
  services.session.with_image([&](const metadata::Image& image) {
    const BrokerId id{message.broker_id};
    const auto known = identify(image, id, BrokerEpoch{message.broker_epoch});
    if (known.has_value()) {
      sender = *known;
    } else {
      refusal = image.broker(id) == nullptr ? kafka::ErrorCode::kClusterAuthorizationFailed
                                            : kafka::ErrorCode::kStaleBrokerEpoch;
    }
  });
  if (!may_act_as_broker(services, *request.connection, message.broker_id, "DurableReport")) {
    refusal = kafka::ErrorCode::kClusterAuthorizationFailed;
  }
  if (refusal != kafka::ErrorCode::kNone) {
    response.error_code = code(refusal);
    return responder.send(response, response.error_code);
  }
  for (const auto& topic : message.topics) {
    auto& out = response.topics.emplace_back();
    out.topic_id = topic.topic_id;
    for (const auto& line : topic.partitions) {
      const auto replica =
          services.partitions.find({topic.topic_id, PartitionIndex{line.partition}});
      partition::DurableReportAnswer answer;
      if (replica == nullptr) {
        answer.error = kafka::ErrorCode::kNotLeaderOrFollower;
      } else {
        partition::DurableReport report;
        report.leader_epoch = LeaderEpoch{line.leader_epoch};
        report.durable_end = Offset{line.durable_end};
        report.epoch_before_end = LeaderEpoch{line.epoch_before_end};
        report.local_start = Offset{line.log_start};
        report.compacted_to = Offset{line.compacted_to};
        answer = replica->report(sender, report);
      }
      auto& told = out.partitions.emplace_back();
      told.partition = line.partition;
      told.error_code = code(answer.error);
      told.high_watermark = answer.high_watermark.value();
      told.leader_epoch = answer.leader_epoch.value();
      told.all_compacted_to = answer.all_compacted_to.value();
    }
  }
  responder.send(response);
}

}  // namespace barnabas::api
