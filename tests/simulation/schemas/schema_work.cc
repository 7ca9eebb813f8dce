#include "tests/simulation/schemas/schema_work.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <vector>

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;
using Response = RegistryClient::Response;

constexpr char kIdsAreUnique[] = "S50 an id is never given to two schemas";
constexpr char kIdsResolve[] = "S51 an acknowledged id resolves on every broker";
constexpr int32_t kNeverGivenId = 1 << 30;
constexpr Duration kFinishingPause = std::chrono::milliseconds(200);

}  // namespace

void SchemaWork::start() {
  if (!cluster_.options().broker.registry.listener.has_value()) return;
  for (const std::string& broker : cluster_.broker_names()) {
    if (cluster_.serves_schemas(broker)) unverified_.insert(broker);
  }
  client_ = std::make_unique<RegistryClient>(cluster_, "schema clients");
  admin_ = std::make_unique<TopicAdmin>(client_->kafka(), findings_);
  const bool is_strict = client_->kafka().random().chance(50);
  TopicWanted topic{
      .name = kTopic,
      .replication_factor = static_cast<int16_t>(std::min(3, cluster_.options().brokers)),
      .configs = {{"confluent.value.schema.validation", "true"},
                  {"schema.validation.level", is_strict ? "strict" : "id"}}};
  admin_->create(std::move(topic), [this](Uuid, bool) {
    client_->kafka().follow(kTopic);
    for (int i = 0; i < kWriters; ++i) write();
  });
}

std::string SchemaWork::any_listener() {
  std::vector<std::string> brokers = cluster_.broker_names();
  std::erase_if(brokers,
                [this](const std::string& name) { return !cluster_.serves_schemas(name); });
  return brokers[client_->kafka().random().below(brokers.size())];
}

void SchemaWork::write() {
  const std::string name = absl::StrCat("schema ", ++last_name_);
  const bool is_last = is_finishing_;
  const bool lasts = is_last || client_->kafka().random().chance(70);
  const std::string subject =
      lasts ? absl::StrCat(kTopic, "-value") : absl::StrCat("brief-", last_name_);
  client_->add(any_listener(), subject, name, [=, this](const Response& response) {
    if (response.status / 100 == 4) {
      findings_.report("I53 a sound request is refused with a retriable error at most",
                       response.body);
    }
    if (response.status != 200) return write_later(/*is_complete=*/false);
    if (lasts) lasting_.insert(response.id());
    registered(subject, name, response.id(), is_last);
  });
}

void SchemaWork::registered(const std::string& subject, const std::string& name, int32_t id,
                            bool is_last) {
  if (const auto [earlier, is_new] = names_.emplace(id, name); !is_new) {
    findings_.report(kIdsAreUnique, absl::StrCat(id, " is ", earlier->second, " and ", name));
  }
  const std::string broker = any_listener();
  client_->get(broker, id, [=, this](const Response& response) {
    if (response.status != 0 && response.status < 500 &&
        !RegistryClient::has_schema(response, name)) {
      findings_.report(kIdsResolve,
                       absl::StrCat(broker, " gives for ", id, ", ", name, ": ", response.body));
    }
    if (!lasting_.contains(id)) remove(subject);
  });
  if (lasting_.contains(id)) use(id, is_last);
}

void SchemaWork::use(int32_t id, bool is_last) {
  client_->produce(kTopic, id, [=, this](std::optional<ErrorCode> error) {
    if (error == ErrorCode::kInvalidRecord) {
      findings_.report(kIdsResolve, absl::StrCat("a record with id ", id, " was refused"));
    }
    client_->produce(kTopic, kNeverGivenId, [=, this](std::optional<ErrorCode> refusal) {
      if (refusal == ErrorCode::kNone) {
        findings_.report("I64 a topic that validates stores no unknown id", "it was acknowledged");
      }
      write_later(is_last && error == ErrorCode::kNone && refusal == ErrorCode::kInvalidRecord);
    });
  });
}

void SchemaWork::remove(const std::string& subject) {
  client_->ask(any_listener(), "DELETE", "/subjects/" + subject, "",
               [=, this](const Response& soft) {
                 if (soft.status / 100 == 4)
                   findings_.report(kIdsResolve, subject + ": " + soft.body);
                 if (soft.status != 200) return write_later(/*is_complete=*/false);
                 client_->ask(any_listener(), "DELETE", "/subjects/" + subject + "?permanent=true",
                              "", [this](const Response&) { write_later(/*is_complete=*/false); });
               });
}

void SchemaWork::write_later(bool is_complete) {
  if (is_complete) {
    if (--writers_ > 0) return;
    for (const std::string& broker : unverified_) verify(broker);
    return;
  }
  const auto spread = static_cast<uint64_t>(2 * pause_.count());
  const Duration pause(is_finishing_ ? kFinishingPause.count()
                                     : client_->kafka().random().below(spread));
  // In short steps, so that a long pause does not delay the end of the run.
  const auto wait = [this,
                     until = client_->kafka().loop().now() + pause](const auto& again) -> void {
    const Duration left = until - client_->kafka().loop().now();
    if (left <= Duration(0) || (is_finishing_ && left > kFinishingPause)) return write();
    client_->kafka().loop().after(std::min<Duration>(left, std::chrono::seconds(1)),
                                  [again] { again(again); });
  };
  client_->kafka().loop().post([wait] { wait(wait); });
}

void SchemaWork::verify(const std::string& broker) {
  client_->ask(broker, "GET", "/schemas", "", [=, this](const Response& response) {
    if (response.status != 200) {
      client_->kafka().loop().after(kFinishingPause, [=, this] { verify(broker); });
      return;
    }
    for (const int32_t id : lasting_) {
      const size_t at = response.body.find(absl::StrCat("\"id\":", id, ","));
      if (at != std::string::npos &&
          RegistryClient::has_schema({200, response.body.substr(at, 250)}, names_.at(id))) {
        continue;
      }
      findings_.report(kIdsResolve, absl::StrCat(broker, " lacks ", id, ", ", names_.at(id)));
    }
    if (cluster_.running(broker) &&
        cluster_.conditions(broker).list().contains(Condition::kSchemasLost)) {
      findings_.report(kIdsResolve, broker + " reports lost schemas");
    }
    unverified_.erase(broker);
  });
}

std::string SchemaWork::unfinished() const {
  if (unverified_.empty()) return "";
  return absl::StrCat(writers_, " schema writers have not finished, and ",
                      absl::StrJoin(unverified_, " "), " not listed all schemas; ");
}

}  // namespace barnabas::simulation
