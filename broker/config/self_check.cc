#include "broker/config/self_check.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

namespace barnabas::broker {
namespace {

constexpr char kMend[] =
    "; write the name by which clients reach this machine, or advertised.listeners=auto";

// Docker names a container by twelve hexadecimal digits.
bool is_container_id(const std::string& host) {
  return host.size() == 12 && host.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace

std::vector<std::string> advertised_address_warnings(const BrokerConfig& config) {
  std::vector<std::string> out;
  for (const metadata::ListenerAddress& told : config.advertised) {
    const std::string at = absl::StrCat("advertised.listeners tells clients to connect to ",
                                        told.host, ":", told.port);
    const auto listener = std::ranges::find_if(
        config.listeners, [&](const ListenerConfig& one) { return one.name == told.name; });
    const bool is_open =
        listener != config.listeners.end() && !is_loopback_address(listener->bind.host);
    if (is_loopback_address(told.host) && (is_open || !config.host.container_gateway.empty())) {
      out.push_back(absl::StrCat(at, ", which each client resolves to its own machine", kMend));
    } else if (is_container_id(told.host)) {
      out.push_back(
          absl::StrCat(at, ", a container's name, which only its own network knows", kMend));
    }
  }
  return out;
}

void check_advertised(const BrokerConfig& config, Transport& transport, Executor& loop) {
  for (const std::string& doubt : advertised_address_warnings(config)) LOG(WARNING) << doubt;
  for (const metadata::ListenerAddress& told : config.advertised) {
    if (told.port == 0) continue;
    const Endpoint at{told.host, told.port};
    transport.probe(at, loop, [at](Probe probe) {
      if (probe == Probe::kAccepted) return;
      LOG(WARNING) << "advertised.listeners tells clients to connect to " << at << ", but "
                   << (probe == Probe::kRefused ? "nothing listens there, as seen from this machine"
                                                : "this machine cannot resolve or reach that")
                   << "; barnabas doctor, run where the clients are, says whether they can";
    });
  }
}

}  // namespace barnabas::broker
