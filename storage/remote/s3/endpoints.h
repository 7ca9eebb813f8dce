// Chooses the servers for S3 and STS from a broker's settings and the AWS variables.

#pragma once

#include <string>
#include <string_view>

#include "storage/remote/s3/environment.h"

namespace barnabas::storage::s3 {

// In place of an endpoint's URL: the variables choose it.
inline constexpr std::string_view kEndpointFromEnvironment = "environment";

struct AmazonHosts {
  bool fips = false;
  bool dual_stack = false;
};

// Amazon's endpoint in the region.
std::string s3_url(const std::string& region, AmazonHosts hosts);

struct Endpoints {
  std::string s3 = {};  // empty: Amazon's
  AmazonHosts hosts = {};
  std::string sts = {};  // unless AWS_ENDPOINT_URL_STS is set; empty: there is none
  // A variable that asks for another server than `s3`, while no setting says which is meant.
  std::string ignored_variable = {};
};

// `endpoint` is a URL, kEndpointFromEnvironment or empty. An empty one stays Amazon's usual
// endpoint whatever the variables say, because a store that is in use must not move.
Endpoints choose_endpoints(const std::string& endpoint, const std::string& region,
                           const Environment& environment);

}  // namespace barnabas::storage::s3
