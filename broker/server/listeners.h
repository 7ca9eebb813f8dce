// The ports that a broker listens on, and the addresses that it registers and advertises for them.
// On the metadata loop.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/config/config.h"
#include "broker/network/server.h"
#include "broker/server/broker_seams.h"
#include "metadata/image.h"

namespace barnabas::broker {

class Listeners {
 public:
  // `reachable_host`: see Broker::start().
  Listeners(const BrokerConfig& config, const BrokerSeams& seams, std::string reachable_host)
      : config_(config), seams_(seams), reachable_host_(std::move(reachable_host)) {}

  // Tries each fixed port, to report a conflict before this broker registers.
  absl::Status check_ports();
  // Listeners on port 0 open before the registration, which needs their ports. The others open only
  // when the broker can serve, and refuse connections until then (S12: this incarnation must not
  // accept a probe for the previous one).
  absl::Status open(network::Server& server, bool chosen_by_kernel);

  // The bound addresses, with the actual port where port 0 was configured.
  const std::vector<Endpoint>& endpoints() const { return endpoints_; }
  std::vector<metadata::ListenerAddress> to_register() const;

  // Logs warnings about the advertised addresses, when the broker starts to serve.
  void check_advertised_addresses(const metadata::Image& image);
  // Does so again if the dynamic setting has changed (metadata/rules/advertised.h).
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);

 private:
  const BrokerConfig& config_;
  const BrokerSeams& seams_;
  const std::string reachable_host_;
  std::vector<Endpoint> endpoints_;
  std::string advertised_;  // the dynamic advertised.listeners last checked, or empty
};

}  // namespace barnabas::broker
