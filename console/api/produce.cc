// Produces one record with acks=all. It is sent once: a retry could write it twice.

#include "kafka/messages/produce.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include "client/text/json.h"
#include "console/api/produced_field.h"
#include "console/api/routes.h"
#include "kafka/records/builder.h"

namespace barnabas::console {
namespace {

constexpr int16_t kProduceByName = 12;  // the newest version that names topics by name
constexpr int16_t kAcksAll = -1;

std::string decode_base64(Params& params, const std::string& name, const std::string& text) {
  std::string bytes;
  if (!absl::Base64Unescape(text, &bytes)) params.reject(name + " must be base64");
  return bytes;
}

ProducedField read_field(Params& params, client::RecordPart part) {
  const std::string name = client::part_name(part);
  ProducedField field{.part = part};
  if (params.has(name)) field.bytes = decode_base64(params, name, params.text(name, SIZE_MAX));
  field.schema = {
      params.text(name + "_subject"),
      static_cast<int32_t>(params.number(name + "_version", client::kLatestVersion, 1, INT32_MAX))};
  field.message = params.text(name + "_message");
  field.is_unchecked = params.flag(name + "_unchecked");
  if (params.has(name + "_subject") && field.schema.subject.empty()) {
    params.reject("the subject of the " + name + " is empty");
  }
  return field;
}

ProducedHeaders read_headers(Params& params) {
  const std::vector<std::string> names = params.list("header_names");
  const std::vector<std::string> values = params.list("header_values");
  if (names.size() != values.size()) params.reject("each header needs a name and a value");
  ProducedHeaders headers;
  for (size_t i = 0; i < std::min(names.size(), values.size()); ++i) {
    headers.emplace_back(names[i], decode_base64(params, "header_values", values[i]));
  }
  return headers;
}

std::string build_batch(const ProducedField& key, const ProducedField& value,
                        const ProducedHeaders& headers, int64_t now_ms) {
  std::vector<kafka::RecordHeaderView> views;
  views.reserve(headers.size());
  for (const auto& [name, bytes] : headers) views.push_back({name, bytes});
  kafka::BatchBuilder builder;
  builder.append(now_ms, key.bytes, value.bytes, views);
  return builder.finish();
}

// As the Java client chooses it for a key.
int32_t default_partition(const std::optional<std::string>& key,
                          const std::vector<int32_t>& leaders, int64_t now_ms) {
  const auto count = static_cast<int32_t>(leaders.size());
  if (key.has_value()) {
    return rd_kafka_msg_partitioner_murmur2(nullptr, key->data(), key->size(), count, nullptr,
                                            nullptr);
  }
  for (int32_t step = 0; step < count; ++step) {
    const auto partition = static_cast<size_t>((now_ms + step) % count);
    if (leaders[partition] >= 0) return static_cast<int32_t>(partition);
  }
  return 0;
}

}  // namespace

client::Result<std::string> produce_message(Call& call) {
  const std::string topic = call.params.required_text("topic");
  auto partition = static_cast<int32_t>(call.params.number("partition", -1, 0, INT32_MAX));
  ProducedField key = read_field(call.params, client::RecordPart::kKey);
  ProducedField value = read_field(call.params, client::RecordPart::kValue);
  const ProducedHeaders headers = read_headers(call.params);
  TRY(call.params.result());
  const std::string tried = "produce to topic " + topic;
  TRY(call.begin_change(tried));

  TRY(call.brokers.partitions({topic}));
  std::vector<std::string> notes;
  for (ProducedField* field : {&key, &value}) {
    TRY(apply_schema(call.registry, topic, headers, *field, notes));
  }
  client::BrokerPool& pool = call.brokers.pool();
  pool.restart_timeout();  // the registry may have used it up
  const std::vector<int32_t>& leaders = pool.topics().at(topic).leaders;
  if (partition < 0 && !leaders.empty())
    partition = default_partition(key.bytes, leaders, call.now_ms);
  const std::optional<int32_t> leader = pool.leader_of({topic, partition});
  if (!leader.has_value() || *leader < 0) {
    return client::Problem{
        leader ? client::ExitCode::kUnreachable : client::ExitCode::kNotFound, tried,
        absl::StrCat("partition ", partition, leader ? " has no leader" : " does not exist"), "",
        ""};
  }
  TRY_ASSIGN(const auto link, pool.node(*leader, tried));

  kafka::ProduceRequest request;
  request.acks = kAcksAll;
  request.timeout_ms = static_cast<int32_t>(call.timeout.count());
  auto& topic_data = request.topic_data.emplace_back();
  topic_data.name = topic;
  auto& partition_data = topic_data.partition_data.emplace_back();
  partition_data.index = partition;
  partition_data.records = Buffer::own(build_batch(key, value, headers, call.now_ms));
  const auto response =
      link->call<kafka::ProduceResponse>(request, pool.deadline(), kProduceByName);
  if (!response.ok()) {
    client::Problem problem = pool.broken(response.status(), tried);
    problem.next = "the record may have been written; look for it before you send it again";
    return problem;
  }
  for (const auto& each : response->body.responses) {
    for (const auto& result : each.partition_responses) {
      if (error_of(result) != ErrorCode::kNone) {
        return client::problem_of(error_of(result), result.error_message.value_or(""), tried,
                                  topic);
      }
      return client::json_text(
          {{"partition", partition}, {"offset", result.base_offset}, {"notes", notes}});
    }
  }
  return pool.broken(absl::DataLossError("the response names no partition"), tried);
}

}  // namespace barnabas::console
