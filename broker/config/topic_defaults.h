// Tells the controllers the topic defaults in this broker's file (metadata/default_layers.h) and
// the other lines that they act on (metadata/settings/published_keys.h). Finds the lines without
// effect.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"

namespace barnabas::broker {

// Returns nullopt if the image is up to date.
std::optional<proto::AdminRequest> publish_topic_defaults(const metadata::Image& image,
                                                          const BrokerConfig& config);

// One warning for each line that another value overrides, with the remedy.
std::vector<std::string> shadowed_lines(const metadata::Image& image, const BrokerConfig& config);

}  // namespace barnabas::broker
