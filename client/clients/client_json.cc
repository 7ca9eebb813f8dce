#include "client/clients/client_json.h"

#include <cmath>
#include <vector>

#include "client/clients/findings.h"

namespace barnabas::client {
namespace {

struct NamedCounter {
  const char* name;
  ClientActivity::Counter counter;
};

constexpr NamedCounter kNamedCounters[] = {
    {"requests", &proto::ClientCounters::requests},
    {"errors", &proto::ClientCounters::errors},
    {"bytes_in", &proto::ClientCounters::bytes_in},
    {"bytes_out", &proto::ClientCounters::bytes_out},
    {"throttle_ms", &proto::ClientCounters::throttle_ms},
    {"connections", &proto::ClientCounters::connections},
    {"produce_requests", &proto::ClientCounters::produce_requests},
    {"batches", &proto::ClientCounters::batches},
    {"records", &proto::ClientCounters::records},
    {"batch_bytes", &proto::ClientCounters::batch_bytes},
    {"fetch_requests", &proto::ClientCounters::fetch_requests},
    {"group_joins", &proto::ClientCounters::group_joins},
};

double two_decimals(double value) { return std::round(value * 100) / 100; }

Json push_json(const proto::ClientTelemetry& push) {
  Json metrics = Json::array();
  for (const proto::ClientMetric& metric : push.metrics()) {
    metrics.push_back(Json{{"name", metric.name()},
                           {"attributes", metric.attributes()},
                           {"value", metric.value()},
                           {"type", metric.is_counter() ? "counter" : "gauge"}});
  }
  return {{"instance_id", push.instance_id()},
          {"age_ms", push.age_ms()},
          {"terminated", push.terminated()},
          {"dropped_metrics", push.dropped_metrics()},
          {"metrics", metrics}};
}

const char* gap_reason_name(ClientListGap::Reason reason) {
  switch (reason) {
    case ClientListGap::Reason::kUnsupported:
      return "unsupported";
    case ClientListGap::Reason::kTruncated:
      return "truncated";
    case ClientListGap::Reason::kFenced:
      return "fenced";
    case ClientListGap::Reason::kFailed:
      break;
  }
  return "failed";
}

}  // namespace

Json client_summary_json(const ClientActivity& client) {
  Json rates;
  for (const auto& [name, counter] : kNamedCounters)
    rates[name] = two_decimals(client.rate(counter));
  Json topics = Json::array();
  for (const TopicActivity& topic : client.topics) {
    topics.push_back(Json{{"topic", topic.name},
                          {"produce_rate", two_decimals(topic.produce_rate)},
                          {"fetch_rate", two_decimals(topic.fetch_rate)},
                          {"produced_bytes", topic.produced_bytes},
                          {"fetched_bytes", topic.fetched_bytes}});
  }
  Json errors = Json::array();
  for (const proto::ClientError& error : client.errors) {
    errors.push_back(Json{{"api", error.api()},
                          {"error", client_error_name(error)},
                          {"code", error.code()},
                          {"count", error.count()},
                          {"age_ms", error.age_ms()},
                          {"recent", client.is_recent(error)}});
  }
  const proto::ClientView& identity = client.identity();
  return {{"client_id", identity.client_id()},
          {"user", identity.user()},
          {"host", identity.host()},
          {"software", identity.software()},
          {"software_version", identity.software_version()},
          {"overflow", identity.is_overflow()},
          {"listeners", client.listeners},
          {"open_connections", client.open_connections},
          {"age_ms", client.age_ms},
          {"idle_ms", client.idle_ms},
          {"window_ms", client.window_ms},
          {"recent_throttle_ms", client.recent(&proto::ClientCounters::throttle_ms)},
          {"per_second", rates},
          {"topics", topics},
          {"groups", client.groups},
          {"errors", errors}};
}

Json client_details_json(const ClientActivity& client, const ClientList& list) {
  Json totals;
  for (const auto& [name, counter] : kNamedCounters) totals[name] = client.total(counter);
  Json brokers = Json::array();
  for (const auto& [broker, view] : client.by_broker) {
    const bool produces = view.recent().produce_requests() > 0;
    brokers.push_back(
        Json{{"broker", broker},
             {"open_connections", view.open_connections()},
             {"idle_ms", view.idle_ms()},
             {"produce_time_ms", produces ? Json(two_decimals(produce_time_ms(view))) : Json()}});
  }
  Json telemetry = Json::array();
  for (const proto::ClientTelemetry& push : client.telemetry) telemetry.push_back(push_json(push));
  Json findings = Json::array();
  for (const ClientFinding& finding : find_client_problems(client, list)) {
    findings.push_back(Json{{"kind", finding.kind},
                            {"text", finding.text},
                            {"cause", finding.cause},
                            {"fix", finding.fix}});
  }
  Json json = client_summary_json(client);
  json["total"] = std::move(totals);
  json["brokers"] = std::move(brokers);
  json["telemetry"] = std::move(telemetry);
  json["findings"] = std::move(findings);
  return json;
}

Json client_list_state_json(const ClientList& list) {
  Json gaps = Json::array();
  for (const ClientListGap& gap : list.gaps) {
    gaps.push_back(
        Json{{"broker", gap.broker}, {"reason", gap_reason_name(gap.reason)}, {"text", gap.text}});
  }
  return {{"complete", list.is_complete()}, {"gaps", gaps}, {"subscriptions", list.subscriptions}};
}

}  // namespace barnabas::client
