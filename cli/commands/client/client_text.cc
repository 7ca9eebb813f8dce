#include "cli/commands/client/client_text.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cmath>

#include "cli/output/duration.h"
#include "client/clients/findings.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

using client::ClientActivity;
using proto::ClientCounters;

constexpr size_t kMaxNamesInCell = 2;
constexpr char kOverflowName[] = "(other clients)";

std::string byte_rate_text(const Output& output, double rate) {
  return output.size(std::llround(rate)) + "/s";
}

std::string names_cell(const Output& output, std::vector<std::string> names) {
  if (const size_t all = names.size(); all > kMaxNamesInCell && !output.wide()) {
    names.resize(kMaxNamesInCell);
    names.push_back(absl::StrCat("+", all - kMaxNamesInCell));
  }
  return absl::StrJoin(names, ",");
}

std::vector<std::string> recent_error_names(const ClientActivity& one) {
  std::vector<std::string> names;
  for (const proto::ClientError& error : one.errors) {
    std::string name = client::client_error_name(error);
    if (one.is_recent(error) && std::ranges::count(names, name) == 0) {
      names.push_back(std::move(name));
    }
  }
  return names;
}

void print_client_heading(const Output& output, const ClientActivity& one) {
  const proto::ClientView& identity = one.identity();
  const auto line = [&](const char* label, const std::string& text) {
    if (!text.empty()) output.out << absl::StrFormat("  %-10s %s\n", label, escape_text(text));
  };
  output.out << escape_text(identity.is_overflow() ? kOverflowName : client::client_text(identity))
             << '\n';
  line("software", client::software_text(identity));
  line("listeners", absl::StrJoin(one.listeners, ", "));
  line("groups", absl::StrJoin(one.groups, ", "));
  line("seen",
       absl::StrCat("first ", age_text(one.age_ms), " ago, last ", age_text(one.idle_ms), " ago, ",
                    counted(one.total(&ClientCounters::connections), "connection opened",
                            "connections opened")));
  line("traffic", absl::StrFormat("%s in, %s out, %.1f requests/s over the last %s",
                                  byte_rate_text(output, one.rate(&ClientCounters::bytes_in)),
                                  byte_rate_text(output, one.rate(&ClientCounters::bytes_out)),
                                  one.rate(&ClientCounters::requests), age_text(one.window_ms)));
  if (const double batches = one.rate(&ClientCounters::batches); batches > 0) {
    line("batches",
         absl::StrFormat(
             "%.1f/s, of %.1f records and %s on average", batches,
             one.rate(&ClientCounters::records) / batches,
             output.size(std::llround(one.rate(&ClientCounters::batch_bytes) / batches))));
  }
  if (const int64_t total = one.total(&ClientCounters::throttle_ms); total > 0) {
    line("throttled", absl::StrCat(age_text(one.recent(&ClientCounters::throttle_ms)),
                                   " recently, ", age_text(total), " in total"));
  }
}

void print_client_brokers(const Output& output, const ClientActivity& one) {
  Table table({{"broker", Align::kRight},
               {"connections", Align::kRight},
               {"idle", Align::kRight},
               {"produce time", Align::kRight}});
  for (const auto& [broker, view] : one.by_broker) {
    table.add({absl::StrCat(broker), absl::StrCat(view.open_connections()),
               age_text(view.idle_ms()),
               view.recent().produce_requests() > 0
                   ? absl::StrFormat("%.1f ms", client::produce_time_ms(view))
                   : ""});
  }
  output.out << '\n';
  output.print(table);
}

void print_client_topics(const Output& output, const ClientActivity& one) {
  if (one.topics.empty()) return;
  Table table({{"topic"},
               {"in", Align::kRight},
               {"out", Align::kRight},
               {"produced", Align::kRight},
               {"fetched", Align::kRight}});
  for (const client::TopicActivity& topic : one.topics) {
    table.add({topic.name, byte_rate_text(output, topic.produce_rate),
               byte_rate_text(output, topic.fetch_rate), output.size(topic.produced_bytes),
               output.size(topic.fetched_bytes)});
  }
  output.out << '\n';
  output.print(table);
}

void print_client_errors(const Output& output, const ClientActivity& one) {
  if (one.errors.empty()) return;
  Table table({{"request"}, {"error"}, {"count", Align::kRight}, {"last", Align::kRight}});
  for (const proto::ClientError& error : one.errors) {
    table.add({error.api(), client::code_text(error_of(error)), absl::StrCat(error.count()),
               age_text(error.age_ms()) + " ago"});
  }
  output.out << '\n';
  output.print(table);
}

void print_client_push(const Output& output, const proto::ClientTelemetry& push) {
  output.out << "\ninstance " << escape_text(push.instance_id()) << " pushed "
             << age_text(push.age_ms()) << " ago" << (push.terminated() ? " and closed" : "");
  if (push.dropped_metrics() > 0) {
    output.out << "; the broker dropped " << counted(push.dropped_metrics(), "metric", "metrics");
  }
  output.out << '\n';
  if (push.metrics().empty()) return;
  Table table({{"metric"}, {"attributes"}, {"value", Align::kRight}});
  for (const proto::ClientMetric& metric : push.metrics()) {
    const bool exact = output.wide() || metric.value() == std::round(metric.value());
    table.add({metric.name(), metric.attributes(),
               absl::StrFormat("%.*g", exact ? 15 : 6, metric.value())});
  }
  output.print(table);
}

}  // namespace

void print_client_table(const Output& output, const client::ClientList& list) {
  Table table({{"client id"},
               {"user"},
               {"address"},
               {"software"},
               {"conns", Align::kRight},
               {"in", Align::kRight},
               {"out", Align::kRight},
               {"req/s", Align::kRight},
               {"throttled", Align::kRight},
               {"topics"},
               {"recent errors"}});
  for (const ClientActivity& one : list.clients) {
    const proto::ClientView& identity = one.identity();
    std::vector<std::string> topics;
    topics.reserve(one.topics.size());
    for (const client::TopicActivity& topic : one.topics) topics.push_back(topic.name);
    const int64_t throttle_ms = one.recent(&ClientCounters::throttle_ms);
    table.add({identity.is_overflow() ? kOverflowName : identity.client_id(), identity.user(),
               identity.host(), client::software_text(identity), absl::StrCat(one.open_connections),
               byte_rate_text(output, one.rate(&ClientCounters::bytes_in)),
               byte_rate_text(output, one.rate(&ClientCounters::bytes_out)),
               absl::StrFormat("%.1f", one.rate(&ClientCounters::requests)),
               throttle_ms > 0 ? age_text(throttle_ms) : "", names_cell(output, std::move(topics)),
               names_cell(output, recent_error_names(one))});
  }
  output.print(table);
}

void print_client_details(const Output& output, const client::ClientList& list) {
  for (const ClientActivity& one : list.clients) {
    if (&one != &list.clients.front()) output.out << '\n';
    print_client_heading(output, one);
    for (const client::ClientFinding& finding : client::find_client_problems(one, list)) {
      output.out << "\n " << output.painted("WARN", kYellow) << ' ' << escape_text(finding.text)
                 << "\n      cause: " << escape_text(finding.cause)
                 << "\n      fix:   " << escape_text(finding.fix) << '\n';
    }
    print_client_brokers(output, one);
    print_client_topics(output, one);
    print_client_errors(output, one);
    for (const proto::ClientTelemetry& push : one.telemetry) print_client_push(output, push);
  }
  if (list.subscriptions == 0) {
    output.note("telemetry is off; kafka-client-metrics.sh subscribes to the clients' own metrics");
  }
}

}  // namespace barnabas::cli
