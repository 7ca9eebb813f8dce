// The transport interface: ordered, message-framed links between processes.
//
//   dial ----> [connecting] --opened()--> [open] --frame()*--> closed(why)
//                   \______________________________________________^
//
// All events of a link arrive on the executor that it was given, never from inside send() or
// close(). A frame is delivered whole or not at all; frames keep their order on one link. Frames
// sent just before a link closed may or may not have arrived.
//
// A frame above the transport's limit is not delivered, and ends the link. The end that refuses it
// gets closed(kProtocol), and the other end closed(kPeer):
//   - Kafka frames are refused by the end that accepted the link, when their length arrives; the
//     end that dialled has asked for what it gets and takes any size;
//   - over gRPC the sender refuses, whichever end it is.
//
// Daemons: TCP with Kafka's 4-byte length for kKafka, kFetch and kReport, gRPC bidirectional
// streams for kRaft, kRaftBulk and kController. Simulator: common/sim/.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "common/buffer.h"
#include "common/executor.h"
#include "common/principal.h"
#include "common/refusals.h"

namespace barnabas {

struct Endpoint {
  std::string host;
  uint16_t port = 0;
  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};
std::string to_string(const Endpoint& endpoint);  // "host:port", "[v6]:port"
// "host:port"; an error names what is wrong with the text.
absl::StatusOr<Endpoint> parse_endpoint(std::string_view text);
// "localhost", "::1" or 127.*. Names are not resolved.
bool is_loopback_address(std::string_view host);
inline std::ostream& operator<<(std::ostream& out, const Endpoint& endpoint) {
  return out << to_string(endpoint);
}

// The reason why a link ended. Only kRefused proves that no process listens there. Only kPeer means
// that the other end of an open link is gone, possibly because its process died.
enum class Close { kPeer, kRefused, kTimeout, kLocal, kProtocol };
const char* to_string(Close why);

enum class Channel {
  kKafka,       // clients; Kafka frames
  kFetch,       // follower to leader; Kafka frames
  kReport,      // follower to leader, durable ends (S16); Kafka frames
  kRaft,        // controller to controller: votes, heartbeats, small appends
  kRaftBulk,    // controller to controller: large appends, snapshot chunks
  kController,  // broker to controller: one session (proto/controller.proto)
};

class LinkSink {
 public:
  virtual void opened() = 0;
  // One whole frame, without its length prefix. The buffer owns its bytes.
  virtual void frame(Buffer bytes) = 0;
  // Everything that was queued by send() has been handed to the kernel, after send() had
  // returned false.
  virtual void drained() {}
  // The last event. The handler may destroy the link.
  virtual void closed(Close why) = 0;

 protected:
  ~LinkSink() = default;
};

// Used on its executor's thread only. Destroying it closes it and ends all events.
class Link {
 public:
  virtual ~Link() = default;
  // For accepted links: events start to flow to `sink`. Dialled links have theirs from the start.
  virtual void start(LinkSink& sink) = 0;
  // Queues one frame, in order. False: the frame is queued, but the queue exceeds its byte limit,
  // so stop sending until drained(). A closed link drops the frame.
  virtual bool send(BufferChain frame) = 0;
  // For an accepted link: whether send() takes piped buffers (buffer.h).
  virtual bool accepts_piped() const { return false; }
  // While muted no frame() is delivered and the kernel's buffers push back on the peer.
  virtual void mute(bool muted) = 0;
  // The memory of the frames that send() has queued and the kernel has not taken.
  virtual size_t queued_bytes() const { return 0; }
  // For an accepted link that has yet to log in: lowers the limit on later frames. SIZE_MAX
  // restores the transport's. A gRPC link applies a limit of its own.
  virtual void limit_frames(size_t /*bytes*/) {}
  // True for a link that was accepted beyond a limit on connections. It is soon closed, unless its
  // owner finds that the peer is a broker and calls admit_broker().
  virtual bool is_brokers_only() const { return false; }
  // Makes an accepted link such a link. Both return false if the reserve for brokers has no room.
  virtual bool require_broker(SharedLimit /*exceeded*/) { return false; }
  virtual bool admit_broker() { return false; }
  // Sends what is queued, then closes; closed(kLocal) follows.
  virtual void close() = 0;
  virtual Endpoint local() const = 0;
  virtual Endpoint peer() const = 0;
  // From the peer's verified TLS certificate; anonymous without one. Known when the link is
  // accepted or opened. Over TLS, `node` is a broker on Kafka links and on an accepted kController
  // link, and a controller on the other gRPC links.
  virtual Principal principal() const { return {}; }
  // For gRPC links, known with the principal: false unless both ends expect a node's login first.
  virtual bool peer_uses_logins() const { return true; }
};
using LinkPtr = std::unique_ptr<Link>;

class Listening {  // destroying it stops accepting; links live on
 public:
  virtual ~Listening() = default;
  virtual Endpoint endpoint() const = 0;  // with the real port where 0 was asked
};

enum class Probe { kRefused, kAccepted, kUnknown };

class Transport {
 public:
  virtual ~Transport() = default;

  // Called on the loop that the link is bound to.
  using Accept = absl::AnyInvocable<void(Channel, LinkPtr)>;
  // Listens at `at` for `channels` (all of one family: Kafka frames or gRPC). Accepted links are
  // spread over `loops` in turn. Errors name the address, and for a port in use its holder where
  // that can be found.
  virtual absl::StatusOr<std::unique_ptr<Listening>> listen(const Endpoint& at,
                                                            std::vector<Channel> channels,
                                                            std::vector<Executor*> loops,
                                                            Accept accept) = 0;

  // listen() for the Kafka listener `name`, with TLS if the transport has a context for that name.
  virtual absl::StatusOr<std::unique_ptr<Listening>> listen_as(const std::string& name,
                                                               const Endpoint& at,
                                                               std::vector<Channel> channels,
                                                               std::vector<Executor*> loops,
                                                               Accept accept);

  // Starts to connect. `sink` gets the events on `loop`, and must outlive the link.
  virtual LinkPtr dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) = 0;

  // One connection attempt, bounded in time: is a process listening there (S12)?
  using ProbeDone = absl::AnyInvocable<void(Probe)>;
  virtual void probe(const Endpoint& to, Executor& loop, ProbeDone done) = 0;
};

}  // namespace barnabas
