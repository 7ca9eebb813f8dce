#include "cli/kafka_tools/acl_requests.h"

#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/describe_acls.h"

namespace barnabas::cli::kafka_tools {
namespace {

template <class Fields>
void write_acl_filter(const acl::Filter& filter, Fields& out) {
  out.resource_type_filter = static_cast<int8_t>(filter.resource);
  out.resource_name_filter = filter.name;
  out.pattern_type_filter = static_cast<int8_t>(filter.pattern);
  out.principal_filter = filter.principal;
  out.host_filter = filter.host;
  out.operation = static_cast<int8_t>(filter.operation);
  out.permission_type = static_cast<int8_t>(filter.effect);
}

template <class Response>
Result<void> check_response(const Response& result) {
  return check_code(error_of(result), result.error_message);
}

}  // namespace

Result<std::set<acl::Acl>> describe_acls(WireCluster& cluster, const acl::Filter& filter) {
  kafka::DescribeAclsRequest request;
  write_acl_filter(filter, request);
  TRY_ASSIGN(const auto response,
             as_result(cluster.pool().ask<kafka::DescribeAclsResponse>(request)));
  TRY(check_response(response.body));
  std::set<acl::Acl> out;
  for (const auto& resource : response.body.resources) {
    for (const auto& entry : resource.acls) {
      out.insert({acl::from_number<acl::Resource>(resource.resource_type),
                  std::string(resource.resource_name),
                  acl::from_number<acl::Pattern>(resource.pattern_type),
                  std::string(entry.principal), std::string(entry.host),
                  acl::from_number<acl::Operation>(entry.operation),
                  acl::from_number<acl::Effect>(entry.permission_type)});
    }
  }
  return out;
}

Result<void> create_acls(WireCluster& cluster, const std::set<acl::Acl>& acls) {
  kafka::CreateAclsRequest request;
  for (const acl::Acl& one : acls) {
    auto& out = request.creations.emplace_back();
    out.resource_type = static_cast<int8_t>(one.resource);
    out.resource_name = one.name;
    out.resource_pattern_type = static_cast<int8_t>(one.pattern);
    out.principal = one.principal;
    out.host = one.host;
    out.operation = static_cast<int8_t>(one.operation);
    out.permission_type = static_cast<int8_t>(one.effect);
  }
  TRY_ASSIGN(const auto response,
             as_result(cluster.pool().ask<kafka::CreateAclsResponse>(request)));
  for (const auto& result : response.body.results) TRY(check_response(result));
  return {};
}

Result<void> delete_acls(WireCluster& cluster, const std::vector<acl::Filter>& filters) {
  kafka::DeleteAclsRequest request;
  for (const acl::Filter& filter : filters)
    write_acl_filter(filter, request.filters.emplace_back());
  TRY_ASSIGN(const auto response,
             as_result(cluster.pool().ask<kafka::DeleteAclsResponse>(request)));
  for (const auto& result : response.body.filter_results) {
    TRY(check_response(result));
    for (const auto& matching : result.matching_acls) TRY(check_response(matching));
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
