// DescribeAcls (29), CreateAcls (30) and DeleteAcls (31). The first reads this broker's image. The
// others are forwarded, and complete once this broker enforces the change.

#include <string>
#include <utility>
#include <vector>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/describe_acls.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

constexpr char kNoAuthorizer[] =
    "No authorizer is configured on this broker: set authorizer.class.name to use ACLs.";

// For a DescribeAcls request and for a filter of DeleteAcls.
template <class Fields>
acl::Filter acl_filter_of(const Fields& fields) {
  acl::Filter out{.resource = acl::from_number<acl::Resource>(fields.resource_type_filter),
                  .pattern = acl::from_number<acl::Pattern>(fields.pattern_type_filter),
                  .operation = acl::from_number<acl::Operation>(fields.operation),
                  .effect = acl::from_number<acl::Effect>(fields.permission_type)};
  if (fields.resource_name_filter.has_value()) out.name = *fields.resource_name_filter;
  if (fields.principal_filter.has_value()) out.principal = *fields.principal_filter;
  if (fields.host_filter.has_value()) out.host = *fields.host_filter;
  return out;
}

acl::Acl created_acl(const kafka::CreateAclsRequest::AclCreation& creation) {
  return {.resource = acl::from_number<acl::Resource>(creation.resource_type),
          .name = std::string(creation.resource_name),
          .pattern = acl::from_number<acl::Pattern>(creation.resource_pattern_type),
          .principal = std::string(creation.principal),
          .host = std::string(creation.host),
          .operation = acl::from_number<acl::Operation>(creation.operation),
          .effect = acl::from_number<acl::Effect>(creation.permission_type)};
}

// The entries of a CreateAcls or DeleteAcls request. Only the valid ones are forwarded.
class AclEntries {
 public:
  AclEntries(const Services& services, size_t count) : count_(count) {
    if (services.authorizer == nullptr) {
      whole_ = {ErrorCode::kSecurityDisabled, kNoAuthorizer};
    } else if (count > acl::kMaxAclsPerRequest) {
      whole_ = {ErrorCode::kInvalidRequest,
                "A request has at most " + std::to_string(acl::kMaxAclsPerRequest) + " entries."};
    }
  }

  bool refused() const { return whole_.first != ErrorCode::kNone; }
  // Returns whether to forward the entry.
  bool add(std::string problem) { return problems_.emplace_back(std::move(problem)).empty(); }

  // Fills one result per entry, and returns the first error. `copy` gets the controller's results.
  template <class Result, class Decided, class Copy>
  int16_t fill(const Forwarded& forwarded, const Decided& decided, std::vector<Result>& results,
               Copy copy) const {
    int next = 0;
    results.resize(count_);
    for (size_t i = 0; i < count_; ++i) {
      const auto set = [&](int32_t error, const std::string& message) {
        results[i].error_code = static_cast<int16_t>(error);
        results[i].error_message.reset();
        if (error != 0) results[i].error_message = message;
      };
      if (refused()) {
        set(code(whole_.first), whole_.second);
      } else if (!problems_[i].empty()) {
        set(code(ErrorCode::kInvalidRequest), problems_[i]);
      } else if (next < decided.size()) {
        set(decided[next].error().code(), decided[next].error().message());
        copy(decided[next++], results[i]);
      } else {
        const bool failed = forwarded.error != ErrorCode::kNone;
        set(code(failed ? forwarded.error : ErrorCode::kUnknownServerError), forwarded.message);
      }
    }
    return first_error_of(results);
  }

 private:
  size_t count_;
  std::pair<ErrorCode, std::string> whole_ = {ErrorCode::kNone, ""};
  std::vector<std::string> problems_;
};

void copy_deleted(const proto::DeletedAcls& from,
                  kafka::DeleteAclsResponse::DeleteAclsFilterResult& to) {
  for (const proto::Acl& acl : from.acls()) {
    auto& out = to.matching_acls.emplace_back();
    out.error_message.reset();
    out.resource_type = static_cast<int8_t>(acl.resource_type());
    out.resource_name = acl.resource_name();
    out.pattern_type = static_cast<int8_t>(acl.pattern_type());
    out.principal = acl.principal();
    out.host = acl.host();
    out.operation = static_cast<int8_t>(acl.operation());
    out.permission_type = static_cast<int8_t>(acl.permission_type());
  }
}

}  // namespace

void handle_describe_acls(Services& services, Request request, Responder responder) {
  kafka::DescribeAclsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::DescribeAclsResponse response;
  const acl::Filter filter = acl_filter_of(message);
  const bool disabled = services.authorizer == nullptr;
  if (const std::string why = disabled ? kNoAuthorizer : problem_of(filter); !why.empty()) {
    return responder.send_error<kafka::DescribeAclsResponse>(
        disabled ? ErrorCode::kSecurityDisabled : ErrorCode::kInvalidRequest, why);
  }
  std::shared_ptr<const acl::AclSet> acls;
  services.session.with_image([&](const metadata::Image& image) { acls = image.acls(); });
  response.error_message.reset();
  const acl::Acl* previous = nullptr;
  for (const acl::Acl* acl : acls->select(filter)) {
    if (previous == nullptr || previous->resource != acl->resource || previous->name != acl->name ||
        previous->pattern != acl->pattern) {
      auto& resource = response.resources.emplace_back();
      resource.resource_type = static_cast<int8_t>(acl->resource);
      resource.resource_name = acl->name;
      resource.pattern_type = static_cast<int8_t>(acl->pattern);
    }
    previous = acl;
    auto& out = response.resources.back().acls.emplace_back();
    out.principal = acl->principal;
    out.host = acl->host;
    out.operation = static_cast<int8_t>(acl->operation);
    out.permission_type = static_cast<int8_t>(acl->effect);
  }
  responder.send(response);
}

void handle_create_acls(Services& services, Request request, Responder responder) {
  kafka::CreateAclsRequest message;
  if (!decode(request, message, responder)) return;
  AclEntries entries(services, message.creations.size());
  proto::AdminRequest admin;
  for (const auto& creation : message.creations) {
    if (entries.refused()) break;
    const acl::Acl acl = created_acl(creation);
    if (entries.add(problem_of(acl))) write_fields(acl, *admin.mutable_create_acls()->add_acls());
  }
  auto done = [entries = std::move(entries),
               responder = std::move(responder)](const Forwarded& forwarded) mutable {
    kafka::CreateAclsResponse response;
    const int16_t error = entries.fill(forwarded, forwarded.answer.create_acls().results(),
                                       response.results, [](const auto&, auto&) {});
    responder.send(response, error);
  };
  if (!admin.has_create_acls()) return done({});
  forward(services, request, std::move(admin), kForwardTimeoutMs, std::move(done));
}

void handle_delete_acls(Services& services, Request request, Responder responder) {
  kafka::DeleteAclsRequest message;
  if (!decode(request, message, responder)) return;
  AclEntries entries(services, message.filters.size());
  proto::AdminRequest admin;
  for (const auto& fields : message.filters) {
    if (entries.refused()) break;
    const acl::Filter filter = acl_filter_of(fields);
    if (!entries.add(problem_of(filter))) continue;
    write_fields(filter, *admin.mutable_delete_acls()->add_filters());
  }
  auto done = [entries = std::move(entries),
               responder = std::move(responder)](const Forwarded& forwarded) mutable {
    kafka::DeleteAclsResponse response;
    const int16_t error = entries.fill(forwarded, forwarded.answer.delete_acls().results(),
                                       response.filter_results, copy_deleted);
    responder.send(response, error);
  };
  if (!admin.has_delete_acls()) return done({});
  forward(services, request, std::move(admin), kForwardTimeoutMs, std::move(done));
}

}  // namespace barnabas::api
