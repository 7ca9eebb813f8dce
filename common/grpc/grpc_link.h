// The Transport over gRPC, for the channels between daemons: kRaft, kRaftBulk, kController. Each
// link is one bidirectional stream whose messages are the frames, byte for byte:
//   /barnabas.RaftService/Stream, /barnabas.RaftService/Bulk, /barnabas.ControllerService/Session
// Between two ends that both know how, frames that were sent together share a message
// (grpc_bundle.h).
// Ordinary calls (the admin service) are served on the same port, see serve().
//
// gRPC's completions arrive on one thread for dialled links and one for accepted ones; they are
// posted to the link's loop and forgotten. All state of a link belongs to its loop. Those threads
// wait without a timeout: gRPC's callback interface is avoided because its threads, when a second
// has passed without an event, sleep for 100 ms and handle no events.
//
// Each dial() is one attempt on a connection of its own, so that the failure of an earlier one
// delays nothing. The dialling side of kRaft and kRaftBulk keeps the link alive (HTTP/2 PING): it
// closes when the other machine falls silent, or a middle box has forgotten the connection, which
// TCP alone would not notice for minutes. The users of the other channels send their own
// heartbeats.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/caller.h"
#include "common/transport.h"

namespace barnabas {

class MemoryBudget;

namespace tls {
class Context;
}

struct GrpcOptions {
  // A frame above this is not sent, and refused if it arrives: closed(kProtocol).
  size_t max_message_bytes = 16 * 1024 * 1024;
  // send() returns false while more than this is queued on one link.
  size_t max_queued_bytes = 64 * 1024 * 1024;
  Duration connect_timeout = std::chrono::seconds(2);
  // After close(): how long to wait for the peer.
  Duration close_timeout = std::chrono::seconds(5);
  Duration probe_timeout = std::chrono::milliseconds(300);
  // For Raft links: the idle time before a keepalive ping, and the timeout of its response. gRPC
  // sends no pings at intervals below a second.
  Duration keep_alive_after = std::chrono::seconds(1);
  Duration keep_alive_timeout = std::chrono::seconds(3);
  // With a context, listeners accept TLS, and the transport's channels need a node's certificate.
  std::shared_ptr<tls::Context> accept_tls = nullptr;
  bool also_accept_plaintext = false;                // on the same port
  std::shared_ptr<tls::Context> dial_tls = nullptr;  // nullptr: dials in plaintext
  // Certificates name hosts and nothing else. The transport's user must then demand a login on
  // every link (sasl::NodeLoginTransport).
  bool nodes_log_in = false;
  // True for a caller that has a node's certificate and no longer counts as a node. Any thread.
  std::function<bool(const Principal&, const std::string& host)> is_revoked_node = {};
  // The budget for clients' connections (grpc_peers.h). nullptr: they are not accounted for.
  std::shared_ptr<const MemoryBudget> memory = nullptr;
};

class GrpcTransport final : public Transport {
 public:
  explicit GrpcTransport(GrpcOptions options = {});
  ~GrpcTransport() override;  // destroy its links and listeners first

  // Unlike TCP's, the links that it accepted close with the Listening, which may block for the
  // milliseconds that this takes.
  absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                    std::vector<Channel> channels,
                                                    std::vector<Executor*> loops,
                                                    Accept accept) override;
  LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) override;
  // `loop` must be an EventLoop.
  void probe(const Endpoint& to, Executor& loop, ProbeDone done) override;

  // Responds to one call with a serialized message or an error, from any thread. If it is destroyed
  // without a call, the response is ABORTED. The payloads of an error become trailing metadata.
  using Respond = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  // `method` is the part after the service name, such as "CreateTopic".
  using Unary = absl::AnyInvocable<void(const Caller& caller, const std::string& method,
                                        Buffer request, Respond)>;
  // Checks a caller before its request is read.
  struct Admission {
    Caller caller;              // for the handler
    bool is_known = true;       // false: the limits for unauthenticated callers apply
    bool reads_request = true;  // false: the handler gets an empty one
  };
  using Admit = std::function<void(const Caller&, absl::AnyInvocable<void(Admission)>)>;
  // From the next listen() on: calls of "/<service>/<method>" reach `handler` on `loop`. Clients
  // may use the stub that is generated for the service. `admit` runs on `loop` too; without it,
  // every caller counts as unauthenticated.
  void serve(const std::string& service, Executor& loop, Unary handler, Admit admit = nullptr);
  // The same for bidirectional streams, in which each request gets one response before the next is
  // read. The stream ends with an error, or after the client's last request.
  void converse(const std::string& service, Executor& loop, Unary handler);
  // A client that has sent one request, and gets a response whenever the state changes.
  // Thread-safe.
  class Watcher {
   public:
    virtual ~Watcher() = default;
    // A slow reader gets the newest state, and skips the ones in between.
    virtual void tell(std::string state) = 0;
    virtual void end(absl::Status status) = 0;  // after the last tell()
    virtual bool is_gone() const = 0;
    // True while another tell() would replace the previous one.
    virtual bool has_unsent() const = 0;
    virtual const Caller& caller() const = 0;
  };
  using Watch = absl::AnyInvocable<void(Buffer request, std::shared_ptr<Watcher>)>;
  // From the next listen() on: calls of `method`, as in "/<service>/<method>", whose answers are a
  // stream, reach `handler` on `loop`. Goes before serve() and converse().
  void watch(const std::string& method, Executor& loop, Watch handler);

 private:
  struct Shared;
  std::unique_ptr<Shared> shared_;
};

}  // namespace barnabas
