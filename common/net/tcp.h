// The Transport over TCP, for the channels that speak Kafka's frames: kKafka, kFetch, kReport.
//
// Every executor given to it must be an EventLoop. Bytes move once: frames are received into
// buffers of their own and sent from the pieces that the caller queued. Every resource that a
// stranger can take has a limit with a name (TcpOptions).

#pragma once

#include <memory>

#include "common/transport.h"

namespace barnabas {

struct TcpOptions {
  // For accepted links: a frame above this is refused when its length arrives, closed(kProtocol).
  // What comes on a dialled link was asked for.
  size_t max_frame_bytes = 100 * 1024 * 1024;
  // For accepted links: frames above 64 KiB that are on their way in, together (frame_memory.h). A
  // link that finds no room is not read until there is.
  size_t max_unfinished_bytes = size_t{1} << 30;
  // One that has room and falls silent is closed(kTimeout) after once or twice this time.
  Duration unfinished_timeout = std::chrono::seconds(30);
  // send() returns false while more than this is queued on one link.
  size_t max_queued_bytes = 64 * 1024 * 1024;
  // For dialled links: how long one address may take; closed(kTimeout) when none has answered. To
  // look a name up takes its own time.
  Duration connect_timeout = std::chrono::seconds(2);
  // After close(): how long to wait for the peer to take what is queued.
  Duration close_timeout = std::chrono::seconds(5);
  // For accepted links: closed(kTimeout) after this long without a byte either way; 0: never.
  Duration idle_timeout = std::chrono::minutes(10);
  // Accepted links beyond these are closed at once. Counted over all of this transport's
  // listeners.
  size_t max_connections = 100000;
  size_t max_connections_per_ip = 100000;
  // So many more than max_connections on listeners that are meant for brokers: those whose first
  // channel is not kKafka.
  size_t reserved_connections = 0;
  // How long a probe waits before it says "unknown".
  Duration probe_timeout = std::chrono::milliseconds(300);
};

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(TcpOptions options = {});
  ~TcpTransport() override;  // after all that it made

  absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                    std::vector<Channel> channels,
                                                    std::vector<Executor*> loops,
                                                    Accept accept) override;
  LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) override;
  void probe(const Endpoint& to, Executor& loop, ProbeDone done) override;

  // Accepted links that are open now.
  size_t connections() const;

 private:
  struct Shared;
  std::unique_ptr<Shared> shared_;
};

}  // namespace barnabas
