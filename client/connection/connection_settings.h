// How to reach a cluster. Every client takes this struct and opens its connections in one place:
//
//   Kafka protocol   Connection::connect()   connection.cc
//   gRPC             GrpcController          admin_grpc.cc
//   librdkafka       open_kafka()            kafka_client.cc

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/connection/cluster_pin.h"
#include "common/security_protocol.h"
#include "common/tls_settings.h"
#include "security/sasl/settings.h"

namespace barnabas::client {

inline constexpr char kDefaultBootstrap[] = "localhost:9092";

struct ConnectionSettings {
  std::string bootstrap = {};                 // brokers, as "HOST:PORT,..."
  std::vector<std::string> controllers = {};  // HOST:PORT each
  std::string client_id = "barnabas-cli";     // Kafka's client.id
  sasl::ClientSettings sasl = {};
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;  // security.protocol
  // controller.security.protocol, for clusters whose controllers differ from their brokers.
  std::optional<SecurityProtocol> controller_protocol = {};
  TlsSettings tls = {};  // filled by apply_tls_setting()
  // The user did not name `controllers`, so a broker may relay admin requests (broker_relay.h).
  bool controllers_are_guessed = false;
  // `bootstrap` comes from a weaker source than `controllers`, and may be another cluster's. Use it
  // only after identify_cluster().
  bool controllers_name_the_cluster = false;
  // That source lists these controllers too, so `bootstrap` also applies while none responds.
  bool brokers_need_no_controller = false;
  // Copies of these settings share it.
  std::shared_ptr<ClusterPin> cluster = std::make_shared<ClusterPin>();

  bool controllers_use_tls() const { return uses_tls(controller_protocol.value_or(protocol)); }
};

}  // namespace barnabas::client
