#include "broker/api/cluster/list_clients.h"

#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/clients/client_table.h"
#include "broker/clients/telemetry.h"
#include "proto/clients.pb.h"

namespace barnabas::api {
namespace {

int64_t whole_ms(Duration time) {
  return std::max<int64_t>(time / std::chrono::milliseconds(1), 0);
}

void write_counters(const clients::Activity& activity, int64_t (clients::Tally::*part)() const,
                    proto::ClientCounters& out) {
  const auto value = [&](clients::Counter counter) { return (activity.counters[counter].*part)(); };
  out.set_requests(value(clients::kRequests));
  out.set_errors(value(clients::kErrors));
  out.set_bytes_in(value(clients::kBytesIn));
  out.set_bytes_out(value(clients::kBytesOut));
  out.set_throttle_ms(value(clients::kThrottleMs));
  out.set_connections(value(clients::kConnections));
  out.set_produce_requests(value(clients::kProduceRequests));
  out.set_produce_time_us(value(clients::kProduceTimeUs));
  out.set_batches(value(clients::kBatches));
  out.set_records(value(clients::kRecords));
  out.set_batch_bytes(value(clients::kBatchBytes));
  out.set_fetch_requests(value(clients::kFetchRequests));
  out.set_group_joins(value(clients::kGroupJoins));
}

class ClientLister {
 public:
  ClientLister(const Services& services, const acl::Access& access,
               const proto::ListClientsRequest& query)
      : services_(services), access_(access), query_(query), now_(services.clock.now()) {
    for (const auto& report : services.telemetry.reports()) {
      reports_.emplace(report->identity, report);
    }
  }

  void list(proto::ListClientsAnswer& answer) {
    std::vector<std::pair<int64_t, clients::ClientTable::Row>> rows;
    const std::optional<Uuid> topic = wanted_topic();
    for (clients::ClientTable::Row& row : services_.client_table.rows()) {
      if (!matches(*row.account, topic)) continue;
      const int64_t rank = -row.account->recent_bytes(now_);
      rows.emplace_back(rank, std::move(row));
    }
    std::ranges::stable_sort(rows, {}, [](const auto& row) { return row.first; });
    const int32_t limit =
        query_.limit() > 0 ? std::min(query_.limit(), kMaxListedClients) : kMaxListedClients;
    for (const auto& [rank, row] : rows) {
      if (answer.clients_size() == limit || bytes_ >= kMaxClientListBytes) break;
      write_client(row, *answer.add_clients());
    }
    answer.set_omitted(static_cast<int32_t>(rows.size()) - answer.clients_size());
  }

 private:
  bool may_describe(acl::Resource resource, std::string_view name) const {
    return access_.allows(acl::Operation::kDescribe, resource, name);
  }

  // The zero id, which no client uses, if the topic is unknown or hidden.
  std::optional<Uuid> wanted_topic() const {
    if (!query_.has_topic()) return std::nullopt;
    Uuid id;
    services_.session.with_image([&](const metadata::Image& image) {
      if (const auto* topic = image.topic_by_name(query_.topic())) id = topic->id;
    });
    return may_describe(acl::Resource::kTopic, query_.topic()) ? id : Uuid();
  }

  bool matches(clients::Account& account, const std::optional<Uuid>& topic) const {
    const clients::Identity& who = account.identity;
    return (!query_.has_user() || query_.user() == who.user) &&
           (!query_.has_host() || query_.host() == who.host) &&
           (!query_.has_client_id() || query_.client_id() == who.client_id) &&
           (!topic.has_value() ||
            std::ranges::count(account.activity(now_).topics, *topic, &clients::TopicUse::id) > 0);
  }

  void write_client(const clients::ClientTable::Row& row, proto::ClientView& out) {
    const clients::Identity& who = row.account->identity;
    clients::Activity activity = row.account->activity(now_);
    out.set_user(who.user);
    out.set_host(who.host);
    out.set_client_id(who.client_id);
    out.set_software(who.software);
    out.set_software_version(who.software_version);
    out.set_is_overflow(who == clients::Identity());
    out.set_listener(activity.listener);
    out.set_open_connections(row.connections);
    out.set_age_ms(whole_ms(now_ - activity.first));
    out.set_idle_ms(whole_ms(now_ - activity.last));
    out.set_window_ms(std::max<int64_t>(whole_ms(now_ - activity.recent_since), 1000));
    write_counters(activity, &clients::Tally::total, *out.mutable_total());
    write_counters(activity, &clients::Tally::recent, *out.mutable_recent());
    std::ranges::stable_sort(activity.topics, std::greater(), &clients::TopicUse::last);
    write_topics(activity.topics, out);
    for (auto group = activity.groups.rbegin(); group != activity.groups.rend(); ++group) {
      if (may_describe(acl::Resource::kGroup, *group)) out.add_groups(*group);
    }
    std::ranges::stable_sort(activity.errors, std::greater(), &clients::ErrorSeen::last);
    for (const clients::ErrorSeen& seen : activity.errors) {
      proto::ClientError& error = *out.add_errors();
      const kafka::ApiInfo* const api = kafka::find_api(seen.api_key);
      error.set_api(api == nullptr ? std::to_string(seen.api_key) : std::string(api->name));
      error.set_code(seen.code);
      error.set_count(seen.count.total());
      error.set_recent_count(seen.count.recent());
      error.set_age_ms(whole_ms(now_ - seen.last));
    }
    bytes_ += out.ByteSizeLong();
    const auto [first, end] = reports_.equal_range(who);
    for (auto report = first; report != end && bytes_ < kMaxClientListBytes; ++report) {
      write_report(*report->second, *out.add_telemetry());
    }
  }

  void write_topics(const std::vector<clients::TopicUse>& uses, proto::ClientView& out) const {
    services_.session.with_image([&](const metadata::Image& image) {
      for (const clients::TopicUse& use : uses) {
        const metadata::TopicImage* const known = image.topic(use.id);
        if (known == nullptr || !may_describe(acl::Resource::kTopic, known->name)) continue;
        proto::ClientTopic& topic = *out.add_topics();
        topic.set_name(known->name);
        topic.set_produced_bytes(use.produced.total());
        topic.set_fetched_bytes(use.fetched.total());
        topic.set_recent_produced_bytes(use.produced.recent());
        topic.set_recent_fetched_bytes(use.fetched.recent());
      }
    });
  }

  bool names_hidden_topic(const std::string& attributes) const {
    for (const absl::string_view pair : absl::StrSplit(attributes, ',')) {
      const std::string_view text(pair.data(), pair.size());
      if (text.starts_with("topic=") && !may_describe(acl::Resource::kTopic, text.substr(6))) {
        return true;
      }
    }
    return false;
  }

  void write_report(const clients::TelemetryReport& report, proto::ClientTelemetry& out) {
    out.set_instance_id(report.instance.text());
    out.set_age_ms(whole_ms(now_ - report.at));
    out.set_dropped_metrics(report.metrics.dropped());
    out.set_terminated(report.terminated);
    report.metrics.each([&](const clients::MetricPoint& point) {
      const auto is_asked = [&](const std::string& prefix) {
        return point.name.starts_with(prefix);
      };
      if (std::ranges::none_of(query_.metric_prefixes(), is_asked)) return;
      std::string attributes(point.attributes);
      if (names_hidden_topic(attributes)) return;
      proto::ClientMetric& metric = *out.add_metrics();
      metric.set_name(std::string(point.name));
      metric.set_attributes(std::move(attributes));
      metric.set_value(point.value);
      metric.set_is_counter(point.is_counter);
    });
    bytes_ += out.ByteSizeLong();
  }

  const Services& services_;
  const acl::Access& access_;
  const proto::ListClientsRequest& query_;
  const Instant now_;
  std::multimap<clients::Identity, std::shared_ptr<const clients::TelemetryReport>> reports_;
  size_t bytes_ = 0;
};

}  // namespace

std::string list_clients(const Services& services, const Request& request, std::string_view query) {
  constexpr int kMaxPrefixes = 32;
  proto::ListClientsAnswer answer;
  answer.set_broker(services.options.self.value());
  const acl::Access access = access_of(services, *request.connection, "ListClients");
  proto::ListClientsRequest asked;
  if (!access.check(acl::Operation::kDescribe, acl::Resource::kCluster)) {
    answer.set_error_code(code(kafka::ErrorCode::kClusterAuthorizationFailed));
    answer.set_error_message(readable_utf8(acl::denial_message(
        request.connection->principal.name, acl::Operation::kDescribe, acl::Resource::kCluster)));
  } else if (query.size() > kMaxClientQueryBytes ||
             !asked.ParseFromArray(query.data(), static_cast<int>(query.size())) ||
             asked.metric_prefixes_size() > kMaxPrefixes) {
    answer.set_error_code(code(kafka::ErrorCode::kInvalidRequest));
    answer.set_error_message("The query is malformed, or exceeds 4096 bytes or 32 prefixes.");
  } else {
    answer.set_subscriptions(static_cast<int32_t>(services.telemetry.subscriptions()));
    ClientLister(services, access, asked).list(answer);
  }
  return answer.SerializeAsString();
}

}  // namespace barnabas::api
