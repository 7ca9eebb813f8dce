// DescribeShareGroupOffsets (90): the start offset and lag of share groups in their partitions.

#include "kafka/messages/describe_share_group_offsets.h"

#include <deque>
#include <memory>
#include <utility>

#include "broker/api/repeats.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

// Sends the response when every group is done.
class OffsetsCall : public AsyncCall<OffsetsCall> {
 public:
  using AsyncCall::AsyncCall;

  void run() {
    if (!decode(request_, message_, responder_)) return;
    drop_repeats(message_.groups, [](const auto& group) { return group.group_id; });
    response_.groups.resize(message_.groups.size());
    const bool enabled = share_groups_enabled(services_);
    for (size_t i = 0; i < message_.groups.size(); ++i) {
      const std::string_view id = response_.groups[i].group_id = message_.groups[i].group_id;
      if (!enabled) {
        refuse(i, ErrorCode::kUnsupportedVersion);
        response_.groups[i].error_message = kShareGroupsDisabled;
      } else if (id.empty()) {
        refuse(i, ErrorCode::kInvalidGroupId);
      } else {
        ++pending_;
        services_.groups.call(
            group::DescribeShareGroupCommand{.group = std::string(id), .with_members = false},
            *request_.connection->loop,
            [self = shared_from_this(), i](const auto& answer) { self->summarize(i, answer); });
      }
    }
    finish_one();
  }

 private:
  using Response = kafka::DescribeShareGroupOffsetsResponse;
  using Row = Response::DescribeShareGroupOffsetsResponsePartition;

  void refuse(size_t group, ErrorCode error) {
    response_.groups[group].error_code = code(error);
    if (first_error_ == 0) first_error_ = code(error);
  }

  // As in Kafka, a group, topic or partition that does not exist has the start offset -1.
  void add_rows(size_t group, const group::DescribeShareGroupAnswer& described) {
    auto& topics = response_.groups[group].topics;
    const auto add_row = [&](int32_t index) {
      Row& row = topics.back().partitions.emplace_back();
      row.partition_index = index;
      row.start_offset = -1;
      row.leader_epoch = -1;
    };
    auto& named = message_.groups[group].topics;
    if (!named.has_value()) {
      for (const group::TopicInfo& topic : described.topics) {
        topics.emplace_back().topic_name = texts_.emplace_back(topic.name);
        topics.back().topic_id = topic.id;
        for (int32_t index = 0; index < topic.partitions; ++index) add_row(index);
      }
      return;
    }
    for (auto& topic : *named) {
      topics.emplace_back().topic_name = topic.topic_name;
      if (const auto info = services_.groups.catalog().topic_by_name(topic.topic_name)) {
        topics.back().topic_id = info->id;
      }
      drop_repeats(topic.partitions);
      for (const int32_t index : topic.partitions) add_row(index);
    }
  }

  void summarize(size_t group, const group::DescribeShareGroupAnswer& described) {
    if (described.error != ErrorCode::kNone && described.error != ErrorCode::kGroupIdNotFound) {
      refuse(group, described.error);
      return finish_one();
    }
    add_rows(group, described);
    std::map<Uuid, int32_t> tracked;
    for (const group::TopicInfo& topic : described.topics) tracked[topic.id] = topic.partitions;
    std::vector<metadata::TopicPartition> partitions;
    std::vector<Row*> rows;
    for (auto& topic : response_.groups[group].topics) {
      for (Row& row : topic.partitions) {
        if (row.partition_index < 0 || row.partition_index >= tracked[topic.topic_id]) continue;
        partitions.push_back({topic.topic_id, PartitionIndex{row.partition_index}});
        rows.push_back(&row);
      }
    }
    if (rows.empty()) return finish_one();
    services_.share_states->summarize(
        std::string(message_.groups[group].group_id), std::move(partitions),
        *request_.connection->loop,
        [self = shared_from_this(), rows](const std::vector<share::Summary>& summaries) {
          for (size_t i = 0; i < rows.size(); ++i) self->fill(summaries[i], *rows[i]);
          self->finish_one();
        });
  }

  void fill(const share::Summary& summary, Row& row) {
    row.error_code = code(summary.error);
    if (first_error_ == 0) first_error_ = row.error_code;
    row.start_offset = summary.start_offset.value();
    row.leader_epoch = summary.leader_epoch.value();
    row.lag = summary.lag;
    kafka::add_share_status(row.unknown_tags, summary.status, texts_);
  }

  void finish_one() {
    if (--pending_ == 0) responder_.send(response_, first_error_);
  }

  kafka::DescribeShareGroupOffsetsRequest message_;
  Response response_;
  std::deque<std::string> texts_;
  size_t pending_ = 1;
  int16_t first_error_ = 0;
};

}  // namespace

void handle_describe_share_group_offsets(Services& services, Request request, Responder responder) {
  std::make_shared<OffsetsCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
