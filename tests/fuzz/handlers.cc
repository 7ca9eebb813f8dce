// The handlers of a broker with topics, groups, transactions and share groups, behind its network
// layer. The input is a sequence of requests, so that one meets the state that others have left.
// Each is: the API's index, the version, the connection, a pause, two bytes of length, the body.

#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "broker/api/share/testing/share_port.h"
#include "broker/api/table.h"
#include "broker/transaction/service/service.h"
#include "common/limits/worker_pool.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/registry.h"
#include "kafka/messages/streams_group_heartbeat.h"
#include "tests/fuzz/filler.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

using testing_support::RawClient;

class FuzzedBroker : public testing_support::SharePort {
 public:
  FuzzedBroker() {
    services.memory = std::make_shared<MemoryBudget>(size_t{1} << 20, size_t{1} << 16);
    services.workers = &workers_;
    add_topic("__consumer_offsets");
    add_topic("__transaction_state");
    metadata::Delta everything;
    everything.whole = true;
    transactions_.coordinator().image_changed(session.image, everything, /*registered=*/true);
    produce(3);
    simulation.run_for(std::chrono::milliseconds(20));  // the coordinators load
  }

  // Stands in for the controller.
  void pass_time(Duration time) {
    broker.post([this] {
      for (auto& done : std::exchange(session.blocks, {})) {
        done(broker::ProducerIdBlock{ProducerId{1000 * blocks_++}, 1000});
      }
      for (auto& [request, done] : std::exchange(session.admin_requests, {})) {
        done(absl::UnavailableError("no controller"));
      }
    });
    simulation.run_for(time);
  }

 private:
  WorkerPool workers_{std::vector<Executor*>{&broker}};
  transaction::Service transactions_{{},          services,  broker_transport,
                                     "PLAINTEXT", {&broker}, *random};
  int64_t blocks_ = 0;
};

// Names what the broker has.
class KnownFiller final : public Filler {
 public:
  explicit KnownFiller(Uuid topic) : topic_(topic) {}

  using Filler::field;
  void field(const char* name, int16_t& value) override { set(name, value); }
  void field(const char* name, int32_t& value) override { set(name, value); }
  void field(const char*, Uuid& value) override { value = topic_; }
  void field(const char* name, std::string_view& value) override { value = text_of(name); }
  void field(const char* name, std::optional<std::string_view>& value) override {
    value = text_of(name);
  }
  void field(const char*, std::optional<Buffer>& value) override {
    value = Buffer::own(sample_batch(0));
  }

 private:
  static std::string_view text_of(std::string_view name) {
    if (name == "memberId") return "";
    return name == "groupId" ? "workers" : "jobs";
  }
  template <class Number>
  static void set(std::string_view name, Number& value) {
    if (name == "acks") value = 1;
    if (name.ends_with("imeoutMs") || name.ends_with("axBytes") || name == "maxRecords")
      value = 6000;
  }

  const Uuid topic_;
};

std::string framed_seed(size_t index, int16_t version, const std::string& body) {
  return std::string{static_cast<char>(index),
                     static_cast<char>(version),
                     0,
                     20,
                     static_cast<char>(body.size() >> 8),
                     static_cast<char>(body.size())} +
         body;
}

std::string seed_request(size_t index, int16_t version, const Uuid& topic) {
  const auto types = kafka::all_message_types();
  const auto type = std::ranges::find_if(types, [&](const kafka::MessageType& one) {
    return one.kind == "request" && one.number == api::all_apis()[index].key;
  });
  const auto message = type->create();
  KnownFiller filler(topic);
  message->visit(filler, version);
  kafka::MessageWriter out;
  CHECK(message->write(out, version).ok());
  return framed_seed(index, version, flatten(out.finish()));
}

Seeds handler_seeds() {
  const Uuid topic = FuzzedBroker().jobs;
  const auto apis = api::all_apis();
  Seeds seeds(1);  // the first has every API
  for (size_t index = 0; index < apis.size(); ++index) {
    seeds[0] += seed_request(index, apis[index].max, topic);
    seeds.push_back(seed_request(index, apis[index].served_min, topic) +
                    seed_request(index, apis[index].max, topic));
    // A filled request has fields that the handler refuses, so it never reaches the coordinator.
    if (apis[index].key == kafka::StreamsGroupHeartbeatRequest::kApiKey) {
      seeds.push_back(framed_seed(index, 0, sample_streams_join()));
    }
  }
  return seeds;
}

bool run_handlers(std::string_view input) {
  FuzzedBroker port;
  std::array<std::unique_ptr<RawClient>, 2> clients;
  bool is_accepted = false;
  while (!input.empty()) {
    const api::Api& api = api::all_apis()[take_byte(input) % api::all_apis().size()];
    const auto version = std::clamp<int16_t>(take_byte(input), api.served_min, api.max);
    std::unique_ptr<RawClient>& client = clients[take_byte(input) % clients.size()];
    const int pause = take_byte(input);
    const size_t high = take_byte(input);
    const std::string_view body = input.substr(0, high << 8 | take_byte(input));
    input.remove_prefix(body.size());

    if (client == nullptr || client->is_closed) client = port.connect();
    kafka::RequestHeader header;
    header.request_api_key = api.key;
    header.request_api_version = version;
    kafka::MessageWriter out;
    CHECK(header.write(out, kafka::request_header_version(api.key, version)).ok());
    client->send(flatten(out.finish()) + std::string(body));
    port.pass_time(std::chrono::milliseconds(pause * pause / 4 + 5));
    is_accepted |= !client->is_closed;
  }

  const auto bystander = port.connect();
  bystander->send(testing_support::request_frame(kafka::ApiVersionsRequest(), 0, 1));
  CHECK(port.until([&] { return !bystander->frames.empty(); })) << "the broker no longer serves";
  clients = {};
  port.pass_time(std::chrono::seconds(1));
  CHECK_EQ(port.services.memory->usage(MemoryUse::kConnections).bytes, 0U);
  return is_accepted;
}

}  // namespace

const Fuzzer kHandlers{"handlers", handler_seeds, run_handlers};

}  // namespace barnabas::fuzz
