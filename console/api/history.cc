// The past of a page's two charts, and the samples that it comes from.

#include "console/history/history.h"

#include <absl/strings/str_cat.h>

#include <cmath>

#include "client/share/share_admin.h"
#include "console/api/routes.h"
#include "console/history/estimate.h"
#include "console/history/permissions.h"
#include "console/history/sample.h"

namespace barnabas::console {
namespace {

template <class GroupViews>
client::Result<void> check_group(const client::Result<GroupViews>& views) {
  if (!views) return views.error();
  for (const auto& view : views.value()) {
    if (view.code == ErrorCode::kNone) continue;
    return client::problem_of(view.code, view.message, "describe group " + view.id, view.id);
  }
  return {};
}

// The partitions whose throughput `subject` shows; none for a group. Fails unless the user may
// still describe it.
client::Result<std::set<client::TopicPartition>> charted_partitions(Call& call,
                                                                    const ChartSubject& subject) {
  using enum ChartSubject::Kind;
  if (subject.kind == kGroup || subject.kind == kShareGroup) {
    TRY(subject.kind == kGroup
            ? check_group(call.brokers.describe_groups({subject.name}))
            : check_group(client::ShareAdmin(call.brokers).describe({subject.name})));
    return std::set<client::TopicPartition>();
  }
  client::BrokerPool& pool = call.brokers.pool();
  auto led = led_partitions(pool, subject.kind == kTopic ? subject.name : "");
  if (led && subject.kind == kBroker) {
    std::erase_if(led.value(), [&](const client::TopicPartition& partition) {
      return absl::StrCat(pool.leader_of(partition).value_or(-1)) != subject.name;
    });
  }
  return led;
}

Json figure_json(double figure) { return std::isnan(figure) ? Json() : Json(figure); }

}  // namespace

client::Result<std::string> sample_history(Call& call) {
  const std::string& user = call.connection.sasl.username;
  // Fetches count against the user's quota. A login alone must not throttle their consumers.
  const bool may_fetch =
      user.empty() || call.history->has_viewed_groups(user, system_clock().now());
  LagTimer timer = call.history->take_timer(user);
  const auto sample = take_sample(call.brokers, call.reachable, timer, may_fetch);
  if (sample) call.history->add(user, sample.value());
  call.history->keep_timer(user, std::move(timer));
  if (!sample) return sample.error();
  return std::string("{}");
}

// Times are ages, because the browser's clock may differ.
client::Result<std::string> read_history(Call& call) {
  using enum ChartSubject::Kind;
  ChartSubject subject{static_cast<ChartSubject::Kind>(
      call.params.choice("kind", {"cluster", "broker", "topic", "group", "share-group"}))};
  if (subject.kind != kCluster) subject.name = call.params.required_text("name");
  TRY(call.params.result());
  TRY_ASSIGN(const auto partitions, charted_partitions(call, subject));
  const bool hides_bytes = subject.kind <= kTopic && !may_describe_cluster(call.brokers.pool());
  const Instant now = system_clock().now();
  if (subject.kind == kGroup) call.history->note_view_of_groups(call.connection.sasl.username, now);
  std::vector<Json> samples;
  int64_t sampled_ms = 0;
  for (const auto& [time, reading] :
       call.history->points(call.connection.sasl.username, subject, now)) {
    const int64_t age_ms = std::chrono::duration_cast<client::Milliseconds>(now - time).count();
    if (!std::isnan(reading.first)) sampled_ms = std::max(sampled_ms, age_ms);
    samples.push_back(Json{{"age_ms", age_ms},
                           {"first", figure_json(reading.first)},
                           {"second", hides_bytes ? Json() : figure_json(reading.second)}});
  }
  const auto offsets_at = [&](int64_t time) { return call.reachable.offsets_at(partitions, time); };
  std::vector<Json> estimates;
  for (const Estimate& estimate : estimate_throughput(
           partitions.size(), offsets_at, call.now_ms - client::Milliseconds(kHistorySpan).count(),
           call.now_ms - sampled_ms)) {
    estimates.push_back(
        Json{{"age_ms", call.now_ms - estimate.time_ms}, {"first", estimate.records_per_second}});
  }
  return client::json_text({{"samples", samples}, {"estimates", estimates}});
}

}  // namespace barnabas::console
