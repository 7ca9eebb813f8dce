// A broker's settings for tiered storage.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/clock.h"
#include "common/config/config_reader.h"

namespace barnabas::broker {

struct TierSettings {
  std::string url;  // s3://BUCKET/PREFIX or file:///DIR; empty: tiered storage is disabled
  // As in storage::s3::Settings.
  std::string endpoint;
  std::string region;  // empty: the environment's, or us-east-1
  std::optional<bool> path_style;
  std::string encryption;
  std::string kms_key;
  // Empty: the credentials come from the sources of the AWS SDKs.
  std::string access_key;
  std::string secret_key;
  std::string truststore;  // a PEM file; empty: the system's CAs

  int copier_threads = 4;
  int reader_threads = 8;
  int64_t copy_bytes_per_second = INT64_MAX;
  size_t cache_bytes = size_t{64} << 20;

  // No setting changes these named limits. The simulator lowers them.
  size_t object_bytes = size_t{32} << 20;  // each copier thread holds one object in memory
  size_t block_bytes = size_t{4} << 20;    // the unit of reads and checksums
  // A PUT that has failed may take effect this much later.
  Duration late_put_limit = std::chrono::minutes(10);
  Duration sweep_interval{std::chrono::hours(6)};  // of a partition that does not change

  bool enabled() const { return !url.empty(); }
  friend bool operator==(const TierSettings&, const TierSettings&) = default;
};

TierSettings read_tier_settings(ConfigReader& reader);

}  // namespace barnabas::broker
