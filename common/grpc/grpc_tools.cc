#include "common/grpc/grpc_tools.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <memory>
#include <set>
#include <utility>

#include "common/grpc/grpc_health.pb.h"
#include "common/grpc/grpc_reflection.pb.h"
#include "common/grpc/grpc_reflection_v1alpha.pb.h"

namespace barnabas {
namespace {

namespace reflection = grpc::reflection::v1;
using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;
using google::protobuf::FileDescriptorProto;

using HealthResponse = grpc::health::v1::HealthCheckResponse;
using HealthState = HealthResponse::ServingStatus;

constexpr Duration kHealthPollInterval = std::chrono::milliseconds(250);
constexpr size_t kWatchersMax = 1'000;
constexpr char kHealth[] = "grpc.health.v1.Health";
constexpr char kReflection[] = "grpc.reflection.v1.ServerReflection";
constexpr char kReflectionAlpha[] = "grpc.reflection.v1alpha.ServerReflection";

const DescriptorPool& pool() { return *DescriptorPool::generated_pool(); }

void set_error(absl::StatusCode code, std::string message,
               reflection::ServerReflectionResponse& response) {
  response.mutable_error_response()->set_error_code(static_cast<int>(code));
  response.mutable_error_response()->set_error_message(std::move(message));
}

// The file after all that it imports.
void add_file(const FileDescriptor& file, std::set<const FileDescriptor*>& added,
              reflection::FileDescriptorResponse& out) {
  if (!added.insert(&file).second) return;
  for (int i = 0; i < file.dependency_count(); ++i) add_file(*file.dependency(i), added, out);
  FileDescriptorProto proto;
  file.CopyTo(&proto);
  out.add_file_descriptor_proto(proto.SerializeAsString());
}

void answer_file(const FileDescriptor* file, const std::string& asked,
                 reflection::ServerReflectionResponse& response) {
  if (file == nullptr) {
    return set_error(absl::StatusCode::kNotFound, absl::StrCat(asked, " is not known here"),
                     response);
  }
  std::set<const FileDescriptor*> added;
  add_file(*file, added, *response.mutable_file_descriptor_response());
}

void answer_extensions(const std::string& type, reflection::ServerReflectionResponse& response) {
  if (pool().FindMessageTypeByName(type) == nullptr) {
    return set_error(absl::StatusCode::kNotFound, absl::StrCat(type, " is not known here"),
                     response);
  }
  // proto3 has none.
  response.mutable_all_extension_numbers_response()->set_base_type_name(type);
}

reflection::ServerReflectionResponse answer(const reflection::ServerReflectionRequest& request,
                                            const std::vector<std::string>& services) {
  using Request = reflection::ServerReflectionRequest;
  reflection::ServerReflectionResponse response;
  response.set_valid_host(request.host());
  *response.mutable_original_request() = request;
  switch (request.message_request_case()) {
    case Request::kListServices:
      response.mutable_list_services_response();
      for (const std::string& name : services) {
        response.mutable_list_services_response()->add_service()->set_name(name);
      }
      break;
    case Request::kFileByFilename:
      answer_file(pool().FindFileByName(request.file_by_filename()), request.file_by_filename(),
                  response);
      break;
    case Request::kFileContainingSymbol:
      answer_file(pool().FindFileContainingSymbol(request.file_containing_symbol()),
                  request.file_containing_symbol(), response);
      break;
    case Request::kAllExtensionNumbersOfType:
      answer_extensions(request.all_extension_numbers_of_type(), response);
      break;
    case Request::kFileContainingExtension:
      set_error(absl::StatusCode::kNotFound, "there are no extensions here", response);
      break;
    case Request::MESSAGE_REQUEST_NOT_SET:
      set_error(absl::StatusCode::kInvalidArgument, "the request is empty", response);
      break;
  }
  return response;
}

// On its loop only. It looks at what it tells at regular times, as long as anybody watches.
class Health : public std::enable_shared_from_this<Health> {
 public:
  Health(Executor& loop, IsServing is_serving) : loop_(loop), is_serving_(std::move(is_serving)) {}

  absl::StatusOr<std::string> check(const Buffer& bytes) {
    const auto service = service_in(bytes);
    if (!service.ok()) return service.status();
    const HealthState state = state_of(*service);
    if (state == HealthResponse::SERVICE_UNKNOWN) {
      return absl::NotFoundError(absl::StrCat("there is no service ", *service));
    }
    return response(state);
  }

  void watch(const Buffer& bytes, std::shared_ptr<GrpcTransport::Watcher> watcher) {
    auto service = service_in(bytes);
    if (!service.ok()) return watcher->end(service.status());
    if (watchers_.size() >= kWatchersMax) {
      return watcher->end(absl::ResourceExhaustedError(
          absl::StrCat("this process serves ", kWatchersMax, " watchers already; use Check")));
    }
    const HealthState state = state_of(*service);
    watcher->tell(response(state));
    watchers_.push_back({*std::move(service), state, std::move(watcher)});
    if (watchers_.size() == 1) schedule_health_poll();
  }

 private:
  struct Watching {
    std::string service;
    HealthState told;
    std::shared_ptr<GrpcTransport::Watcher> watcher;
  };

  static absl::StatusOr<std::string> service_in(const Buffer& bytes) {
    grpc::health::v1::HealthCheckRequest request;
    if (request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return request.service();
    }
    return absl::InvalidArgumentError("the request is not a valid HealthCheckRequest");
  }

  static std::string response(HealthState state) {
    HealthResponse out;
    out.set_status(state);
    return out.SerializeAsString();
  }

  HealthState state_of(const std::string& service) {
    const std::optional<bool> serving = is_serving_(service);
    if (!serving.has_value()) return HealthResponse::SERVICE_UNKNOWN;
    return *serving ? HealthResponse::SERVING : HealthResponse::NOT_SERVING;
  }

  void schedule_health_poll() {
    loop_.after(kHealthPollInterval, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->notify_watchers();
    });
  }

  void notify_watchers() {
    std::erase_if(watchers_, [](const Watching& one) { return one.watcher->is_gone(); });
    for (Watching& one : watchers_) {
      const HealthState state = state_of(one.service);
      if (state == one.told) continue;
      one.told = state;
      one.watcher->tell(response(state));
    }
    if (!watchers_.empty()) schedule_health_poll();
  }

  Executor& loop_;
  IsServing is_serving_;
  std::vector<Watching> watchers_;
};

}  // namespace

void serve_grpc_health(GrpcTransport& transport, Executor& loop, IsServing is_serving) {
  const auto health = std::make_shared<Health>(loop, std::move(is_serving));
  transport.serve(kHealth, loop,
                  [health](const Caller&, const std::string& method, const Buffer& request,
                           GrpcTransport::Respond respond) {
                    if (method == "Check") return respond(health->check(request));
                    respond(absl::UnimplementedError(absl::StrCat("no method ", method, " here")));
                  });
  transport.watch(absl::StrCat("/", kHealth, "/Watch"), loop,
                  [health](const Buffer& request, std::shared_ptr<GrpcTransport::Watcher> watcher) {
                    health->watch(request, std::move(watcher));
                  });
}

void serve_grpc_reflection(GrpcTransport& transport, Executor& loop,
                           std::vector<std::string> services) {
  // Without a use of its own the linker would drop the older one's descriptors.
  grpc::reflection::v1alpha::ServerReflectionRequest::descriptor();
  services.insert(services.end(), {kHealth, kReflection, kReflectionAlpha});
  for (const std::string& name : services) {
    CHECK(pool().FindServiceByName(name) != nullptr) << name << " is not linked in";
  }
  for (const char* const service : {kReflection, kReflectionAlpha}) {
    transport.converse(
        service, loop,
        [services](const Caller&, const std::string& method, const Buffer& bytes,
                   GrpcTransport::Respond respond) {
          reflection::ServerReflectionRequest request;
          if (method != "ServerReflectionInfo") {
            return respond(absl::UnimplementedError(absl::StrCat("no method ", method, " here")));
          }
          if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
            return respond(
                absl::InvalidArgumentError("the request is not a valid ServerReflectionRequest"));
          }
          respond(answer(request, services).SerializeAsString());
        });
  }
}

}  // namespace barnabas
