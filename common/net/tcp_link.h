// One TCP connection as a Link.
//
//   connecting --writable--> open --close()--> closing --all sent--> closed
//        \____________________\__________ error, end of file _________/
//
// Reading goes into the incomplete frame first and into the loop's scratch second, in one system
// call, so that many small frames come with one read and a large one is never copied. Writing is
// tried at once when nothing is queued; answers to frames of one read leave together after it.
// With TLS, a dialled link is connecting until its handshake is done (tcp_link_security.cc).

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/net/admission.h"
#include "common/net/event_loop.h"
#include "common/net/frame_reader.h"
#include "common/net/login_queue.h"
#include "common/net/send_queue.h"
#include "common/net/socket_address.h"
#include "common/net/tcp.h"
#include "common/net/tls_acceptor.h"
#include "common/task_scope.h"
#include "common/timer.h"

namespace barnabas {

class TcpLink final : public Link, public QueuedLogin, private EventLoop::Watcher {
 public:
  // An accepted connection; silent until start().
  TcpLink(EventLoop& loop, const TcpOptions& options, AcceptedSocket accepted);
  // A dialled link that is not connected yet. Call connect_to() or fail() next, on the loop.
  TcpLink(EventLoop& loop, const TcpOptions& options, Endpoint to, LinkSink& sink);
  ~TcpLink() override;

  // Tries one address after the other, each for as long as options.connect_timeout.
  void connect_to(std::vector<SocketAddress> addresses);
  void fail(Close why);

  void start(LinkSink& sink) override;
  bool send(BufferChain frame) override;
  bool accepts_piped() const override { return state_ == State::kOpen && tls_ == nullptr; }
  void mute(bool muted) override;
  size_t queued_bytes() const override { return queue_.memory(); }
  void limit_frames(size_t bytes) override;
  bool is_brokers_only() const override { return ticket_.is_candidate(); }
  bool require_broker(SharedLimit exceeded) override;
  bool admit_broker() override;
  Instant read_since() const override { return login_waits_ ? loop_.now() : read_since_; }
  void close() override;
  Endpoint local() const override { return local_; }
  Endpoint peer() const override { return peer_; }
  Principal principal() const override { return principal_; }

  // For callbacks that may come after the link is destroyed.
  const TaskScope& tasks() const { return tasks_; }

 private:
  enum class State { kConnecting, kOpen, kClosing, kClosed };

  void ready(uint32_t events) override;
  void connect_next();
  void connect_ready();
  void begin_handshake();
  void continue_handshake();
  void become_open();
  void read_some();
  // Reads once through TLS, and adds to `taken`. Returns what deliver() does.
  bool read_encrypted(size_t& taken);
  void watch_candidate();
  void login_changed(LoginQueue::Event event);
  void watch_login(Duration delay);
  void end_login(bool logged_in);
  // Frees what TLS and a pending login hold.
  void end_security();
  // False: the link is gone, closed, or does not want more now.
  bool deliver(std::string_view bytes);
  void read_later();
  // Reserves memory for the incomplete frame. False: none is free, and the link retries shortly.
  bool take_memory();
  void give_memory_back();
  // Deadlines of accepted links. The timer runs only while a frame is partly received or sent.
  void watch_progress();
  void check_progress();
  void close_slow_peer(uint64_t TcpStats::* event, const char* reason);
  void flush();  // within the loop's own calls: may end the link
  void finish(Close why);
  void finish_later(Close why);
  void watch_idleness(Duration delay);
  bool reading() const {
    return state_ == State::kOpen && sink_ != nullptr && !muted_ && !login_waits_;
  }

  EventLoop& loop_;
  const TcpOptions& options_;
  LinkSink* sink_ = nullptr;
  State state_;
  Fd socket_;
  EventLoop::Watch* watch_ = nullptr;
  Admission::Ticket ticket_;  // after `socket_`, so that it is released first
  Timer candidate_timer_{loop_};
  std::unique_ptr<tls::Session> tls_;  // nullptr: plaintext, or closed
  Principal principal_;
  uint64_t login_ = 0;  // from Ticket::begin_login(); 0: none is pending
  bool login_waits_ = false;
  Instant read_since_{};
  Timer login_timer_{loop_};
  Endpoint local_, peer_;
  TaskScope tasks_{loop_};
  bool* destroyed_ = nullptr;  // set while the loop is inside one of our calls

  std::vector<SocketAddress> addresses_;  // still to be tried
  Close last_failure_ = Close::kTimeout;
  Timer connect_timer_{loop_};

  bool muted_ = false;
  int frames_left_ = 0;  // of this turn of the loop
  bool readable_ = false;
  bool hung_up_ = false;  // the peer will send no more
  bool read_posted_ = false;
  FrameReader reader_;
  std::string unparsed_;  // received before mute() and not yet cut into frames
  FrameMemory::Charge charge_;
  Timer memory_timer_{loop_};  // to ask for memory again

  struct FrameProgress {
    bool checked = false;  // the frame was already unfinished at the last check
    bool waited_for_memory = false;
    size_t received = 0;  // at that check
    Duration spent{0};    // not counting time in which this side did not read
  };
  FrameProgress frame_progress_;
  size_t written_ = 0;
  size_t taken_by_peer_ = 0;  // of written_, at the last check
  Duration unread_for_{0};
  Timer progress_timer_{loop_};

  bool writable_ = false;
  bool in_loop_call_ = false;  // responses are sent when that call ends
  bool over_limit_ = false;
  SendQueue queue_;

  Instant last_activity_;
  Timer idle_timer_{loop_};
  Timer close_timer_{loop_};
};

// A non-blocking TCP socket that is connecting to `address`. If it is not ok(), errno has the
// cause.
Fd start_connecting(const SocketAddress& address);
// Classifies the error of a failed connect(), to tell whether a process listens there.
Close meaning_of_connect_error(int error);
// The errno of a finished connect(), or 0. A connection to a free port of the local range can meet
// itself although no process listens; that counts as ECONNREFUSED.
int connect_error(int socket);

}  // namespace barnabas
