// The expected texts are those of Kafka's own tests of its formatters.

#include "cli/kafka_tools/console/record_formatter.h"

#include <gtest/gtest.h>

#include "common/buffer.h"
#include "kafka/messages/records_group.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::cli::kafka_tools {
namespace {

template <class Message>
std::string encoded(const Message& message, int16_t leading, int16_t version) {
  kafka::MessageWriter out;
  out.write_int16(leading);
  EXPECT_TRUE(message.write(out, version).ok());
  return flatten(out.finish());
}

std::string offset_key(int16_t kind) {
  kafka::OffsetCommitKey key;
  key.group = "group-id";
  key.topic = "foo";
  key.partition = 1;
  return encoded(key, kind, 0);
}

std::string group_key() {
  kafka::GroupMetadataKey key;
  key.group = "group-id";
  return encoded(key, 2, 0);
}

std::string print(std::string_view formatter, std::optional<std::string_view> key,
                  std::optional<std::string_view> value) {
  const auto found = find_record_formatter(formatter);
  if (!found || *found == nullptr) return "no formatter";
  const auto text = (*found)(key, value);
  return text ? *text : "damaged";
}

constexpr char kOffsets[] = "org.apache.kafka.tools.consumer.OffsetsMessageFormatter";
constexpr char kGroups[] = "org.apache.kafka.tools.consumer.GroupMetadataMessageFormatter";

TEST(RecordFormatter, PrintsOffsets) {
  kafka::OffsetCommitValue value;
  value.offset = 100;
  value.leader_epoch = 10;
  value.metadata = "metadata";
  value.commit_timestamp = 1234;
  value.expire_timestamp = 5678;
  const std::string key =
      R"("data":{"group":"group-id","topic":"foo","partition":1}},"value":{"version":)";
  EXPECT_EQ(print(kOffsets, offset_key(0), encoded(value, 0, 0)),
            R"({"key":{"type":0,)" + key +
                R"(0,"data":{"offset":100,"metadata":"metadata","commitTimestamp":1234}}})");
  EXPECT_EQ(print(kOffsets, offset_key(1), encoded(value, 1, 1)),
            R"({"key":{"type":1,)" + key + R"(1,"data":{"offset":100,"metadata":"metadata",)" +
                R"("commitTimestamp":1234,"expireTimestamp":5678}}})");
  EXPECT_EQ(print(kOffsets, offset_key(1), encoded(value, 3, 3)),
            R"({"key":{"type":1,)" + key + R"(3,"data":{"offset":100,"leaderEpoch":10,)" +
                R"("metadata":"metadata","commitTimestamp":1234}}})");
}

TEST(RecordFormatter, PrintsGroups) {
  kafka::GroupMetadataValue value;
  value.protocol_type = "consumer";
  value.generation = 1;
  value.protocol = "range";
  value.leader = std::nullopt;
  value.current_state_timestamp = 1234;
  auto& member = value.members.emplace_back();
  member.member_id = "member-1";
  member.client_id = "client-1";
  member.client_host = "host-1";
  member.rebalance_timeout = 1000;
  member.session_timeout = 1500;
  member.subscription = std::string_view("\0\1", 2);
  member.assignment = "\1\2";
  EXPECT_EQ(
      print(kGroups, group_key(), encoded(value, 3, 3)),
      R"({"key":{"type":2,"data":{"group":"group-id"}},"value":{"version":3,"data":{)"
      R"("protocolType":"consumer","generation":1,"protocol":"range","leader":null,)"
      R"("currentStateTimestamp":1234,"members":[{"memberId":"member-1","groupInstanceId":null,)"
      R"("clientId":"client-1","clientHost":"host-1","rebalanceTimeout":1000,)"
      R"("sessionTimeout":1500,"subscription":"AAE=","assignment":"AQI="}]}}})");
}

TEST(RecordFormatter, PrintsWhatIsDeletedAndNothingOfAnotherKind) {
  EXPECT_EQ(print(kGroups, group_key(), std::nullopt),
            R"({"key":{"type":2,"data":{"group":"group-id"}},"value":null})");
  EXPECT_EQ(print(kGroups, offset_key(1), std::nullopt), "");
  EXPECT_EQ(print(kOffsets, group_key(), std::nullopt), "");
  EXPECT_EQ(print(kOffsets, std::nullopt, "value"), "");
  EXPECT_EQ(print(kOffsets, offset_key(1), "nonsense"), "damaged");
  EXPECT_FALSE(find_record_formatter("com.example.Formatter").has_value());
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
