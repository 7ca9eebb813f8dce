#include "client/clients/activity.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "client/connection/problem.h"

namespace barnabas::client {
namespace {

double per_second(int64_t recent, const proto::ClientView& view) {
  return 1000 * static_cast<double>(recent) /
         static_cast<double>(std::max<int64_t>(view.window_ms(), 1));
}

std::vector<TopicActivity> merged_topics(const ClientActivity& client) {
  std::map<std::string, TopicActivity> by_name;
  for (const auto& [broker, view] : client.by_broker) {
    for (const proto::ClientTopic& topic : view.topics()) {
      TopicActivity& sum = by_name[topic.name()];
      sum.name = topic.name();
      sum.produced_bytes += topic.produced_bytes();
      sum.fetched_bytes += topic.fetched_bytes();
      sum.produce_rate += per_second(topic.recent_produced_bytes(), view);
      sum.fetch_rate += per_second(topic.recent_fetched_bytes(), view);
    }
  }
  std::vector<TopicActivity> topics;
  topics.reserve(by_name.size());
  for (auto& [name, topic] : by_name) topics.push_back(std::move(topic));
  std::ranges::stable_sort(topics, std::greater(), [](const TopicActivity& topic) {
    return topic.produce_rate + topic.fetch_rate;
  });
  return topics;
}

std::vector<proto::ClientError> merged_errors(const ClientActivity& client) {
  std::vector<proto::ClientError> errors;
  for (const auto& [broker, view] : client.by_broker) {
    for (const proto::ClientError& error : view.errors()) {
      const auto same = std::ranges::find_if(errors, [&](const proto::ClientError& other) {
        return other.api() == error.api() && other.code() == error.code();
      });
      if (same == errors.end()) {
        errors.push_back(error);
      } else {
        same->set_count(same->count() + error.count());
        same->set_age_ms(std::min(same->age_ms(), error.age_ms()));
      }
    }
  }
  std::ranges::stable_sort(errors, {}, &proto::ClientError::age_ms);
  return errors;
}

// An instance that has moved to another broker leaves an older push at the first one.
std::vector<proto::ClientTelemetry> take_latest_pushes(ClientActivity& client) {
  std::map<std::string, proto::ClientTelemetry*> latest;
  for (auto& [broker, view] : client.by_broker) {
    for (proto::ClientTelemetry& push : *view.mutable_telemetry()) {
      proto::ClientTelemetry*& kept = latest[push.instance_id()];
      if (kept == nullptr || push.age_ms() < kept->age_ms()) kept = &push;
    }
  }
  std::vector<proto::ClientTelemetry> pushes;
  pushes.reserve(latest.size());
  for (const auto& [instance, push] : latest) pushes.push_back(std::move(*push));
  for (auto& [broker, view] : client.by_broker) view.clear_telemetry();
  return pushes;
}

void summarize_client(ClientActivity& client) {
  client.idle_ms = client.identity().idle_ms();
  for (const auto& [broker, view] : client.by_broker) {
    client.open_connections += view.open_connections();
    client.age_ms = std::max(client.age_ms, view.age_ms());
    client.idle_ms = std::min(client.idle_ms, view.idle_ms());
    client.window_ms = std::max(client.window_ms, view.window_ms());
    client.listeners.insert(view.listener());
    client.groups.insert(view.groups().begin(), view.groups().end());
  }
  client.topics = merged_topics(client);
  client.errors = merged_errors(client);
  client.telemetry = take_latest_pushes(client);
}

}  // namespace

int64_t ClientActivity::total(Counter counter) const {
  int64_t sum = 0;
  for (const auto& [broker, view] : by_broker) sum += (view.total().*counter)();
  return sum;
}

int64_t ClientActivity::recent(Counter counter) const {
  int64_t sum = 0;
  for (const auto& [broker, view] : by_broker) sum += (view.recent().*counter)();
  return sum;
}

double ClientActivity::rate(Counter counter) const {
  double sum = 0;
  for (const auto& [broker, view] : by_broker) sum += per_second((view.recent().*counter)(), view);
  return sum;
}

std::vector<ClientActivity> merge_clients(std::map<int32_t, proto::ListClientsAnswer> by_broker) {
  using Key = std::tuple<std::string, std::string, std::string, std::string, std::string>;
  std::map<Key, ClientActivity> by_identity;
  for (auto& [broker, answer] : by_broker) {
    for (proto::ClientView& view : *answer.mutable_clients()) {
      ClientActivity& client = by_identity[{view.client_id(), view.user(), view.host(),
                                            view.software(), view.software_version()}];
      client.by_broker[broker] = std::move(view);
    }
  }
  std::vector<ClientActivity> clients;
  clients.reserve(by_identity.size());
  for (auto& [key, client] : by_identity) {
    summarize_client(client);
    clients.push_back(std::move(client));
  }
  std::ranges::stable_sort(clients, std::greater(), [](const ClientActivity& client) {
    return client.rate(&proto::ClientCounters::bytes_in) +
           client.rate(&proto::ClientCounters::bytes_out);
  });
  return clients;
}

bool ClientList::is_complete() const {
  return std::ranges::all_of(
      gaps, [](const ClientListGap& gap) { return gap.reason == ClientListGap::Reason::kFenced; });
}

double produce_time_ms(const proto::ClientView& view) {
  const proto::ClientCounters& recent = view.recent();
  if (recent.produce_requests() <= 0) return 0;
  return static_cast<double>(recent.produce_time_us()) / 1000 /
         static_cast<double>(recent.produce_requests());
}

std::string software_text(const proto::ClientView& view) {
  if (view.software_version().empty()) return view.software();
  return absl::StrCat(view.software(), " ", view.software_version());
}

std::string client_text(const proto::ClientView& view) {
  return absl::StrCat("client ", view.client_id().empty() ? "(no id)" : view.client_id(),
                      " of user ", view.user(), " at ", view.host());
}

std::string client_error_name(const proto::ClientError& error) {
  const std::string text = code_text(error_of(error));
  return text.substr(0, text.find(' '));
}

}  // namespace barnabas::client
