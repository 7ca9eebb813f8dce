// The parts of a properties file that brokers and controllers read alike.

#pragma once

#include <string_view>

#include "common/config/config_reader.h"
#include "metadata/image.h"

namespace barnabas::metadata {

// Returns the topic defaults by their broker-level keys, with Kafka's synonyms resolved:
// log.retention.ms wins over .minutes and .hours. `lines` gets "FILE:LINE: TEXT" for each.
ConfigMap read_topic_defaults(ConfigReader& reader, ConfigMap& lines);

enum class NodeRole { kBroker, kController };

// For a key that a node of this role does not read. Warns and returns true if the other role reads
// it, or if it asks for something that Barnabas does not do.
bool warn_if_without_effect(ConfigReader& reader, std::string_view key, NodeRole role);

}  // namespace barnabas::metadata
