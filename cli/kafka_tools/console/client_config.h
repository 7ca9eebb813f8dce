// The client properties of a tool, under the names of Kafka's Java clients.

#pragma once

#include <map>
#include <ostream>
#include <string>

#include "cli/kafka_tools/framework/problems.h"
#include "client/connection/connection_settings.h"

namespace barnabas::cli::kafka_tools {

using JavaProperties = std::map<std::string, std::string>;

enum class ClientRole { kProducer = 1, kConsumer = 2 };

// Properties that have passed Java's checks. Booleans and choices are in lower case.
struct ClientConfig {
  client::ConnectionSettings connection;  // bootstrap.servers, client.id, TLS and SASL
  JavaProperties java;
  JavaProperties rdkafka;  // those that only librdkafka has

  std::string text(const std::string& key, const std::string& otherwise = "") const;
  int64_t number(const std::string& key, int64_t otherwise) const;
};

// Java's name for a property that librdkafka names differently. Other names stay.
std::string java_property_name(const std::string& key);

// Drops the properties of other roles. Warns on `err` about unknown properties and plugins.
Result<ClientConfig> client_config(ClientRole role, const JavaProperties& properties,
                                   std::ostream& err);

Problem invalid_property(const std::string& key, const std::string& value,
                         const std::string& reason);
void warn_about_class(std::ostream& err, const std::string& key, const std::string& name);

}  // namespace barnabas::cli::kafka_tools
