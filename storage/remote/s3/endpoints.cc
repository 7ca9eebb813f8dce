#include "storage/remote/s3/endpoints.h"

#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>

#include "security/web/url.h"

namespace barnabas::storage::s3 {
namespace {

constexpr char kFipsVariable[] = "AWS_USE_FIPS_ENDPOINT";
constexpr char kDualStackVariable[] = "AWS_USE_DUALSTACK_ENDPOINT";

struct AwsPartition {
  const char* region_prefix;
  const char* domain;
  const char* dual_stack_domain;
};

constexpr AwsPartition kAwsPartitions[] = {
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"", "amazonaws.com", "api.aws"},
};

const AwsPartition& aws_partition_of(const std::string& region) {
  return *std::ranges::find_if(kAwsPartitions, [&](const AwsPartition& partition) {
    return region.starts_with(partition.region_prefix);
  });
}

std::string sts_url(const std::string& region, AmazonHosts hosts) {
  const AwsPartition& partition = aws_partition_of(region);
  // GovCloud's usual host is its FIPS host.
  const bool fips = hosts.fips && (hosts.dual_stack || !region.starts_with("us-gov-"));
  return absl::StrCat("https://sts", fips ? "-fips." : ".", region, ".",
                      hosts.dual_stack ? partition.dual_stack_domain : partition.domain);
}

// A VPC or FIPS endpoint is one. A server on one of Amazon's machines is not.
bool is_amazon_s3(const std::string& host, const std::string& region) {
  return host.ends_with(absl::StrCat(".", aws_partition_of(region).domain)) &&
         RE2::PartialMatch(host, R"((^|\.)s3(-fips)?\.)");
}

}  // namespace

std::string s3_url(const std::string& region, AmazonHosts hosts) {
  return absl::StrCat("https://s3", hosts.fips ? "-fips." : ".",
                      hosts.dual_stack ? "dualstack." : "", region, ".",
                      aws_partition_of(region).domain);
}

Endpoints choose_endpoints(const std::string& endpoint, const std::string& region,
                           const Environment& environment) {
  const auto url_in = [&](const char* name) {
    return is_true(environment, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")
               ? ""
               : value_of(environment, name);
  };
  Endpoints out;
  if (endpoint.empty()) {
    for (const char* name : {kDualStackVariable, kFipsVariable}) {
      if (is_true(environment, name)) out.ignored_variable = name;
    }
    for (const char* name : {"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"}) {
      if (!url_in(name).empty()) out.ignored_variable = name;
    }
    out.sts = sts_url(region, {});
    return out;
  }
  out.hosts = {is_true(environment, kFipsVariable), is_true(environment, kDualStackVariable)};
  out.sts = url_in("AWS_ENDPOINT_URL");
  out.s3 = endpoint == kEndpointFromEnvironment ? url_in("AWS_ENDPOINT_URL_S3") : endpoint;
  if (out.s3.empty()) out.s3 = out.sts;
  const std::string host = web::parse_url(out.s3).value_or(web::Url()).host();
  out.hosts.fips = out.hosts.fips || host.find("s3-fips.") != host.npos;
  if (out.sts.empty() && (out.s3.empty() || is_amazon_s3(host, region))) {
    out.sts = sts_url(region, out.hosts);
  }
  return out;
}

}  // namespace barnabas::storage::s3
