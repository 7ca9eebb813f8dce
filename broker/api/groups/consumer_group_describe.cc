// ConsumerGroupDescribe (69): groups of the consumer protocol (KIP-848). For any other group the
// result is GROUP_ID_NOT_FOUND, after which clients try DescribeGroups.

#include "kafka/messages/consumer_group_describe.h"

#include <deque>
#include <map>
#include <string>
#include <utility>

#include "broker/api/group_calls.h"
#include "broker/api/groups/group_details.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

struct ConsumerGroupWriter {
  using Response = kafka::ConsumerGroupDescribeResponse;

  void operator()(const group::DescribeConsumersAnswer& answer, std::deque<std::string>& texts,
                  Response::DescribedGroup& out) {
    out.error_code = code(answer.error);
    if (!answer.message.empty()) out.error_message = answer.message;
    if (answer.error != kafka::ErrorCode::kNone) return;
    out.group_state = group::name_of(answer.state);
    out.group_epoch = answer.group_epoch;
    out.assignment_epoch = answer.assignment_epoch;
    out.assignor_name = answer.assignor;
    for (const group::DescribedConsumer& member : answer.members) {
      Response::Member& to = out.members.emplace_back();
      write_modern_member(member, to);
      to.instance_id = member.instance_id;
      to.subscribed_topic_regex = member.regex;
      write_assignment(member.assigned, to.assignment);
      write_assignment(member.target, to.target_assignment);
      to.member_type = member.classic ? 0 : 1;
    }
    if (with_details) add_group_details(answer, answer.group_epoch, texts, out.unknown_tags);
  }

  // Leaves out topics that have been deleted.
  void write_assignment(const group::PartitionSet& partitions, Response::Assignment& out) {
    group::write_partition_set(partitions, out.topic_partitions);
    for (auto& topic : out.topic_partitions) {
      const auto [entry, is_new] = names.try_emplace(topic.topic_id);
      if (is_new) entry->second = catalog.topic(topic.topic_id).value_or(group::TopicInfo()).name;
      topic.topic_name = entry->second;
    }
    std::erase_if(out.topic_partitions, [](const auto& topic) { return topic.topic_name.empty(); });
  }

  const group::Catalog& catalog;
  bool with_details = false;
  std::map<Uuid, std::string> names = {};  // the response borrows them
};

}  // namespace

void handle_consumer_group_describe(Services& services, Request request, Responder responder) {
  kafka::ConsumerGroupDescribeRequest message;
  if (!decode(request, message, responder)) return;
  describe_each_group<group::DescribeConsumersCommand>(
      services, request, std::move(responder), "ConsumerGroupDescribe", message, message.group_ids,
      ConsumerGroupWriter{services.groups.catalog(),
                          kafka::asks_for_last_rebalance(message.unknown_tags)});
}

}  // namespace barnabas::api
