// A gRPC server for streams of the transport's channels, unary calls and watches.

#pragma once

#include <grpcpp/grpcpp.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/grpc/grpc_link.h"
#include "common/limits/fair_runner.h"

namespace barnabas {

const char* method_of(Channel channel);

// The handlers of calls, by service.
struct UnaryService {
  std::shared_ptr<FairRunner> runner;
  std::shared_ptr<GrpcTransport::Unary> handler;
  bool is_stream;  // the next request follows the response
  GrpcTransport::Admit admit = nullptr;
};
using UnaryServices = std::map<std::string, UnaryService>;

// The handlers of watches, by method.
struct WatchedMethod {
  std::shared_ptr<FairRunner> runner;
  std::shared_ptr<GrpcTransport::Watch> handler;
};
using WatchedMethods = std::map<std::string, WatchedMethod>;

absl::StatusOr<std::unique_ptr<Listening>> listen_grpc(const Endpoint& at,
                                                       std::vector<Channel> channels,
                                                       std::vector<Executor*> loops,
                                                       const GrpcOptions& options,
                                                       UnaryServices unary, WatchedMethods watched,
                                                       Transport::Accept accept);

}  // namespace barnabas
