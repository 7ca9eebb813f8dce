#include "common/net/tls_acceptor.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <deque>
#include <memory>
#include <optional>

#include "common/tls/testing.h"

namespace barnabas {
namespace {

// The acceptor has one slot. Its deadlines need real time, but no assertion compares times.
class TlsAcceptorTest : public testing::Test {
 protected:
  struct Peer {
    Fd socket;
    std::unique_ptr<tls::Session> tls;
  };

  Peer& connect(bool sends_hello = true) {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    Peer& peer = peers_.emplace_back(
        Peer{Fd(ends[0]), std::make_unique<tls::Session>(client_, ends[0], "localhost")});
    if (sends_hello) {
      EXPECT_EQ(peer.tls->handshake(), tls::Session::Step::kWantRead);
    }
    acceptor_->accept(
        {Fd(ends[1]), admission_->admit("127.0.0.1", Channel::kKafka, ends[1]).value()}, server_,
        [this](AcceptedSocket accepted) {
          ::shutdown(accepted.socket.get(), SHUT_WR);
          ++completed_;
        });
    return peer;
  }
  static bool await(const Peer& peer, int16_t events) {
    pollfd watched{.fd = peer.socket.get(), .events = events, .revents = 0};
    return ::poll(&watched, 1, 20'000) == 1;
  }
  // Waits for the ServerHello. False: the acceptor closed the connection instead.
  static bool gets_slot(const Peer& peer) {
    char byte = 0;
    return await(peer, POLLIN) && ::recv(peer.socket.get(), &byte, 1, MSG_PEEK) == 1;
  }
  static bool finish(Peer& peer) {
    while (await(peer, POLLIN)) {
      const tls::Session::Step step = peer.tls->handshake();
      if (step == tls::Session::Step::kFailed) return false;
      if (step == tls::Session::Step::kDone) return await(peer, POLLRDHUP);
    }
    return false;
  }

  const tls::TestAuthority ca_;
  const std::shared_ptr<tls::Context> server_ = ca_.node("broker-1");
  const std::shared_ptr<tls::Context> client_ = ca_.client("client-alice");
  const std::shared_ptr<Admission> admission_ = std::make_shared<Admission>(TcpOptions{});
  std::atomic<int> completed_ = 0;
  std::deque<Peer> peers_;
  std::optional<TlsAcceptor> acceptor_;
};

TEST_F(TlsAcceptorTest, TheWaitForASlotDoesNotCountAgainstAClient) {
  acceptor_.emplace("tls", 1, std::chrono::seconds(2));
  Peer* active = &connect();
  ASSERT_TRUE(gets_slot(*active));
  Peer& patient = connect();
  Peer& silent = connect(/*sends_hello=*/false);
  // Newer clients go first, until the timeout has closed a peer that came after `patient`.
  for (pollfd watched{.fd = silent.socket.get(), .events = POLLIN, .revents = 0};
       ::poll(&watched, 1, 200) == 0;) {
    ASSERT_LT(peers_.size(), 100U);
    Peer& next = connect();
    // The acceptor rejects plaintext in order, so `next` is queued once that has happened.
    Peer& marker = connect(/*sends_hello=*/false);
    ASSERT_EQ(::send(marker.socket.get(), "x", 1, MSG_NOSIGNAL), 1);
    ASSERT_TRUE(await(marker, POLLRDHUP));
    ASSERT_TRUE(finish(*active));
    ASSERT_TRUE(gets_slot(next));
    active = &next;
  }
  ASSERT_TRUE(finish(*active));
  EXPECT_TRUE(gets_slot(patient));
  EXPECT_TRUE(finish(patient));
  acceptor_.reset();
  EXPECT_EQ(completed_, std::ssize(peers_) / 2 + 1);
}

TEST_F(TlsAcceptorTest, AStalledHandshakeMakesRoomForAClient) {
  acceptor_.emplace("tls", 1, std::chrono::minutes(1));
  const Peer& stalled = connect();
  ASSERT_TRUE(gets_slot(stalled));
  EXPECT_TRUE(finish(connect()));
  EXPECT_TRUE(await(stalled, POLLRDHUP));
  acceptor_.reset();
  EXPECT_EQ(completed_, 1);
  EXPECT_EQ(admission_->stats().over_max_unauthenticated, 1U);
}

}  // namespace
}  // namespace barnabas
