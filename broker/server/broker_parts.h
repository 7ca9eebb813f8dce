// The list of a broker's features. To add one, add its part in broker_parts.cc.

#pragma once

#include <absl/status/status.h>

#include "broker/api/services.h"
#include "broker/directories/log_dirs.h"
#include "broker/metrics/remote_offsets.h"
#include "broker/mirror/replica/copy_takeover.h"
#include "broker/network/server.h"
#include "broker/server/broker_seams.h"
#include "broker/server/defaults_publisher.h"
#include "broker/server/part_list.h"
#include "broker/session/session.h"
#include "security/sasl/node_login.h"

namespace barnabas::broker {

// The broker, as its parts see it.
class PartOwner : public SessionEvents {
 public:
  // The replicas in `delta.partitions` have opened in the background.
  virtual void replicas_opened(const metadata::Delta& delta) = 0;
  virtual bool is_serving() const = 0;
  // See ImageChange::is_usable.
  virtual bool has_usable_image() const = 0;
  virtual BrokerEpoch epoch() const = 0;

 protected:
  ~PartOwner() = default;
};

struct BrokerParts {
  BrokerParts(const BrokerConfig& config, const BrokerSeams& seams, Random& random,
              PartOwner& owner)
      : config(config), seams(seams), random(random), owner(owner) {}

  const BrokerConfig& config;
  const BrokerSeams& seams;
  Random& random;
  PartOwner& owner;

  // Shared by the parts, and without a lifecycle.
  api::Options options;
  api::RequestMetrics metrics;
  peer::Dialer dialer{seams.transport};
  replication::LostLeaders lost_leaders;
  mirror::MirrorFeature mirror_feature;

  // The objects in the list that are used outside of their own part.
  clients::ClientTable* client_table = nullptr;
  clients::Telemetry* telemetry = nullptr;
  quota::Quotas* quotas = nullptr;
  directories::LogDirs* log_dirs = nullptr;
  RuntimeSettings* runtime = nullptr;
  Session* session = nullptr;
  tier::Service* tier = nullptr;
  group::Coordinator* groups = nullptr;
  registry::Service* registry = nullptr;
  RemoteOffsets* remote_offsets = nullptr;
  api::Services* services = nullptr;
  DefaultsPublisher* defaults = nullptr;
  network::Server* server = nullptr;

  PartList list;
};

// Opens the log directories, and fills the list.
absl::Status make_parts(BrokerParts& broker);

// Requires config.controller_login.
sasl::NodeLoginOptions controller_login_options(const BrokerConfig& config,
                                                std::shared_ptr<Conditions> conditions);

}  // namespace barnabas::broker
