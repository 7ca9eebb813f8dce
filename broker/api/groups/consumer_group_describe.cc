// ConsumerGroupDescribe (69): groups of the consumer protocol (KIP-848). For any other group the
// result is GROUP_ID_NOT_FOUND, after which clients try DescribeGroups.

#include "kafka/messages/consumer_group_describe.h"

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/groups/group_details.h"
#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {
namespace {

class ConsumerGroupsResponse {
 public:
  using Response = kafka::ConsumerGroupDescribeResponse;

  explicit ConsumerGroupsResponse(const Services& services) : services_(services) {}

  // The response borrows from `id` and `answer`.
  Response::DescribedGroup& add(std::string_view id, const group::DescribeConsumersAnswer& answer,
                                bool with_details) {
    Response::DescribedGroup& out = response_.groups.emplace_back();
    out.group_id = id;
    out.error_code = code(answer.error);
    if (first_error_ == 0) first_error_ = out.error_code;
    if (!answer.message.empty()) out.error_message = answer.message;
    if (answer.error != kafka::ErrorCode::kNone) return out;
    out.group_state = group::name_of(answer.state);
    out.group_epoch = answer.group_epoch;
    out.assignment_epoch = answer.assignment_epoch;
    out.assignor_name = answer.assignor;
    for (const group::DescribedConsumer& member : answer.members) {
      fill(member, out.members.emplace_back());
    }
    if (with_details) {
      const std::string& details = details_.emplace_back(encode_group_details(
          answer.last_rebalance, answer.group_epoch, answer.offsets_expire_ms));
      out.unknown_tags.add({kafka::kLastRebalanceTag, details});
    }
    return out;
  }

  void send(Responder& responder) const { responder.send(response_, first_error_); }

 private:
  void fill(const group::DescribedConsumer& member, Response::Member& out) {
    out.member_id = member.member_id;
    out.instance_id = member.instance_id;
    out.rack_id = member.rack;
    out.member_epoch = member.member_epoch;
    out.client_id = member.client_id;
    out.client_host = member.client_host;
    out.subscribed_topic_names.assign(member.topics.begin(), member.topics.end());
    out.subscribed_topic_regex = member.regex;
    fill(member.assigned, out.assignment);
    fill(member.target, out.target_assignment);
    out.member_type = member.classic ? 0 : 1;
  }

  // Leaves out topics that have been deleted.
  void fill(const group::PartitionSet& partitions, Response::Assignment& out) {
    group::write_partition_set(partitions, out.topic_partitions);
    for (auto& topic : out.topic_partitions) topic.topic_name = name_of(topic.topic_id);
    std::erase_if(out.topic_partitions, [](const auto& topic) { return topic.topic_name.empty(); });
  }

  const std::string& name_of(const Uuid& id) {
    const auto [entry, is_new] = names_.try_emplace(id);
    std::string& name = entry->second;
    if (!is_new) return name;
    services_.session.with_image([&](const metadata::Image& image) {
      if (const metadata::TopicImage* topic = image.topic(id)) name = topic->name;
    });
    return name;
  }

  const Services& services_;
  Response response_;
  int16_t first_error_ = 0;
  std::map<Uuid, std::string> names_;
  std::deque<std::string> details_;
};

}  // namespace

void handle_consumer_group_describe(Services& services, Request request, Responder responder) {
  kafka::ConsumerGroupDescribeRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.group_ids, [](std::string_view group) { return group; });
  std::vector<group::Command> commands;
  commands.reserve(message.group_ids.size());
  for (const std::string_view group : message.group_ids) {
    commands.emplace_back(group::DescribeConsumersCommand{std::string(group)});
  }
  Executor& loop = *request.connection->loop;
  services.groups.ask_all(
      std::move(commands), loop,
      [&services, request = std::move(request), message = std::move(message),
       responder = std::move(responder)](const std::vector<group::Result>& results) mutable {
        ConsumerGroupsResponse response(services);
        for (size_t i = 0; i < results.size(); ++i) {
          auto& out = response.add(message.group_ids[i],
                                   std::get<group::DescribeConsumersAnswer>(results[i]),
                                   kafka::asks_for_last_rebalance(message.unknown_tags));
          if (message.include_authorized_operations && out.error_code == 0) {
            out.authorized_operations =
                access_of(services, *request.connection, "ConsumerGroupDescribe")
                    .operations(acl::Resource::kGroup, out.group_id);
          }
        }
        response.send(responder);
      });
}

}  // namespace barnabas::api
