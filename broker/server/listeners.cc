#include "broker/server/listeners.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/config/self_check.h"
#include "common/status.h"
#include "metadata/rules/advertised.h"

namespace barnabas::broker {
namespace {

bool is_any_address(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace

absl::Status Listeners::check_ports() {
  for (const ListenerConfig& listener : config_.listeners) {
    endpoints_.push_back(listener.bind);
    if (listener.bind.port == 0) continue;
    auto trial =
        seams_.transport.listen(listener.bind, {Channel::kKafka, Channel::kFetch, Channel::kReport},
                                seams_.io_loops, [](Channel, LinkPtr) {});
    if (!trial.ok()) return annotate(trial.status(), absl::StrCat("listener ", listener.name));
  }
  return absl::OkStatus();
}

absl::Status Listeners::open(network::Server& server, bool chosen_by_kernel) {
  for (size_t i = 0; i < config_.listeners.size(); ++i) {
    if ((config_.listeners[i].bind.port == 0) != chosen_by_kernel) continue;
    const std::string& name = config_.listeners[i].name;
    const bool for_brokers = config_.listeners.size() > 1 && name == config_.inter_broker_listener;
    auto endpoint =
        server.listen(name, config_.listeners[i].bind, for_brokers, config_.listeners[i].protocol);
    if (!endpoint.ok()) return annotate(endpoint.status(), absl::StrCat("listener ", name));
    endpoints_[i] = *endpoint;
  }
  return absl::OkStatus();
}

std::vector<metadata::ListenerAddress> Listeners::to_register() const {
  if (!config_.advertised.empty()) {
    std::vector<metadata::ListenerAddress> out = config_.advertised;
    for (metadata::ListenerAddress& listener : out) {
      for (size_t i = 0; i < endpoints_.size(); ++i) {
        if (config_.listeners[i].name != listener.name) continue;
        listener.protocol = to_string(config_.listeners[i].protocol);
        if (listener.port == 0) listener.port = endpoints_[i].port;
      }
    }
    return out;
  }
  std::vector<metadata::ListenerAddress> out;
  for (size_t i = 0; i < endpoints_.size(); ++i) {
    metadata::ListenerAddress& listener = out.emplace_back();
    listener.name = config_.listeners[i].name;
    listener.protocol = to_string(config_.listeners[i].protocol);
    const std::string& bound = config_.listeners[i].bind.host;
    listener.host = is_any_address(bound) ? reachable_host_ : bound;
    // An IPv4-only listener must not register an IPv6 address. Empty: use the source address.
    if (bound == "0.0.0.0" && listener.host.find(':') != std::string::npos) {
      const auto fits = std::find_if(
          config_.host.interfaces.begin(), config_.host.interfaces.end(),
          [](const InterfaceAddress& one) { return one.host.find(':') == std::string::npos; });
      listener.host = fits == config_.host.interfaces.end() ? "" : fits->host;
    }
    listener.port = endpoints_[i].port;
  }
  // A listener bound to all addresses registers every interface, so that any broker can give a
  // client the address in its network. The first entry of each name serves all other clients.
  const size_t own = out.size();
  for (size_t i = 0; i < own; ++i) {
    if (!is_any_address(config_.listeners[i].bind.host)) continue;
    for (const InterfaceAddress& interface : config_.host.interfaces) {
      if (interface.host == out[i].host) continue;
      metadata::ListenerAddress more = out[i];
      more.host = interface.host;
      out.push_back(std::move(more));
    }
  }
  return out;
}

void Listeners::check_advertised_addresses(const metadata::Image& image) {
  BrokerConfig told = config_;
  const std::string* setting = metadata::advertised_setting(image, config_.node);
  advertised_ = setting == nullptr ? std::string() : *setting;
  if (setting != nullptr) {
    LOG(INFO) << "clients are told that this broker is at " << *setting
              << ", which was set at runtime and overrides its file";
    told.advertised = metadata::read_advertised(*setting);
  }
  check_advertised(told, seams_.transport, seams_.metadata_loop);
}

void Listeners::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  const std::pair own_settings{metadata::ResourceType::kBroker,
                               std::to_string(config_.node.value())};
  if (!delta.whole && !delta.configs.contains(own_settings)) return;
  const std::string* setting = metadata::advertised_setting(image, config_.node);
  if (advertised_ == (setting == nullptr ? "" : *setting)) return;
  LOG_IF(INFO, setting == nullptr) << "advertising the address from the properties file again";
  check_advertised_addresses(image);
}

}  // namespace barnabas::broker
