#include "common/grpc/resolving_link.h"

#include <absl/synchronization/notification.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "common/grpc/grpc_link.h"
#include "common/net/event_loop.h"

namespace barnabas {
namespace {

struct SlowDnsSink final : LinkSink {
  std::vector<std::string> frames;
  std::optional<Close> why;
  void opened() override {}
  void frame(Buffer bytes) override { frames.emplace_back(bytes.view()); }
  void closed(Close reason) override { why = reason; }
};

TEST(ResolvingLink, ALookUpSlowerThanTheConnectTimeoutStillConnects) {
  EventLoop loop;
  GrpcOptions options;
  options.connect_timeout = std::chrono::seconds(1);
  GrpcTransport transport(options);
  SlowDnsSink server, client;
  LinkPtr accepted;
  const auto listening =
      transport.listen({"127.0.0.1", 0}, {Channel::kController}, {&loop}, [&](Channel, LinkPtr in) {
        accepted = std::move(in);
        accepted->start(server);
      });
  ASSERT_TRUE(listening.ok()) << listening.status();
  const Endpoint at = (*listening)->endpoint();
  absl::Notification answer;
  Resolver resolver([&](const Endpoint&) -> Resolver::Addresses {
    answer.WaitForNotification();
    return std::vector<SocketAddress>{*numeric_address(at)};
  });
  ResolvingLink link(resolver, {"slow", at.port}, loop, client, options.max_queued_bytes,
                     [&](const std::vector<SocketAddress>& found) {
                       return transport.dial(found[0].endpoint(), Channel::kController, loop,
                                             client);
                     });
  link.send({Buffer::copy("sent early")});
  loop.after(options.connect_timeout * 6 / 5, [&] { answer.Notify(); });
  loop.run_until([&] { return !server.frames.empty() || client.why.has_value(); },
                 loop.now() + std::chrono::seconds(30));
  EXPECT_EQ(server.frames, std::vector<std::string>{"sent early"});
  accepted.reset();
}

}  // namespace
}  // namespace barnabas
