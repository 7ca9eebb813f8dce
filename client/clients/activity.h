// The clients of a cluster, merged from the lists of its brokers.

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "proto/clients.pb.h"

namespace barnabas::client {

struct TopicActivity {
  std::string name;
  int64_t produced_bytes = 0;
  int64_t fetched_bytes = 0;
  double produce_rate = 0;  // bytes per second
  double fetch_rate = 0;
};

// All connections that have the same user, host, client id and software.
struct ClientActivity {
  // Such as &proto::ClientCounters::bytes_in.
  using Counter = int64_t (proto::ClientCounters::*)() const;

  // For the fields that identify the client.
  const proto::ClientView& identity() const { return by_broker.begin()->second; }
  int64_t total(Counter counter) const;
  int64_t recent(Counter counter) const;
  // Per second. Each broker has a window of its own.
  double rate(Counter counter) const;
  // Whether a broker saw the last such error within its window.
  bool is_recent(const proto::ClientError& error) const { return error.age_ms() <= window_ms; }

  std::map<int32_t, proto::ClientView> by_broker;  // never empty
  int32_t open_connections = 0;
  int64_t age_ms = 0;
  int64_t idle_ms = 0;
  int64_t window_ms = 0;  // the longest
  std::set<std::string> listeners;
  std::set<std::string> groups;
  std::vector<TopicActivity> topics;              // the busiest first
  std::vector<proto::ClientError> errors;         // the newest first
  std::vector<proto::ClientTelemetry> telemetry;  // the latest push of each instance
};

// The clients with the highest byte rate come first.
std::vector<ClientActivity> merge_clients(std::map<int32_t, proto::ListClientsAnswer> by_broker);

// A broker whose clients are not all in a list.
struct ClientListGap {
  enum class Reason : uint8_t { kFailed, kUnsupported, kTruncated, kFenced };

  int32_t broker = -1;
  Reason reason = Reason::kFailed;
  std::string text;  // "broker 2 left out 10 clients ..."
};

struct ClientList {
  // A fenced broker leads no partition and coordinates no group, so it does not count.
  bool is_complete() const;

  std::vector<ClientActivity> clients = {};
  std::vector<ClientListGap> gaps = {};
  int32_t subscriptions = 0;                         // to client metrics
  std::map<std::string, int64_t> group_lag_ms = {};  // of some groups, where a caller adds it
};

// Milliseconds from the arrival of a recent Produce to its response, on average; 0 if none arrived.
double produce_time_ms(const proto::ClientView& view);
// "librdkafka 2.16.1"; empty if the client did not say.
std::string software_text(const proto::ClientView& view);
// "client billing of user alice at 10.0.0.7"
std::string client_text(const proto::ClientView& view);
// "NOT_LEADER_OR_FOLLOWER"
std::string client_error_name(const proto::ClientError& error);

}  // namespace barnabas::client
