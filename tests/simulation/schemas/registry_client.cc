#include "tests/simulation/schemas/registry_client.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <utility>

#include "broker/registry/service/service.h"
#include "kafka/records/builder.h"

namespace barnabas::simulation {
namespace {

constexpr Duration kRestLimit = registry::Service::kRequestLimit + std::chrono::seconds(1);
constexpr Duration kProduceLimit = std::chrono::seconds(2);

std::string quoted(const std::string& text) { return absl::StrReplaceAll(text, {{"\"", "\\\""}}); }

}  // namespace

int32_t RegistryClient::Response::id() const {
  return std::stoi(body.substr(body.find("\"id\":") + 5));
}

RegistryClient::RegistryClient(Cluster& cluster, const std::string& node)
    : cluster_(cluster),
      node_(node),
      client_(cluster.network(), cluster.simulation().start_node(node), cluster.fork(node),
              cluster.bootstrap()) {}

RegistryClient::~RegistryClient() { cluster_.simulation().kill(node_); }

std::string RegistryClient::schema(const std::string& name) {
  return absl::StrCat(R"({"type":"record","name":"R","doc":")", name, R"(","fields":[]})");
}

bool RegistryClient::has_schema(const Response& response, const std::string& name) {
  return response.status == 200 && absl::StrContains(response.body, quoted(schema(name)));
}

void RegistryClient::ask(const std::string& broker, const std::string& method,
                         const std::string& target, const std::string& body, Done done) {
  const auto finish = [open = std::make_shared<Done>(std::move(done))](const Response& response) {
    if (const Done first = std::exchange(*open, nullptr)) first(response);
  };
  SimExecutor& loop = client_.loop();
  if (!cluster_.running(broker)) return loop.post([finish] { finish({}); });
  const TimerId timer = loop.after(kRestLimit, [finish] { finish({}); });
  http::Request request = http::parse_target(target);
  request.method = method;
  request.body = body;
  cluster_.simulation().node(broker)->post([&cluster = cluster_, &loop, broker, request, finish,
                                            timer, alive = std::weak_ptr(alive_)] {
    cluster.broker(broker)->registry().handle(request, [=, &loop](const http::Response& response) {
      if (alive.expired()) return;
      loop.post([=, &loop] {
        loop.cancel(timer);
        finish({response.status, response.body});
      });
    });
  });
}

void RegistryClient::add(const std::string& broker, const std::string& subject,
                         const std::string& name, Done done) {
  ask(broker, "POST", "/subjects/" + subject + "/versions",
      absl::StrCat(R"({"schema":")", quoted(schema(name)), "\"}"), std::move(done));
}

void RegistryClient::get(const std::string& broker, int32_t id, Done done) {
  ask(broker, "GET", absl::StrCat("/schemas/ids/", id), "", std::move(done));
}

void RegistryClient::produce(const std::string& topic, int32_t id,
                             std::function<void(std::optional<kafka::ErrorCode>)> done) {
  client_.follow(topic);
  const auto leader = client_.leader(topic, 0);
  if (!leader.has_value()) {
    client_.refresh();
    return client_.loop().post([done] { done(std::nullopt); });
  }
  std::string value(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) value += static_cast<char>(id >> shift);
  kafka::BatchBuilder builder;
  builder.append(client_.loop().clock().wall().time_since_epoch().count(), std::nullopt, value);
  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.emplace_back().name = topic;
  request.topic_data[0].partition_data.emplace_back().records = Buffer::own(builder.finish());
  client_.ask<kafka::ProduceResponse>(
      leader->leader, request, kProduceLimit, [this, done](const auto& response) {
        std::optional<kafka::ErrorCode> error;
        if (response.ok()) {
          error = static_cast<kafka::ErrorCode>(
              (*response)->responses.at(0).partition_responses.at(0).error_code);
        }
        if (error != kafka::ErrorCode::kNone) client_.refresh();
        done(error);
      });
}

}  // namespace barnabas::simulation
