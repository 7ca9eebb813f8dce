// The Transport over TCP, for the channels that speak Kafka's frames: kKafka, kFetch, kReport.
//
// Every executor given to it must be an EventLoop. Bytes move once: frames are received into
// buffers of their own and sent from the pieces that the caller queued. TcpOptions limits every
// resource that an unauthenticated client can use.

#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "common/transport.h"

namespace barnabas {

namespace tls {
class Context;
}

struct TcpOptions {
  // For accepted links: a frame above this is refused when its length arrives, closed(kProtocol).
  size_t max_frame_bytes = 100 * 1024 * 1024;
  // The same for dialled links, which receive only responses to their own requests.
  size_t max_response_bytes = INT32_MAX;
  // For accepted links: the total memory of partly received frames above 64 KiB (frame_memory.h). A
  // link is not read while its frame does not fit.
  size_t max_unfinished_bytes = size_t{1} << 30;
  size_t max_unfinished_bytes_per_ip = SIZE_MAX;
  // For accepted links, closed(kTimeout); 0: never. The first limits how long the peer takes to
  // send one frame, the second how long it reads nothing of what is queued for it.
  Duration receive_timeout = std::chrono::minutes(1);
  Duration send_timeout = std::chrono::minutes(2);
  // How often those are checked. A link that holds memory which others wait for must deliver
  // 16 KiB in this time, or it is closed too.
  Duration progress_interval = std::chrono::seconds(2);
  // send() returns false while more than this is queued on one link.
  size_t max_queued_bytes = 64 * 1024 * 1024;
  // For dialled links: the connect timeout for each address, not counting the DNS lookup. If all
  // time out, the result is closed(kTimeout).
  Duration connect_timeout = std::chrono::seconds(2);
  // After close(): how long to wait for the peer to take what is queued.
  Duration close_timeout = std::chrono::seconds(5);
  // For accepted links: closed(kTimeout) after this long without a byte either way; 0: never.
  Duration idle_timeout = std::chrono::minutes(10);
  // Accepted links beyond these go to the reserve, or are closed at once. Counted over all of this
  // transport's listeners.
  size_t max_connections = 100000;
  size_t max_connections_per_ip = 100000;
  std::map<std::string, size_t> max_connections_by_ip;  // overrides, by numeric address
  // The size of the reserve for brokers (connection_reserve.h). An inter-broker listener, whose
  // first channel is not kKafka, also takes this many connections of any kind beyond
  // max_connections.
  size_t reserved_connections = 0;
  // For accepted links: SO_SNDBUF and SO_RCVBUF. 0 or less: the kernel adapts them.
  int send_buffer_bytes = -1;
  int receive_buffer_bytes = -1;
  // How long a probe waits before it says "unknown".
  Duration probe_timeout = std::chrono::milliseconds(300);
  // By listener name, for listen_as(). A link is accepted once its handshake is complete.
  std::map<std::string, std::shared_ptr<tls::Context>> accept_tls = {};
  std::shared_ptr<tls::Context> dial_tls;  // nullptr: dials in plaintext
  Duration handshake_timeout = std::chrono::seconds(10);
  size_t handshake_threads = 1;  // for accepted links
  size_t max_handshakes = 256;   // that run at once; others wait
  // Links whose frames are limited (Link::limit_frames) have yet to log in. This many are read, and
  // further ones wait (login_queue.h).
  size_t max_unauthenticated = 1024;
  size_t max_waiting_logins = 4096;
};

// How often the limits on accepted links took effect.
struct TcpStats {
  uint64_t over_max_connections = 0;
  uint64_t over_max_connections_per_ip = 0;
  uint64_t receive_timeouts = 0;
  uint64_t send_timeouts = 0;
  uint64_t stalled_with_memory = 0;
  uint64_t over_max_unauthenticated = 0;
  uint64_t login_waits = 0;
  size_t waiting_logins = 0;  // now
  uint64_t memory_waits = 0;
  size_t unfinished_bytes = 0;  // held now
};

class TcpTransport final : public Transport {
 public:
  explicit TcpTransport(TcpOptions options = {});
  ~TcpTransport() override;  // destroy its links and listeners first

  absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                    std::vector<Channel> channels,
                                                    std::vector<Executor*> loops,
                                                    Accept accept) override;
  absl::StatusOr<std::unique_ptr<Listening>> listen_as(const std::string& name, const Endpoint& at,
                                                       std::vector<Channel> channels,
                                                       std::vector<Executor*> loops,
                                                       Accept accept) override;
  LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) override;
  void probe(const Endpoint& to, Executor& loop, ProbeDone done) override;

  // Takes the three max_connections* fields, for links that are accepted from now on.
  void set_connection_limits(const TcpOptions& options);
  // Accepted links that are open now, without those in the reserve.
  size_t connections() const;
  TcpStats stats() const;

 private:
  struct Shared;
  std::unique_ptr<Shared> shared_;
};

}  // namespace barnabas
