#include "tests/simulation/tier/tier_switcher.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "kafka/records/builder.h"

namespace barnabas::simulation {
namespace {

constexpr int32_t kSwitchedResource = 2;  // a topic
constexpr size_t kSwitchedRecordBytes = 300;

}  // namespace

TierSwitcher::TierSwitcher(Cluster& cluster, SimExecutor& loop, Duration every, Findings& findings)
    : cluster_(cluster),
      client_(cluster.network(), loop, cluster.fork("tier switcher"), cluster.bootstrap()),
      admin_(client_, findings),
      calls_(cluster, cluster.fork("tier switches"), findings),
      every_(every) {
  TopicWanted topic{
      .name = kTopic,
      .replication_factor = static_cast<int16_t>(std::min(3, cluster.options().brokers)),
      .configs = cluster.options().tier.added_to({{"remote.log.delete.on.disable", "true"}})};
  admin_.create(std::move(topic), [this](Uuid, bool) {
    created_ = true;
    client_.follow(kTopic);
    produce();
    switch_later();
  });
}

void TierSwitcher::slow_down() {
  every_ = std::chrono::seconds(60);
  pause_ = std::chrono::seconds(2);
}

void TierSwitcher::produce() {
  if (finishing_) return;
  const auto again = [this](bool failed) {
    if (failed) client_.refresh();
    client_.loop().after(pause_, [this] { produce(); });
  };
  const auto leader = client_.leader(kTopic, 0);
  if (!leader.has_value()) return again(true);
  std::string value = absl::StrCat(client_.random().next());
  value.resize(kSwitchedRecordBytes, '.');
  kafka::BatchBuilder builder{kafka::BatchOptions()};
  builder.append(client_.loop().clock().wall().time_since_epoch().count(), std::nullopt, value);
  kafka::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = 1000;
  request.topic_data.emplace_back().name = kTopic;
  request.topic_data[0].partition_data.emplace_back().records = Buffer::own(builder.finish());
  client_.ask<kafka::ProduceResponse>(
      leader->leader, request, std::chrono::milliseconds(1500), [again](const auto& response) {
        again(!response.ok() ||
              (*response)->responses.at(0).partition_responses.at(0).error_code != 0);
      });
}

void TierSwitcher::switch_later() {
  // Tiering stays disabled only briefly.
  const bool enables = switches_ % 2 == 1;
  const auto spread = static_cast<uint64_t>(every_.count()) * (enables ? 1 : 4) / 2;
  client_.loop().after(Duration(1 + client_.random().below(spread)), [this, enables] {
    if (finishing_) return;
    proto::AdminRequest request;
    auto& resource = *request.mutable_alter_configs()->add_resources();
    resource.set_type(kSwitchedResource);
    resource.set_name(kTopic);
    auto& change = *resource.add_changes();
    change.set_key("remote.storage.enable");
    change.set_value(enables ? "true" : "false");
    cluster_.note(absl::StrCat("operator: ", enables ? "enable" : "disable", " tiering"));
    calls_.call(std::move(request), [this](const proto::AdminAnswer&, bool) {
      ++switches_;
      switch_later();
    });
  });
}

}  // namespace barnabas::simulation
