#include "broker/config/listener_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/config/listener_security.h"
#include "common/config/listener_keys.h"
#include "common/tls/config.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/server_config.h"

namespace barnabas::broker {
namespace {

std::optional<uint16_t> parse_port(std::string_view text) {
  int port = -1;
  if (!absl::SimpleAtoi(absl::string_view(text.data(), text.size()), &port)) return std::nullopt;
  if (port < 0 || port > 65535) return std::nullopt;
  return static_cast<uint16_t>(port);
}

struct NamedEndpoint {
  std::string name;
  Endpoint endpoint;
};

// NAME://host:port, with an empty host for all addresses and [..] around IPv6.
std::optional<NamedEndpoint> parse_listener(const std::string& text) {
  const size_t colon = text.find("://");
  if (colon == std::string::npos || colon == 0) return std::nullopt;
  NamedEndpoint out;
  out.name = text.substr(0, colon);
  const std::string address = text.substr(colon + 3);
  const size_t last = address.rfind(':');
  if (last == std::string::npos) return std::nullopt;
  const auto port = parse_port(std::string_view(address).substr(last + 1));
  if (!port.has_value()) return std::nullopt;
  out.endpoint.port = *port;
  out.endpoint.host = address.substr(0, last);
  if (out.endpoint.host.size() > 2 && out.endpoint.host.front() == '[') {
    out.endpoint.host = out.endpoint.host.substr(1, out.endpoint.host.size() - 2);
  }
  return out;
}

std::map<std::string, std::string> protocol_map(ConfigReader& reader) {
  std::map<std::string, std::string> out;
  for (const ProtocolMapping& own : parse_protocol_map(BrokerConfig::kProtocolMap.default_value)) {
    out[own.listener] = own.protocol;
  }
  std::set<std::string> seen;
  for (const ProtocolMapping& mapping : parse_protocol_map(reader.text(kProtocolMapKey, ""))) {
    if (!mapping.well_formed) {
      reader.fail(kProtocolMapKey,
                  absl::StrCat("\"", mapping.text, "\" is not of the form NAME:PROTOCOL"));
      continue;
    }
    if (!seen.insert(mapping.listener).second) {
      reader.fail(kProtocolMapKey,
                  absl::StrCat("the listener ", mapping.listener, " is listed twice"));
    }
    out[mapping.listener] = mapping.protocol;
  }
  return out;
}

void read_listeners(ConfigReader& reader, BrokerConfig& out) {
  const std::map<std::string, std::string> protocols = protocol_map(reader);
  const std::vector<std::string> texts = reader.list(BrokerConfig::kListeners);
  if (texts.empty())
    reader.fail("listeners", "there must be one, as in PLAINTEXT://127.0.0.1:9092");
  const std::vector<std::string> of_controllers =
      reader.list(BrokerConfig::kControllerListenerNames);
  std::set<std::string> names;
  std::set<std::pair<uint16_t, bool>> ports;  // an IPv4 and an IPv6 address may share a port
  for (const std::string& text : texts) {
    const auto parsed = parse_listener(text);
    if (!parsed.has_value()) {
      return reader.fail("listeners", absl::StrCat("\"", text,
                                                   "\" is not of the form NAME://host:port, as in "
                                                   "PLAINTEXT://127.0.0.1:9092"));
    }
    ListenerConfig& listener = out.listeners.emplace_back();
    listener.name = parsed->name;
    listener.bind = parsed->endpoint;
    const std::string host = listener.bind.host.empty() ? "*" : listener.bind.host;
    if (!names.insert(listener.name).second) {
      reader.fail("listeners", absl::StrCat("the name ", listener.name, " is listed twice"));
    }
    if (std::find(of_controllers.begin(), of_controllers.end(), listener.name) !=
        of_controllers.end()) {
      reader.contradict("listeners", "controller.listener.names",
                        absl::StrCat("the listener ", listener.name,
                                     " is a controller listener, which does not serve Kafka "
                                     "clients. Move it to the file of barnabas-controller"));
      continue;
    }
    const bool is_ipv6 = host.find(':') != std::string::npos && host != "::";
    if (listener.bind.port != 0 && !ports.emplace(listener.bind.port, is_ipv6).second) {
      reader.fail("listeners", absl::StrCat("the port ", listener.bind.port, " is listed twice"));
    }
    const auto protocol = protocols.find(listener.name);
    if (protocol == protocols.end()) {
      return reader.fail(
          "listeners", absl::StrCat("the listener ", listener.name, " has no protocol: add ",
                                    listener.name, ":PLAINTEXT to listener.security.protocol.map"));
    }
    const auto known = parse_security_protocol(protocol->second);
    if (!known.has_value()) {
      return reader.fail(
          kProtocolMapKey,
          absl::StrCat(protocol->second, " is not PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
    }
    listener.protocol = *known;
    if (listener.protocol != SecurityProtocol::kPlaintext ||
        is_loopback_address(listener.bind.host))
      continue;
    if (!out.allow_insecure_listener) {
      reader.fail("listeners",
                  absl::StrCat("any client that reaches ", host, ":", listener.bind.port,
                               " can read, write and delete everything, as there is no encryption "
                               "and no password. If that network is private, write "
                               "allow.insecure.listener=true; else use SSL or bind to 127.0.0.1"));
      continue;
    }
    out.remarks.push_back(absl::StrCat("the listener ", listener.name, " on ", host, ":",
                                       listener.bind.port,
                                       " is open to any client that reaches it, without encryption "
                                       "or password (allow.insecure.listener=true)"));
  }
}

// The endpoint exposes topic and group names, so it needs allow.insecure.listener like a listener.
void read_metrics_address(ConfigReader& reader, BrokerConfig& out) {
  const std::string text = reader.text(BrokerConfig::kMetricsAddress);
  if (text.empty()) return;
  const auto endpoint = parse_endpoint(text);
  if (!endpoint.ok()) {
    return reader.fail("metrics.address", absl::StrCat("\"", text,
                                                       "\" is not HOST:PORT, as in "
                                                       "127.0.0.1:9700 (port 0: a free one)"));
  }
  out.metrics_address = *endpoint;
  if (is_loopback_address(endpoint->host) || out.metrics_tls.has_value()) return;
  if (!out.allow_insecure_listener) {
    return reader.fail(
        "metrics.address",
        absl::StrCat("any client that reaches ", text,
                     " sees the names of topics and groups, without a password. If that network is "
                     "private, write allow.insecure.listener=true; else use 127.0.0.1"));
  }
  out.remarks.push_back(
      absl::StrCat("metrics and health at ", text,
                   " are open to any client that reaches them (allow.insecure.listener=true)"));
}

void read_advertised_map(ConfigReader& reader, BrokerConfig& out) {
  auto rules = parse_advertised_map(reader.text(BrokerConfig::kAdvertisedMap));
  if (!rules.ok()) return reader.fail("advertised.map", std::string(rules.status().message()));
  out.advertised_map = *std::move(rules);
  if (!out.advertised_map.empty() && !out.advertised.empty()) {
    reader.contradict("advertised.map", "advertised.listeners",
                      "both set the advertised addresses; the map may name auto for some networks");
  }
}

// An advertised listener without a host means the machine's name, as in Kafka. A listener that is
// bound to one address is reachable only there.
std::string default_host(const BrokerConfig& config, const std::string& name) {
  for (const ListenerConfig& listener : config.listeners) {
    const std::string& host = listener.bind.host;
    if (listener.name == name && !host.empty() && host != "0.0.0.0" && host != "::") return host;
  }
  return read_host_facts().name;
}

void read_advertised(ConfigReader& reader, BrokerConfig& out) {
  const std::vector<std::string> texts = reader.list(BrokerConfig::kAdvertisedListeners);
  if (texts.empty() || (texts.size() == 1 && texts[0] == "auto")) return;
  std::set<std::string> names;
  for (const std::string& text : texts) {
    auto parsed = parse_listener(text);
    if (!parsed.has_value()) {
      return reader.fail("advertised.listeners",
                         absl::StrCat("\"", text, "\" is not of the form NAME://host:port"));
    }
    if (parsed->endpoint.host.empty()) parsed->endpoint.host = default_host(out, parsed->name);
    if (parsed->endpoint.host.empty() || parsed->endpoint.host == "0.0.0.0") {
      reader.fail("advertised.listeners",
                  "no client can connect to 0.0.0.0; name the host as clients see it, or write "
                  "advertised.listeners=auto");
    }
    names.insert(parsed->name);
    out.advertised.push_back({parsed->name, parsed->endpoint.host, parsed->endpoint.port, ""});
    const bool known = std::any_of(out.listeners.begin(), out.listeners.end(),
                                   [&](const auto& own) { return own.name == parsed->name; });
    if (!known) {
      reader.contradict("advertised.listeners", "listeners",
                        absl::StrCat("no listener is named ", parsed->name));
    }
  }
  for (const ListenerConfig& listener : out.listeners) {
    if (!names.contains(listener.name)) {
      reader.contradict("advertised.listeners", "listeners",
                        absl::StrCat("the listener ", listener.name, " is not advertised"));
    }
  }
}

}  // namespace

void read_listener_settings(ConfigReader& reader, BrokerConfig& out) {
  read_listeners(reader, out);
  read_listener_security(reader, out);
  read_metrics_address(reader, out);
  read_advertised(reader, out);
  read_advertised_map(reader, out);
}

void read_sasl(ConfigReader& reader, BrokerConfig& out) {
  std::vector<std::string> names;
  for (const ListenerConfig& listener : out.listeners) {
    if (uses_sasl(listener.protocol)) names.push_back(listener.name);
  }
  out.sasl = sasl::read_server_settings(
      reader, names, out.metrics_tls.has_value() || out.registry.reads_logins(),
      out.controller_login.has_value() ? out.controller_listener : "");
  for (const ListenerConfig& listener : out.listeners) {
    if (listener.protocol != SecurityProtocol::kSaslPlaintext || out.allow_insecure_listener ||
        is_loopback_address(listener.bind.host) ||
        std::ranges::all_of(out.sasl.listeners[listener.name].mechanisms, [](sasl::Mechanism one) {
          return sasl::hash_of(one).has_value() || one == sasl::Mechanism::kGssapi;
        })) {
      continue;
    }
    reader.fail(
        "listeners",
        absl::StrCat(
            "PLAIN and OAUTHBEARER would send secrets unencrypted to the listener ", listener.name,
            ". Use SASL_SSL or only SCRAM and GSSAPI, or write allow.insecure.listener=true"));
  }
}

}  // namespace barnabas::broker
