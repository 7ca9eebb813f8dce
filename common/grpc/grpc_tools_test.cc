#include "common/grpc/grpc_tools.h"

#include <gmock/gmock.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/grpc/grpc_health.pb.h"
#include "common/grpc/grpc_reflection.pb.h"
#include "common/grpc/grpc_reflection_v1alpha.pb.h"
#include "common/net/event_loop.h"

namespace barnabas {
namespace {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;
using testing::Contains;
using testing::ElementsAre;

constexpr char kCheck[] = "/grpc.health.v1.Health/Check";

// A client that knows the methods by name only, one completion at a time.
class Client {
 public:
  explicit Client(const Endpoint& to)
      : stub_(grpc::CreateChannel(to_string(to), grpc::InsecureChannelCredentials())) {}

  template <class Request, class Response>
  class Stream {
   public:
    Stream(grpc::GenericStub& stub, const std::string& method)
        : call_((context_.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(30)),
                 stub.PrepareCall(&context_, method, &queue_))) {
      call_->StartCall(this);
      next();
    }
    ~Stream() {
      context_.TryCancel();
      queue_.Shutdown();
      void* tag = nullptr;
      bool ok = false;
      while (queue_.Next(&tag, &ok)) {
      }
    }
    void send(const Request& request) { send_bytes(request.SerializeAsString()); }
    void send_bytes(const std::string& bytes) {
      const grpc::Slice slice(bytes);
      call_->Write(grpc::ByteBuffer(&slice, 1), this);
      EXPECT_TRUE(next());
    }
    void no_more() {
      call_->WritesDone(this);
      next();
    }
    std::optional<Response> receive() {
      grpc::ByteBuffer bytes;
      call_->Read(&bytes, this);
      if (!next()) return std::nullopt;
      std::vector<grpc::Slice> slices;
      EXPECT_TRUE(bytes.Dump(&slices).ok());
      std::string flat;
      for (const grpc::Slice& slice : slices) flat.append(slice.begin(), slice.end());
      Response response;
      EXPECT_TRUE(response.ParseFromString(flat));
      return response;
    }
    grpc::Status finish() {
      grpc::Status status;
      call_->Finish(&status, this);
      next();
      return status;
    }

   private:
    bool next() {
      void* tag = nullptr;
      bool ok = false;
      return queue_.Next(&tag, &ok) && ok;
    }

    grpc::ClientContext context_;
    grpc::CompletionQueue queue_;
    std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  };

  template <class Request, class Response>
  std::unique_ptr<Stream<Request, Response>> open(const std::string& method) {
    return std::make_unique<Stream<Request, Response>>(stub_, method);
  }

 private:
  grpc::GenericStub stub_;
};

class GrpcTools : public testing::Test {
 protected:
  GrpcTools() {
    serve_grpc_health(transport_, loop_.loop(), [this](const std::string& service) {
      EXPECT_TRUE(loop_.loop().here());
      ++asked_;
      asked_.notify_all();
      if (service.empty()) return std::optional<bool>(serving_);
      if (service == "castle.Landlady" && landlady_) return std::optional<bool>(true);
      return service == "castle.Messenger" ? std::optional<bool>(true) : std::nullopt;
    });
    serve_grpc_reflection(transport_, loop_.loop(), {});
    auto listening = transport_.listen({"127.0.0.1", 0}, {Channel::kRaft}, {&loop_.loop()},
                                       [](Channel, const LinkPtr&) {});
    EXPECT_TRUE(listening.ok()) << listening.status();
    listening_ = *std::move(listening);
    client_ = std::make_unique<Client>(listening_->endpoint());
  }

  std::pair<grpc::Status, HealthCheckResponse> check(const std::string& service,
                                                     const std::string& method = kCheck) {
    const auto call = client_->open<HealthCheckRequest, HealthCheckResponse>(method);
    HealthCheckRequest request;
    request.set_service(service);
    call->send(request);
    call->no_more();
    const auto response = call->receive();
    return {call->finish(), response.value_or(HealthCheckResponse())};
  }

  LoopThread loop_{"loop"};
  GrpcTransport transport_;
  std::atomic<bool> serving_ = true;
  std::atomic<bool> landlady_ = false;
  std::atomic<int> asked_ = 0;
  std::unique_ptr<Listening> listening_;
  std::unique_ptr<Client> client_;
};

TEST_F(GrpcTools, HealthIsToldOfTheProcessAndOfEachService) {
  EXPECT_EQ(check("").second.status(), HealthCheckResponse::SERVING);
  serving_ = false;
  EXPECT_EQ(check("").second.status(), HealthCheckResponse::NOT_SERVING);
  EXPECT_EQ(check("castle.Messenger").second.status(), HealthCheckResponse::SERVING);
  EXPECT_EQ(check("castle.Landlady").first.error_code(), grpc::StatusCode::NOT_FOUND);
}

class HealthWatched : public GrpcTools {
 protected:
  using Stream = Client::Stream<HealthCheckRequest, HealthCheckResponse>;
  std::unique_ptr<Stream> watch(const std::string& service) {
    auto stream =
        client_->open<HealthCheckRequest, HealthCheckResponse>("/grpc.health.v1.Health/Watch");
    HealthCheckRequest request;
    request.set_service(service);
    stream->send(request);
    stream->no_more();
    return stream;
  }
  static HealthCheckResponse::ServingStatus next(Stream& stream) {
    const auto told = stream.receive();
    EXPECT_TRUE(told.has_value());
    return told.value_or(HealthCheckResponse()).status();
  }
};

TEST_F(HealthWatched, TheFirstMessageIsThePresentStateAndTheNextOnesAreChanges) {
  serving_ = false;
  const auto stream = watch("");
  EXPECT_EQ(next(*stream), HealthCheckResponse::NOT_SERVING);
  serving_ = true;
  EXPECT_EQ(next(*stream), HealthCheckResponse::SERVING);
  serving_ = false;
  EXPECT_EQ(next(*stream), HealthCheckResponse::NOT_SERVING);
}

TEST_F(HealthWatched, NothingIsToldWhileNothingChanges) {
  const auto stream = watch("");
  EXPECT_EQ(next(*stream), HealthCheckResponse::SERVING);
  // Each look asks; a few of them find what is known.
  for (int look = 0; look < 3; ++look) asked_.wait(asked_);
  serving_ = false;
  EXPECT_EQ(next(*stream), HealthCheckResponse::NOT_SERVING);
}

TEST_F(HealthWatched, AServiceThatIsNotKnownIsSaidToBeSoAndWatchedUntilItComes) {
  const auto stream = watch("castle.Landlady");
  EXPECT_EQ(next(*stream), HealthCheckResponse::SERVICE_UNKNOWN);
  landlady_ = true;
  EXPECT_EQ(next(*stream), HealthCheckResponse::SERVING);
}

TEST_F(HealthWatched, WatchersAreToldIndependentlyOfEachOther) {
  const auto process = watch("");
  const auto messenger = watch("castle.Messenger");
  EXPECT_EQ(next(*process), HealthCheckResponse::SERVING);
  EXPECT_EQ(next(*messenger), HealthCheckResponse::SERVING);
  {
    EXPECT_EQ(next(*watch("")), HealthCheckResponse::SERVING);
  }  // leaves
  serving_ = false;
  EXPECT_EQ(next(*process), HealthCheckResponse::NOT_SERVING);
  EXPECT_EQ(check("castle.Messenger").second.status(), HealthCheckResponse::SERVING);
}

TEST_F(HealthWatched, WhoLeavesIsForgotten) {
  {
    std::vector<std::unique_ptr<Stream>> many;
    for (int i = 0; i < 50; ++i) many.push_back(watch(""));
    for (const auto& stream : many) EXPECT_EQ(next(*stream), HealthCheckResponse::SERVING);
  }
  // Nobody is left to be told: nobody looks.
  const auto quiet = [this] {
    const int before = asked_;
    std::this_thread::sleep_for(std::chrono::milliseconds(800));
    return asked_ == before;
  };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(40);
  bool is_quiet = quiet();
  while (!is_quiet && std::chrono::steady_clock::now() < deadline) is_quiet = quiet();
  EXPECT_TRUE(is_quiet);
}

TEST_F(HealthWatched, OneTooManyIsTurnedAway) {
  std::vector<std::unique_ptr<Stream>> many;
  for (int i = 0; i < 1000; ++i) many.push_back(watch(""));
  for (const auto& stream : many) ASSERT_EQ(next(*stream), HealthCheckResponse::SERVING);
  const auto stream = watch("");
  EXPECT_EQ(stream->receive(), std::nullopt);
  EXPECT_EQ(stream->finish().error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
}

TEST_F(HealthWatched, TheEndOfTheServerEndsIt) {
  const auto stream = watch("");
  EXPECT_EQ(next(*stream), HealthCheckResponse::SERVING);
  listening_.reset();
  EXPECT_EQ(stream->receive(), std::nullopt);
}

TEST_F(HealthWatched, ARequestThatIsNoneEndsIt) {
  const auto stream = watch("\xff");  // no UTF-8
  EXPECT_EQ(stream->receive(), std::nullopt);
  EXPECT_EQ(stream->finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(GrpcTools, AnUnknownMethodOfHealthIsUnimplemented) {
  EXPECT_EQ(check("", "/grpc.health.v1.Health/Listen").first.error_code(),
            grpc::StatusCode::UNIMPLEMENTED);
}

// The same conversation under both names.
template <class Request, class Response>
void converse(Client& client, const std::string& version) {
  const auto stream = client.open<Request, Response>("/grpc.reflection." + version +
                                                     ".ServerReflection/ServerReflectionInfo");
  Request request;
  request.set_list_services("*");
  stream->send(request);
  std::vector<std::string> names;
  const auto list = stream->receive();
  ASSERT_TRUE(list.has_value());
  for (const auto& service : list->list_services_response().service()) {
    names.push_back(service.name());
  }
  EXPECT_THAT(names, ElementsAre("grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection",
                                 "grpc.reflection.v1alpha.ServerReflection"));

  for (const std::string& name : names) {
    request.set_file_containing_symbol(name);
    stream->send(request);
    const auto files = stream->receive();
    ASSERT_TRUE(files.has_value());
    ASSERT_EQ(files->file_descriptor_response().file_descriptor_proto_size(), 1) << name;
    google::protobuf::FileDescriptorProto file;
    ASSERT_TRUE(file.ParseFromString(files->file_descriptor_response().file_descriptor_proto(0)));
    EXPECT_EQ(file.package() + "." + file.service(0).name(), name);
  }

  request.set_file_containing_symbol("castle.Nobody");
  stream->send(request);
  EXPECT_EQ(stream->receive()->error_response().error_code(), 5);
  request.set_file_by_filename("no/such.proto");
  stream->send(request);
  EXPECT_EQ(stream->receive()->error_response().error_code(), 5);
  request.clear_message_request();
  stream->send(request);
  EXPECT_EQ(stream->receive()->error_response().error_code(), 3);

  stream->no_more();
  EXPECT_EQ(stream->receive(), std::nullopt);
  EXPECT_TRUE(stream->finish().ok());
}

TEST_F(GrpcTools, ReflectionListsServicesAndGivesTheirFilesUnderBothNames) {
  converse<grpc::reflection::v1::ServerReflectionRequest,
           grpc::reflection::v1::ServerReflectionResponse>(*client_, "v1");
  converse<grpc::reflection::v1alpha::ServerReflectionRequest,
           grpc::reflection::v1alpha::ServerReflectionResponse>(*client_, "v1alpha");
}

TEST_F(GrpcTools, WhatIsNoRequestIsRefusedAsSuch) {
  using Request = HealthCheckRequest;
  const auto outcome = [&](const std::string& method, const std::string& bytes) {
    const auto call = client_->open<Request, HealthCheckResponse>(method);
    call->send_bytes(bytes);
    call->no_more();
    call->receive();
    return call->finish().error_code();
  };
  const std::string rubbish = "\xff\xff\xff";
  const std::string reflection = "/grpc.reflection.v1.ServerReflection/";
  EXPECT_EQ(outcome(kCheck, rubbish), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(outcome("/grpc.health.v1.Health/List", ""), grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(outcome(reflection + "ServerReflectionInfo", rubbish),
            grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(outcome(reflection + "Else", ""), grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(check("").second.status(), HealthCheckResponse::SERVING);
}

TEST_F(GrpcTools, AFileComesOnceBehindAllThatItImports) {
  using Request = grpc::reflection::v1::ServerReflectionRequest;
  using Response = grpc::reflection::v1::ServerReflectionResponse;
  const auto stream =
      client_->open<Request, Response>("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
  Request request;
  request.set_host("castle");
  // It imports source_context.proto and type.proto, and that any.proto and source_context.proto.
  request.set_file_by_filename(google::protobuf::Api::descriptor()->file()->name());
  stream->send(request);
  const auto answer = stream->receive();
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->valid_host(), "castle");
  EXPECT_EQ(answer->original_request().SerializeAsString(), request.SerializeAsString());
  std::vector<std::string> names;
  for (const std::string& bytes : answer->file_descriptor_response().file_descriptor_proto()) {
    google::protobuf::FileDescriptorProto file;
    ASSERT_TRUE(file.ParseFromString(bytes));
    for (const std::string& imported : file.dependency()) EXPECT_THAT(names, Contains(imported));
    names.push_back(file.name());
  }
  EXPECT_THAT(names, testing::UnorderedElementsAre(
                         "google/protobuf/source_context.proto", "google/protobuf/any.proto",
                         "google/protobuf/type.proto", "google/protobuf/api.proto"));

  request.set_all_extension_numbers_of_type("grpc.health.v1.HealthCheckRequest");
  stream->send(request);
  const auto none = stream->receive();
  ASSERT_TRUE(none.has_value());
  EXPECT_EQ(none->all_extension_numbers_response().base_type_name(),
            "grpc.health.v1.HealthCheckRequest");
  EXPECT_EQ(none->all_extension_numbers_response().extension_number_size(), 0);
  request.set_all_extension_numbers_of_type("castle.Nothing");
  stream->send(request);
  EXPECT_EQ(stream->receive()->error_response().error_code(), 5);
  request.mutable_file_containing_extension()->set_containing_type("castle.Nothing");
  stream->send(request);
  EXPECT_EQ(stream->receive()->error_response().error_code(), 5);
}

TEST_F(GrpcTools, AClientThatLeavesInMidConversationDoesNoHarm) {
  using Request = grpc::reflection::v1::ServerReflectionRequest;
  using Response = grpc::reflection::v1::ServerReflectionResponse;
  {
    const auto stream = client_->open<Request, Response>(
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
    Request request;
    request.set_list_services("*");
    stream->send(request);
  }
  EXPECT_EQ(check("").second.status(), HealthCheckResponse::SERVING);
}

TEST_F(GrpcTools, TheEndOfTheServerEndsAConversationThatIsOpen) {
  using Request = grpc::reflection::v1::ServerReflectionRequest;
  using Response = grpc::reflection::v1::ServerReflectionResponse;
  const auto stream =
      client_->open<Request, Response>("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
  Request request;
  request.set_list_services("*");
  stream->send(request);
  EXPECT_TRUE(stream->receive().has_value());
  listening_.reset();
  EXPECT_EQ(stream->receive(), std::nullopt);
}

}  // namespace
}  // namespace barnabas
