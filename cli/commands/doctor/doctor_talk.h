// The three questions that `barnabas doctor` asks in Kafka's protocol, and their answers as plain
// values.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

using client::Connection;
using client::Deadline;
using client::Reach;
using client::Wire;

struct AdvertisedNode {
  int32_t id = 0;
  Endpoint at;
};

struct ClusterView {
  std::string cluster_id;
  std::vector<AdvertisedNode> nodes;
  size_t topics = 0;
  // Partitions without a leader: those with a stopped broker ("topic-0"), and those whose brokers
  // all run.
  std::vector<std::string> leaderless;
  std::vector<std::pair<std::string, int32_t>> lost;
};

// Why an answer is not there, besides the wire: the broker's own error, or bytes that do not
// decode.
struct Answered {
  Reach reach = Reach::kOk;
  std::string error;                 // set: it came, but says this
  std::optional<Advice> tls = {};    // set: TLS is the reason
  std::optional<Advice> login = {};  // set: the listener requires SASL
  std::string message = {};          // the broker's text for `error`
  bool ok() const { return reach == Reach::kOk && error.empty(); }
};

Answered ask_api_versions(Connection& broker, Deadline deadline);
Answered ask_metadata(Connection& broker, Deadline deadline, ClusterView& into);
// The leader of the controllers' quorum; where the broker does not offer that question, `offered`
// is false.
Answered ask_quorum(Connection& broker, Deadline deadline, bool& offered, int32_t& leader,
                    std::vector<std::string>& controllers);

}  // namespace barnabas::cli
