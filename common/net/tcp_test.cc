// What only TCP can get wrong; what every transport owes is in transport_contract_test.cc.

#include "common/net/tcp.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/net/event_loop.h"
#include "common/net/tcp_link.h"

namespace barnabas {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

struct Recorder final : LinkSink {
  bool is_open = false;
  int drains = 0;
  std::vector<std::string> frames;
  std::optional<Close> why;
  void opened() override { is_open = true; }
  void frame(Buffer bytes) override { frames.emplace_back(bytes.view()); }
  void drained() override { ++drains; }
  void closed(Close reason) override { why = reason; }
};

class Tcp : public testing::Test {
 protected:
  struct Accepted {
    LinkPtr link;
    Recorder sink;
  };

  void listen(TcpOptions options = {}) {
    transport_.emplace(options);
    auto listening = transport_->listen({"127.0.0.1", 0}, {Channel::kKafka}, {&loop_},
                                        [this](Channel, LinkPtr link) {
                                          auto& a = *accepted_.emplace_back(new Accepted);
                                          a.link = std::move(link);
                                          if (needs_login_) a.link->limit_frames(100);
                                          a.link->start(a.sink);
                                        });
    ASSERT_TRUE(listening.ok()) << listening.status();
    listening_ = *std::move(listening);
  }
  bool run(absl::AnyInvocable<bool()> done, Duration limit = seconds(10)) {
    return loop_.run_until(std::move(done), loop_.now() + limit);
  }
  void idle(Duration time) {
    loop_.run_until([] { return false; }, loop_.now() + time);
  }
  int raw_connection() {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(listening_->endpoint().port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    return fd;
  }
  static void write_all(int fd, std::string_view bytes) {
    ASSERT_EQ(::write(fd, bytes.data(), bytes.size()), static_cast<ssize_t>(bytes.size()));
  }

  EventLoop loop_;
  std::optional<TcpTransport> transport_;
  std::unique_ptr<Listening> listening_;
  std::vector<std::unique_ptr<Accepted>> accepted_;
  bool needs_login_ = false;
};

TEST_F(Tcp, AConnectionIsReadOnceAnEarlierOneHasLoggedInOrHasStalled) {
  needs_login_ = true;
  TcpOptions options;
  options.max_unauthenticated = 1;
  listen(options);
  std::vector<Fd> clients;
  for (int i = 0; i < 3; ++i) {
    write_all(clients.emplace_back(raw_connection()).get(), std::string_view("\0\0\0\1x", 5));
  }
  const auto is_read = [&](size_t index) { return !accepted_[index]->sink.frames.empty(); };
  ASSERT_TRUE(run([&] { return accepted_.size() == 3 && is_read(0); }));
  EXPECT_FALSE(is_read(1));
  ASSERT_TRUE(run([&] { return transport_->stats().waiting_logins == 2; }));
  const Instant queued_until = loop_.now();
  const auto& second = dynamic_cast<const QueuedLogin&>(*accepted_[1]->link);
  EXPECT_GE(second.read_since(), queued_until);
  accepted_[0]->link->limit_frames(SIZE_MAX);
  ASSERT_TRUE(run([&] { return is_read(1); }));
  EXPECT_FALSE(is_read(2));
  const Instant read_since = second.read_since();
  EXPECT_GE(read_since, queued_until);
  ASSERT_TRUE(run([&] { return is_read(2); }));
  EXPECT_EQ(second.read_since(), read_since);
  EXPECT_EQ(accepted_[0]->sink.why, std::nullopt);
  EXPECT_EQ(accepted_[1]->sink.why, Close::kTimeout);
  EXPECT_EQ(transport_->stats().login_waits, 2U);
  EXPECT_EQ(transport_->stats().waiting_logins, 0U);
  EXPECT_EQ(transport_->stats().over_max_unauthenticated, 1U);
}

TEST_F(Tcp, AFrameOfMoreThanTheLimitClosesTheConnectionWhenItIsAnnounced) {
  TcpOptions options;
  options.max_frame_bytes = 1000;
  listen(options);
  for (const std::string_view header :
       {std::string_view("\x00\x00\x03\xe9", 4), std::string_view("\xff\xff\xff\xff", 4),
        std::string_view("GET / HTTP/1.1\r\n\r\n")}) {
    const size_t index = accepted_.size();
    const int fd = raw_connection();
    write_all(fd, header);
    ASSERT_TRUE(run([&] { return accepted_.size() > index && accepted_[index]->sink.why; }));
    EXPECT_EQ(accepted_[index]->sink.why, Close::kProtocol);
    EXPECT_TRUE(accepted_[index]->sink.frames.empty());
    ::close(fd);
  }
}

TEST_F(Tcp, ManySmallFramesOfOneConnectionDoNotHoldUpAnother) {
  constexpr int kMany = 10'000;
  listen();
  const int busy = raw_connection(), quiet = raw_connection();
  ASSERT_TRUE(run([&] { return accepted_.size() == 2; }));
  std::string frames;
  for (int i = 0; i < kMany; ++i) frames += std::string_view("\x00\x00\x00\x01x", 5);
  write_all(busy, frames);
  write_all(quiet, std::string_view("\x00\x00\x00\x01y", 5));
  ASSERT_TRUE(run([&] { return !accepted_[1]->sink.frames.empty(); }));
  EXPECT_LT(accepted_[0]->sink.frames.size(), 2000U);
  EXPECT_TRUE(run([&] { return accepted_[0]->sink.frames.size() == kMany; }));
  ::close(busy);
  ::close(quiet);
}

TEST_F(Tcp, AFrameThatEndsWithTheConnectionIsNotDelivered) {
  listen();
  const int fd = raw_connection();
  write_all(fd, std::string_view("\x00\x00\x00\x02hi\x00\x00\x00\x05trunc"
                                 "",
                                 4 + 2 + 4 + 4));
  ::close(fd);
  ASSERT_TRUE(run([&] { return !accepted_.empty() && accepted_[0]->sink.why; }));
  EXPECT_EQ(accepted_[0]->sink.why, Close::kPeer);
  EXPECT_EQ(accepted_[0]->sink.frames, std::vector<std::string>{"hi"});
}

TEST_F(Tcp, FramesSentRightBeforeTheEndOfTheConnectionAreDelivered) {
  listen();
  const int fd = raw_connection();
  std::string stream;
  for (int i = 0; i < 50000; ++i) stream.append(std::string_view("\x00\x00\x00\x01x", 5));
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  write_all(fd, stream);
  ::close(fd);
  ASSERT_TRUE(run([&] { return accepted_[0]->sink.why.has_value(); }));
  EXPECT_EQ(accepted_[0]->sink.frames.size(), 50000u);
}

TEST_F(Tcp, AResetIsNewsAtOnceEvenWhileMuted) {
  listen();
  const int fd = raw_connection();
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  accepted_[0]->link->mute(true);
  const linger hard{1, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
  ::close(fd);
  ASSERT_TRUE(run([&] { return accepted_[0]->sink.why.has_value(); }, seconds(2)));
  EXPECT_EQ(accepted_[0]->sink.why, Close::kPeer);
}

TEST_F(Tcp, TheDeathOfTheOtherProcessIsNewsWithinMilliseconds) {
  listen();
  const pid_t child = ::fork();
  if (child == 0) {
    raw_connection();
    for (;;) ::pause();
  }
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  ::kill(child, SIGKILL);
  ASSERT_EQ(::waitpid(child, nullptr, 0), child);
  const Instant killed = loop_.now();
  ASSERT_TRUE(run([&] { return accepted_[0]->sink.why.has_value(); }));
  EXPECT_EQ(accepted_[0]->sink.why, Close::kPeer);
  EXPECT_LT(loop_.now() - killed, milliseconds(500));  // wide: a loaded machine, no timer
}

TEST_F(Tcp, AnIdleConnectionIsClosedAndABusyOneIsNot) {
  TcpOptions options;
  options.idle_timeout = seconds(1);
  listen(options);
  const int quiet = raw_connection(), busy = raw_connection();
  ASSERT_TRUE(run([&] { return accepted_.size() == 2; }));
  for (int i = 0; i < 500 && !accepted_[0]->sink.why; ++i) {
    write_all(busy, std::string_view("\x00\x00\x00\x00", 4));
    idle(milliseconds(10));
  }
  EXPECT_EQ(accepted_[0]->sink.why, Close::kTimeout);
  EXPECT_FALSE(accepted_[1]->sink.why.has_value());
  ::close(quiet);
  ::close(busy);
}

TEST_F(Tcp, ConnectionsBeyondTheLimitAreClosedAtOnceAndPlacesAreGivenBack) {
  TcpOptions options;
  options.max_connections_per_ip = 2;
  listen(options);
  const int first = raw_connection(), second = raw_connection(), third = raw_connection();
  ASSERT_TRUE(run([&] { return accepted_.size() == 2; }));
  idle(milliseconds(5));
  char byte;
  EXPECT_EQ(::recv(third, &byte, 1, MSG_DONTWAIT), 0) << "the third one is not closed";
  EXPECT_EQ(transport_->connections(), 2u);
  ::close(first);
  ASSERT_TRUE(run([&] { return accepted_[0]->sink.why || accepted_[1]->sink.why; }));
  accepted_.erase(accepted_.begin() + (accepted_[0]->sink.why ? 0 : 1));
  const int fourth = raw_connection();
  EXPECT_TRUE(run([&] { return accepted_.size() == 2; }));
  for (const int fd : {second, third, fourth}) ::close(fd);
}

// One ordinary place, which a client holds, and a reserve for 8 brokers and 4 candidates.
class TcpWhenFull : public Tcp {
 protected:
  void fill(size_t TcpOptions::* limit = &TcpOptions::max_connections) {
    TcpOptions options;
    options.*limit = 1;
    options.reserved_connections = 8;
    listen(options);
    EXPECT_FALSE(connect().link->is_brokers_only());
  }
  Accepted& connect(bool speaks = false) {
    const int socket = clients_.emplace_back(raw_connection()).get();
    if (speaks) write_all(socket, std::string_view("\0\0\0\1x", 5));
    const size_t count = accepted_.size() + 1;
    EXPECT_TRUE(run([&] {
      return accepted_.size() == count && (!speaks || !accepted_.back()->sink.frames.empty());
    }));
    return *accepted_.back();
  }
  size_t open_links() const {
    return static_cast<size_t>(
        std::ranges::count_if(accepted_, [](const auto& one) { return !one->sink.why; }));
  }

  std::vector<Fd> clients_;
};

TEST_F(TcpWhenFull, S109_SilentClientsDoNotDisplaceABrokerThatIsLoggingIn) {
  fill(&TcpOptions::max_connections_per_ip);
  for (int i = 0; i < 10; ++i) connect();
  Accepted& broker = connect(/*speaks=*/true);
  for (int i = 0; i < 100; ++i) clients_.emplace_back(raw_connection());
  ASSERT_TRUE(run([&] { return accepted_.size() == 112 && open_links() <= 5; }));
  EXPECT_TRUE(broker.link->is_brokers_only());
  ASSERT_TRUE(broker.link->admit_broker());
  EXPECT_FALSE(broker.link->is_brokers_only());
  ASSERT_TRUE(run([&] { return open_links() == 2; })) << "the last silent ones time out";
  EXPECT_FALSE(broker.sink.why.has_value());
  EXPECT_EQ(transport_->stats().over_max_connections_per_ip, 110U);
}

TEST_F(TcpWhenFull, ClientsThatStallAfterTheirFirstBytesMakeRoomToo) {
  fill();
  for (int i = 0; i < 10; ++i) connect(/*speaks=*/true).link->mute(true);
  Accepted& broker = connect();
  connect(/*speaks=*/true);
  ASSERT_TRUE(run([&] { return open_links() <= 5; }));
  EXPECT_TRUE(broker.link->admit_broker());
}

TEST_F(TcpWhenFull, TheReserveIsBoundedAndItsPlacesAreGivenBack) {
  fill();
  for (int i = 0; i < 8; ++i) EXPECT_TRUE(connect(/*speaks=*/true).link->admit_broker());
  Accepted& ninth = connect(/*speaks=*/true);
  EXPECT_FALSE(ninth.link->admit_broker());
  accepted_[1]->link.reset();
  EXPECT_TRUE(ninth.link->admit_broker());
  EXPECT_EQ(transport_->stats().over_max_connections, 0U);
}

TEST_F(TcpWhenFull, ALinkThatMovesToTheReserveFreesItsPlace) {
  fill();
  ASSERT_TRUE(accepted_[0]->link->require_broker(SharedLimit::kConnectionRate));
  EXPECT_TRUE(accepted_[0]->link->is_brokers_only());
  EXPECT_FALSE(connect().link->is_brokers_only());
}

TEST_F(Tcp, ABannedAddressDoesNotGetIntoTheReserve) {
  TcpOptions options;
  options.max_connections_per_ip = 0;
  options.reserved_connections = 8;
  listen(options);
  const Fd banned(raw_connection());
  EXPECT_TRUE(run([&] { return transport_->stats().over_max_connections_per_ip == 1; }));
  EXPECT_TRUE(accepted_.empty());
}

class TcpWithLittleMemory : public Tcp {
 protected:
  static constexpr int32_t kLarge = 200'000;

  void listen_for_one_large_frame(Duration progress_interval = seconds(60)) {
    TcpOptions options;
    options.max_unfinished_bytes = kLarge;
    options.progress_interval = progress_interval;
    listen(options);
  }
  // A connection that has sent the first `sent` bytes of a frame.
  Fd begin_frame(int32_t length, size_t sent = 1) {
    Fd socket(raw_connection());
    char header[sizeof length];
    store_big_endian(header, length);
    write_all(socket.get(), {header, sizeof header});
    for (size_t left = sent; left > 0;) {
      const size_t step = std::min<size_t>(left, 30'000);
      write_all(socket.get(), std::string(step, 'x'));
      left -= step;
      // What is sent later has come, so this has been read.
      EXPECT_TRUE(arrives(send_frame(1)));
    }
    return socket;
  }
  // On a connection of its own; gives the frame.
  std::string send_frame(size_t length) {
    Accepted& client = *clients_.emplace_back(new Accepted);
    client.link = transport_->dial(listening_->endpoint(), Channel::kKafka, loop_, client.sink);
    std::string frame(length, static_cast<char>('a' + clients_.size()));
    client.link->send({Buffer::copy(frame)});
    return frame;
  }
  bool arrives(const std::string& frame, Duration limit = seconds(10)) {
    const auto has_it = [&](const auto& one) {
      return one->sink.frames.size() == 1 && one->sink.frames[0] == frame;
    };
    return run([&] { return std::any_of(accepted_.begin(), accepted_.end(), has_it); }, limit);
  }

  std::vector<std::unique_ptr<Accepted>> clients_;
};

TEST_F(TcpWithLittleMemory, ADeclaredLengthHoldsNoMemory) {
  listen_for_one_large_frame();
  std::vector<Fd> slow;
  for (const int32_t length : {kLarge, kLarge, kLarge, 100'000'000, 100'000'000}) {
    slow.push_back(begin_frame(length));
  }
  EXPECT_EQ(transport_->stats().unfinished_bytes, 0u);
  EXPECT_TRUE(arrives(send_frame(kLarge)));
  EXPECT_TRUE(arrives(send_frame(2 * FrameMemory::kOrdinaryBytes)));
}

TEST_F(TcpWithLittleMemory, LargeFramesWaitForReceivedBytesAndSmallOnesDoNot) {
  listen_for_one_large_frame();
  Fd unfinished = begin_frame(kLarge, kLarge - 1000);
  const Fd waiting = begin_frame(kLarge, 90'000);
  EXPECT_EQ(transport_->stats().memory_waits, 1u);
  EXPECT_TRUE(arrives(send_frame(FrameReader::kFirstStep)));
  unfinished.reset();
  EXPECT_TRUE(run([&] { return transport_->stats().unfinished_bytes == 90'000; }));
}

TEST_F(TcpWithLittleMemory, AHugeUnfinishedFrameHoldsUpNoOrdinaryOne) {
  listen_for_one_large_frame();
  const Fd unfinished = begin_frame(100'000'000, kLarge);
  EXPECT_TRUE(arrives(send_frame(size_t{5} * kLarge)));
}

TEST_F(TcpWithLittleMemory, AFrameThatIsAloneMayBeLargerThanTheLimit) {
  listen_for_one_large_frame();
  EXPECT_TRUE(arrives(send_frame(size_t{5} * kLarge)));
}

TEST_F(TcpWithLittleMemory, AStalledFrameIsClosedOnlyWhenAnotherNeedsItsMemory) {
  listen_for_one_large_frame(milliseconds(50));
  const Fd unfinished = begin_frame(kLarge, kLarge - 1000);
  idle(milliseconds(200));
  EXPECT_FALSE(accepted_[0]->sink.why.has_value());
  const Fd waiting = begin_frame(kLarge, 90'000);
  EXPECT_TRUE(run([&] { return accepted_[0]->sink.why == Close::kTimeout; }));
  EXPECT_TRUE(run([&] { return transport_->stats().unfinished_bytes == 90'000; }));
  EXPECT_EQ(transport_->stats().stalled_with_memory, 1u);
}

TEST_F(Tcp, TricklingBytesDoesNotExtendTheDeadlineOfAFrame) {
  TcpOptions options;
  options.progress_interval = milliseconds(20);
  options.receive_timeout = milliseconds(100);
  listen(options);
  const Fd socket(raw_connection());
  write_all(socket.get(), std::string_view("\x00\x00\x10\x00", 4));
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  for (int i = 0; i < 1000 && !accepted_[0]->sink.why; ++i) {
    write_all(socket.get(), "x");
    idle(milliseconds(5));
  }
  EXPECT_EQ(accepted_[0]->sink.why, Close::kTimeout);
  EXPECT_EQ(transport_->stats().receive_timeouts, 1u);
}

TEST_F(Tcp, APeerThatReadsNothingIsClosed) {
  TcpOptions options;
  options.progress_interval = milliseconds(20);
  options.send_timeout = milliseconds(100);
  listen(options);
  const Fd socket(raw_connection());
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  accepted_[0]->link->send({Buffer::own(std::string(size_t{32} << 20, 'x'))});
  EXPECT_TRUE(run([&] { return accepted_[0]->sink.why == Close::kTimeout; }));
  EXPECT_EQ(transport_->stats().send_timeouts, 1u);
}

TEST_F(Tcp, AnOverrideReplacesTheLimitPerAddress) {
  TcpOptions options;
  options.max_connections_per_ip = 0;
  options.max_connections_by_ip = {{"127.0.0.1", 2}};
  listen(options);
  const Fd first(raw_connection()), second(raw_connection()), third(raw_connection());
  EXPECT_TRUE(run([&] { return transport_->stats().over_max_connections_per_ip == 1; }));
  EXPECT_EQ(transport_->connections(), 2u);
}

TEST_F(Tcp, APortInUseNamesItsHolder) {
  listen();
  auto again = transport_->listen(listening_->endpoint(), {Channel::kKafka}, {&loop_},
                                  [](Channel, LinkPtr) {});
  ASSERT_FALSE(again.ok());
  EXPECT_EQ(again.status().code(), absl::StatusCode::kAlreadyExists);
  EXPECT_THAT(std::string(again.status().message()),
              HasSubstr("in use by process " + std::to_string(::getpid())));
}

TEST_F(Tcp, AnUnknownHostIsAnErrorWithItsName) {
  TcpTransport transport;
  const std::string name(70, 'x');  // longer than a label may be: no name server is asked
  auto none = transport.listen({name, 0}, {Channel::kKafka}, {&loop_}, [](Channel, LinkPtr) {});
  ASSERT_FALSE(none.ok());
  EXPECT_THAT(std::string(none.status().message()), HasSubstr("'" + name + "'"));
}

// A firewall that swallows one kind of packets, say. Here: a backlog that is full.
TEST_F(Tcp, AnAddressThatDoesNotAnswerIsFollowedByTheNextOne) {
  TcpOptions options;
  options.connect_timeout = milliseconds(100);
  listen(options);
  const int mute = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(mute, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(mute, 0), 0);
  const SocketAddress silent = local_address(mute);
  std::vector<Fd> waiting;
  for (int i = 0; i < 4; ++i) {
    waiting.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    ::connect(waiting.back().get(), silent.get(), silent.size);
  }
  Recorder sink;
  TcpLink link(loop_, options, listening_->endpoint(), sink);
  link.connect_to({silent, *numeric_address(listening_->endpoint())});
  EXPECT_TRUE(run([&] { return sink.is_open || sink.why.has_value(); }));
  EXPECT_TRUE(sink.is_open);
  ::close(mute);
}

TEST_F(Tcp, ThePortIsFreeAgainAfterTheListeningIsGone) {
  listen();
  const Endpoint at = listening_->endpoint();
  idle(milliseconds(1));
  listening_.reset();
  auto again = transport_->listen(at, {Channel::kKafka}, {&loop_}, [](Channel, LinkPtr) {});
  EXPECT_TRUE(again.ok()) << again.status();
}

TEST_F(Tcp, RunsOutOfDescriptorsWithoutDyingAndRecovers) {
  listen();
  ASSERT_TRUE(run([&] {
    idle(milliseconds(1));
    return true;
  }));
  const int first = raw_connection();
  const int waiting = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_TRUE(run([&] { return accepted_.size() == 1; }));
  rlimit before;
  ::getrlimit(RLIMIT_NOFILE, &before);
  rlimit none = before;
  none.rlim_cur = 3;  // what is open stays open; nothing new can be opened
  ::setrlimit(RLIMIT_NOFILE, &none);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(listening_->endpoint().port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::connect(waiting, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  idle(milliseconds(20));
  EXPECT_EQ(accepted_.size(), 1u);
  ::setrlimit(RLIMIT_NOFILE, &before);
  ASSERT_TRUE(run([&] { return accepted_.size() == 2; }));
  ::close(waiting);
  ::close(first);
}

TEST_F(Tcp, LinksAreSpreadOverTheLoops) {
  LoopThread a("a"), b("b");
  TcpTransport transport;
  Mutex mutex;
  std::vector<LinkPtr> links;
  std::multiset<bool> on_a;
  auto listening = transport.listen({"127.0.0.1", 0}, {Channel::kKafka}, {&a.loop(), &b.loop()},
                                    [&](Channel, LinkPtr link) {
                                      MutexLock lock(mutex);
                                      links.push_back(std::move(link));
                                      on_a.insert(a.loop().here());
                                      loop_.post([] {});  // it sleeps, and shall look again
                                    });
  ASSERT_TRUE(listening.ok());
  std::vector<LinkPtr> dialled;
  std::vector<Recorder> sinks(6);
  for (Recorder& sink : sinks) {
    dialled.push_back(transport.dial((*listening)->endpoint(), Channel::kKafka, loop_, sink));
  }
  EXPECT_TRUE(run([&] {
    MutexLock lock(mutex);
    return links.size() == 6;
  }));
  listening->reset();
  a.stop();
  b.stop();
  EXPECT_EQ(on_a.count(true), 3u);
  EXPECT_EQ(on_a.count(false), 3u);
}

TEST_F(Tcp, LargeFramesInPiecesArriveUnchangedInBothDirections) {
  listen();
  Recorder sink;
  const LinkPtr link = transport_->dial(listening_->endpoint(), Channel::kKafka, loop_, sink);
  ASSERT_TRUE(run([&] { return sink.is_open && accepted_.size() == 1; }));
  std::string expected;
  BufferChain chain;
  for (int i = 0; i < 300; ++i) {  // more pieces than one system call takes
    std::string piece(static_cast<size_t>(i) * 100, static_cast<char>('a' + i % 26));
    expected += piece;
    chain.push_back(i % 2 == 0 ? Buffer::own(piece) : Buffer::copy(piece));
  }
  for (int i = 0; i < 5; ++i) {
    link->send(chain);
    accepted_[0]->link->send(chain);
  }
  ASSERT_TRUE(
      run([&] { return accepted_[0]->sink.frames.size() == 5 && sink.frames.size() == 5; }));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(accepted_[0]->sink.frames[i], expected);
    EXPECT_EQ(sink.frames[i], expected);
  }
}

}  // namespace
}  // namespace barnabas
