// Each API in each version that is announced: it is served, and answered in the form of that
// version. What the answers say is for the tests of each API.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/table.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/registry.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using std::chrono::seconds;

const kafka::MessageType& type_of(int16_t key, std::string_view kind) {
  for (const kafka::MessageType& type : kafka::all_message_types()) {
    if (type.entry_kind == "api" && type.number == key && type.kind == kind) return type;
  }
  ADD_FAILURE() << "no " << kind << " of API " << key;
  return kafka::all_message_types().front();
}

// A request in which nothing is said that need not be said.
std::string plain_request(int16_t key, int16_t version) {
  if (key == kafka::ProduceRequest::kApiKey) {
    kafka::ProduceRequest request;
    request.acks = 1;  // with 0 there is no answer
    return request_frame(request, version, version);
  }
  kafka::MessageWriter out;
  kafka::RequestHeader header;
  header.request_api_key = key;
  header.request_api_version = version;
  header.correlation_id = version;
  header.client_id = "test";
  EXPECT_TRUE(header.write(out, kafka::request_header_version(key, version)).ok());
  EXPECT_TRUE(type_of(key, "request").create()->write(out, version).ok());
  return flatten(out.finish());
}

// Answers what a handler asked the controllers for: it cannot be had.
void refuse_what_is_forwarded(HandSession& session) {
  for (auto& [request, done] : std::exchange(session.admin_requests, {})) {
    done(absl::DeadlineExceededError("there is no controller"));
  }
  for (auto& done : std::exchange(session.blocks, {})) {
    done(absl::DeadlineExceededError("there is no controller"));
  }
}

TEST(Versions, OfEachApiThatIsServedAreAnsweredInTheirOwnForm) {
  for (const Api& api : all_apis()) {
    KafkaPort port;
    port.add_topic("board");
    auto client = port.connect();
    for (int16_t version = api.served_min; version <= api.max; ++version) {
      client->send(plain_request(api.key, version));
      EXPECT_TRUE(port.until(
          [&] {
            refuse_what_is_forwarded(port.session);
            return client->is_closed || !client->frames.empty();
          },
          seconds(60)))
          << api.name << " " << version;
      ASSERT_FALSE(client->is_closed) << api.name << " " << version;
      ASSERT_EQ(client->frames.size(), 1u) << api.name << " " << version;
      const Buffer frame = std::exchange(client->frames, {}).front();
      ByteReader in(frame.view());
      kafka::ResponseHeader header;
      EXPECT_TRUE(header.read(in, kafka::response_header_version(api.key, version)).ok());
      EXPECT_EQ(header.correlation_id, version);
      EXPECT_TRUE(type_of(api.key, "response").create()->read(in, version).ok())
          << api.name << " " << version;
      EXPECT_TRUE(in.at_end()) << api.name << " " << version;
    }
  }
}

TEST(Versions, BeyondThoseThatAreServedCloseTheConnection) {
  for (const Api& api : all_apis()) {
    if (api.key == kApiVersionsKey) continue;  // answered, so that the client can ask again
    for (const int version : {api.served_min - 1, api.max + 1}) {
      KafkaPort port;
      auto client = port.connect();
      ByteWriter out;
      out.write_int16(api.key);
      out.write_int16(static_cast<int16_t>(version));
      out.write_int32(1);
      out.write_int16(-1);  // no client id
      client->send(out.take());
      EXPECT_TRUE(port.until([&] { return client->is_closed; })) << api.name << " " << version;
      EXPECT_TRUE(client->frames.empty()) << api.name << " " << version;
    }
  }
}

// What is written here is what clients count on: an API or a version more is a decision, and one
// less breaks somebody. All of these versions are stable in Apache Kafka.
TEST(Versions, AreTheseAndNoOthers) {
  struct Range {
    int16_t key, min, max;
    bool operator==(const Range&) const = default;
  };
  const std::vector<Range> expected = {
      {0, 0, 13}, {1, 4, 18}, {2, 1, 11}, {3, 0, 13}, {8, 1, 10}, {9, 1, 10}, {10, 0, 6},
      {11, 0, 9}, {12, 0, 4}, {13, 0, 5}, {14, 0, 5}, {15, 0, 6}, {16, 0, 5}, {17, 0, 1},
      {18, 0, 5}, {19, 2, 7}, {20, 1, 6}, {21, 0, 2}, {22, 0, 5}, {23, 2, 4}, {24, 0, 5},
      {25, 0, 4}, {26, 0, 5}, {27, 1, 2}, {28, 0, 6}, {29, 1, 3}, {30, 1, 3}, {31, 1, 3},
      {32, 1, 4}, {33, 0, 2}, {34, 1, 2}, {35, 1, 5}, {36, 0, 2}, {37, 0, 3}, {38, 1, 3},
      {39, 1, 2}, {40, 1, 2}, {41, 1, 3}, {42, 0, 3}, {43, 0, 2}, {44, 0, 1}, {45, 0, 1},
      {46, 0, 0}, {47, 0, 0}, {48, 0, 1}, {49, 0, 1}, {50, 0, 0}, {51, 0, 0}, {55, 0, 2},
      {57, 0, 2}, {60, 0, 2}, {61, 0, 0}, {64, 0, 0}, {65, 0, 0}, {66, 0, 2}, {68, 0, 1},
      {69, 0, 1}, {74, 0, 1}, {75, 0, 0}, {76, 1, 1}, {77, 1, 1}, {78, 1, 2}, {79, 1, 2},
      {80, 0, 1}, {81, 0, 0}, {83, 0, 0}, {84, 0, 0}, {85, 0, 1}, {86, 0, 0}, {87, 0, 1},
      {88, 0, 1}, {89, 0, 1}, {90, 0, 1}, {91, 0, 0}, {92, 0, 0}, {93, 0, 0}, {94, 0, 0}};
  std::vector<Range> found;
  for (const Api& api : all_apis()) {
    if (!api.advertised) continue;
    found.push_back({api.key, api.advertised_min, api.max});
    const kafka::ApiInfo* known = kafka::find_api(api.key);
    ASSERT_NE(known, nullptr) << api.name;
    EXPECT_TRUE(known->on_broker) << api.name;
    EXPECT_LE(api.max, known->max_stable_version) << api.name;
    EXPECT_GE(api.served_min, known->min_version) << api.name;
  }
  ASSERT_EQ(found.size(), expected.size());
  for (size_t i = 0; i < found.size(); ++i) {
    EXPECT_TRUE(found[i] == expected[i]) << "API " << found[i].key;
  }
}

}  // namespace
}  // namespace barnabas::api
