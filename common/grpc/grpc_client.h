// A dialled gRPC stream.

#pragma once

#include <memory>
#include <vector>

#include "common/grpc/grpc_stream.h"
#include "common/net/socket_address.h"
#include "common/timer.h"

namespace barnabas {

class GrpcClientStream final : public GrpcStream {
 public:
  GrpcClientStream(std::shared_ptr<GrpcQueue> queue, const GrpcOptions& options, Executor& loop,
                   const std::string& host, const std::vector<SocketAddress>& to, Channel channel);

  void connect(LinkSink& to_tell);
  void cancel() override { context_.TryCancel(); }

 private:
  bool accepted() const override { return false; }
  void start_read(grpc::ByteBuffer* into, void* tag) override { call_->Read(into, tag); }
  void start_write(const grpc::ByteBuffer& bytes, void* tag) override { call_->Write(bytes, tag); }
  void started(bool ok);
  void answered(bool ok);
  bool is_controller();  // sets the principal
  void end_gracefully() override;
  void ended() override;

  grpc::ClientContext context_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  grpc::Status status_;
  std::string address_;  // for the log
  bool opened_ = false;
  Timer connect_timer_{loop()};
};

}  // namespace barnabas
