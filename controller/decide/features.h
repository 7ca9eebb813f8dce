// Feature levels. `metadata.version` says which records may be written; it is finalized by the
// first active controller of a cluster.

#pragma once

#include <map>
#include <string>

#include "controller/decide/rules/decided.h"
#include "metadata/feature_levels.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

using metadata::kMetadataVersion;
using metadata::kNewestMetadataVersion;
using metadata::kOldestMetadataVersion;

// A broker must support every finalized level. If it does not list a feature, it is assumed to
// support that feature up to level 1.
Failure check_features(const metadata::Image& image, const proto::Register& command);
Failure check_features(const metadata::Image& image, const metadata::BrokerImage& broker);

// Whether the registration supports no level at all. A broker sends it to learn the cluster's level
// from the refusal, before it migrates its directories.
bool is_level_query(const proto::Register& command);

// The first decision of a new cluster: the feature level, and the topic defaults in this
// controller's file. Empty if the cluster already has a `metadata.version`.
proto::Decision decide_bootstrap(const metadata::Image& image,
                                 const std::map<std::string, std::string>& broker_defaults,
                                 int32_t initial = kNewestMetadataVersion);

}  // namespace barnabas::controller
