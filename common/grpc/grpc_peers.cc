#include "common/grpc/grpc_peers.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <utility>

#include "common/log_limit.h"
#include "common/mutex.h"
#include "common/net/received_bytes.h"

namespace barnabas {
namespace {

using Stage = GrpcUsage::Stage;

// Estimates of what gRPC holds, and of the bytes around one message.
constexpr size_t kPeerBytes = size_t{96} << 10;
constexpr size_t kCallBytes = size_t{16} << 10;
constexpr size_t kCallFramingBytes = 1024;
constexpr Duration kCheckReadsEvery = std::chrono::milliseconds(5);

}  // namespace

struct GrpcPeers::Table : std::enable_shared_from_this<Table> {
  Table(EventLoop& on, std::shared_ptr<const MemoryBudget> budget)
      : loop(&on), memory(std::move(budget)) {}

  // Runs `task` on the loop, unless GrpcPeers is gone.
  void post(Task task) EXCLUDES(loop_mutex) {
    const MutexLock lock(loop_mutex);
    if (loop != nullptr) loop->post(std::move(task));
  }

  Mutex loop_mutex;
  EventLoop* loop GUARDED_BY(loop_mutex);
  const std::shared_ptr<const MemoryBudget> memory;
  Mutex mutex;
  std::map<std::string, std::shared_ptr<GrpcPeer>> by_address GUARDED_BY(mutex);
};

class GrpcPeer final : public std::enable_shared_from_this<GrpcPeer>, EventLoop::Watcher {
 public:
  GrpcPeer(std::shared_ptr<GrpcPeers::Table> table, EventLoop& loop, Fd socket, Endpoint address)
      : table_(std::move(table)),
        loop_(loop),
        address_(std::move(address)),
        socket_(std::move(socket)) {}

  // The next three run on the loop, or when it has stopped.
  void start() {
    const MutexLock lock(mutex_);
    watch_ = loop_.watch(socket_.get(), *this, EPOLLRDHUP);
    charge_to(address_.host);
    loop_.after(GrpcPeers::kMaxStrangerWait, if_alive([](GrpcPeer& peer) {
                  if (!peer.has_called_) peer.shut_down("it made no call in time");
                }));
  }

  void shut_down(const char* reason) {
    {
      const MutexLock lock(mutex_);
      if (!socket_.ok()) return;
      ::shutdown(socket_.get(), SHUT_RDWR);
    }
    static LogLimit limit(std::chrono::seconds(1));
    if (const auto held_back = limit.admit(loop_.now())) {
      LOG(WARNING) << "closed the gRPC connection from " << address_ << ": " << reason << " ("
                   << *held_back << " more since the last such line)";
    }
    forget();
  }

  void forget() {
    const auto self = shared_from_this();
    {
      const MutexLock lock(mutex_);
      if (!socket_.ok()) return;
      loop_.unwatch(watch_);
      socket_.reset();
      charge_ = {};
    }
    const MutexLock lock(table_->mutex);
    table_->by_address.erase(to_string(address_));
  }

 private:
  friend class GrpcUsage;

  template <class Function>
  Task if_alive(Function function) {
    return [weak = weak_from_this(), function] {
      if (const auto self = weak.lock()) function(*self);
    };
  }

  void ready(uint32_t /*events*/) override { forget(); }

  size_t& calls(Stage stage) REQUIRES(mutex_) { return calls_[static_cast<size_t>(stage)]; }
  size_t unfinished_calls() REQUIRES(mutex_) {
    return calls(Stage::kLoggingIn) + calls(Stage::kReading) + calls(Stage::kListening);
  }

  void charge_to(const std::string& user) REQUIRES(mutex_) {
    charge_ = MemoryCharge(table_->memory.get(), MemoryUse::kConnections, user,
                           [table = table_, weak = weak_from_this()] {
                             table->post([weak] {
                               const auto self = weak.lock();
                               if (self != nullptr)
                                 self->shut_down("its user holds too much memory");
                             });
                           });
    update_charge();
  }

  void update_charge() REQUIRES(mutex_) {
    charge_.set(kPeerBytes + (unfinished_calls() + calls(Stage::kHolding)) * kCallBytes +
                held_bytes_ + unexplained_bytes_);
  }

  // After a call has changed its stage.
  void changed(bool has_arrived, size_t received) REQUIRES(mutex_) {
    if (!socket_.ok() || is_node_) return;
    if (has_arrived || calls(Stage::kReading) == 0) waits_since_.reset();
    if (has_arrived) explained_bytes_ += received + kCallFramingBytes;
    if (has_arrived && unfinished_calls() == 0) {
      explained_bytes_ = received_bytes(socket_.get());
      unexplained_bytes_ = 0;
    }
    update_charge();
    if (unfinished_calls() == 0 || std::exchange(is_checking_, true)) return;
    table_->post(if_alive([](GrpcPeer& peer) { peer.check_later(); }));
  }

  void check_later() {
    loop_.after(kCheckReadsEvery, if_alive([](GrpcPeer& peer) {
                  if (const char* excess = peer.check()) peer.shut_down(excess);
                }));
  }

  const char* check() {
    const MutexLock lock(mutex_);
    is_checking_ = socket_.ok() && !is_node_ && unfinished_calls() > 0;
    if (!is_checking_) return nullptr;
    const uint64_t received = received_bytes(socket_.get());
    explained_bytes_ = std::min(explained_bytes_, received);
    unexplained_bytes_ = received - explained_bytes_;
    update_charge();
    // While a login is checked, flow control holds back the rest of its request.
    const bool is_stranger = !user_.has_value() && calls(Stage::kLoggingIn) == 0;
    if (unexplained_bytes_ >
        (is_stranger ? GrpcPeers::kMaxStrangerBytes : GrpcPeers::kMaxUnfinishedBytes)) {
      return is_stranger ? "it sent too much without a login"
                         : "its unfinished requests are too large";
    }
    if (calls(Stage::kReading) > 0) {
      if (!waits_since_.has_value()) waits_since_ = loop_.now();
      if (loop_.now() - *waits_since_ >
          (is_stranger ? GrpcPeers::kMaxStrangerWait : GrpcPeers::kMaxRequestWait)) {
        return "its request did not arrive in time";
      }
    }
    check_later();
    return nullptr;
  }

  const std::shared_ptr<GrpcPeers::Table> table_;
  EventLoop& loop_;
  const Endpoint address_;
  std::atomic<bool> has_called_{false};
  Mutex mutex_;
  Fd socket_ GUARDED_BY(mutex_);  // a duplicate of gRPC's
  EventLoop::Watch* watch_ GUARDED_BY(mutex_) = nullptr;
  std::optional<std::string> user_ GUARDED_BY(mutex_);
  bool is_node_ GUARDED_BY(mutex_) = false;
  MemoryCharge charge_ GUARDED_BY(mutex_);
  std::array<size_t, 4> calls_ GUARDED_BY(mutex_){};  // by Stage
  size_t held_bytes_ GUARDED_BY(mutex_) = 0;
  uint64_t explained_bytes_ GUARDED_BY(mutex_) = 0;
  size_t unexplained_bytes_ GUARDED_BY(mutex_) = 0;
  std::optional<Instant> waits_since_ GUARDED_BY(mutex_);
  bool is_checking_ GUARDED_BY(mutex_) = false;
};

GrpcUsage::GrpcUsage(std::shared_ptr<GrpcPeer> peer) : peer_(std::move(peer)) {
  if (peer_ == nullptr) return;
  peer_->has_called_ = true;
  const MutexLock lock(peer_->mutex_);
  ++peer_->calls(stage_);
}

GrpcUsage::~GrpcUsage() {
  if (peer_ == nullptr) return;
  const MutexLock lock(peer_->mutex_);
  --peer_->calls(stage_);
  peer_->held_bytes_ -= held_bytes_;
  peer_->changed(/*has_arrived=*/stage_ != Stage::kHolding, 0);
}

void GrpcUsage::change(Stage stage, size_t held_bytes, size_t received_bytes) {
  if (peer_ == nullptr) return;
  const MutexLock lock(peer_->mutex_);
  const Stage before = std::exchange(stage_, stage);
  --peer_->calls(before);
  ++peer_->calls(stage);
  peer_->held_bytes_ += held_bytes - std::exchange(held_bytes_, held_bytes);
  peer_->changed(before != Stage::kHolding && stage == Stage::kHolding, received_bytes);
}

void GrpcUsage::logged_in(const std::string& user) {
  if (peer_ == nullptr) return;
  const MutexLock lock(peer_->mutex_);
  if (peer_->user_ == user || !peer_->socket_.ok()) return;
  peer_->user_ = user;
  peer_->charge_to(user);
}

void GrpcUsage::is_node() {
  if (peer_ == nullptr) return;
  const MutexLock lock(peer_->mutex_);
  peer_->is_node_ = true;
  peer_->charge_ = {};
  peer_->table_->post(peer_->if_alive([](GrpcPeer& peer) { peer.forget(); }));
}

bool GrpcUsage::is_stranger() const {
  if (peer_ == nullptr) return false;
  const MutexLock lock(peer_->mutex_);
  return !peer_->user_.has_value() && !peer_->is_node_;
}

GrpcPeers::GrpcPeers(EventLoop& loop, std::shared_ptr<const MemoryBudget> memory)
    : table_(std::make_shared<Table>(loop, std::move(memory))) {}

GrpcPeers::~GrpcPeers() {
  std::map<std::string, std::shared_ptr<GrpcPeer>> peers;
  {
    const MutexLock lock(table_->mutex);
    peers = table_->by_address;
  }
  for (const auto& [address, peer] : peers) peer->forget();
  const MutexLock lock(table_->loop_mutex);
  table_->loop = nullptr;
}

void GrpcPeers::add(int socket) {
  const Endpoint address = peer_address(socket).endpoint();
  // The same address and port have reached another address of this machine.
  if (const auto twin = find(address)) twin->shut_down("another connection has the same source");
  Fd duplicate(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
  if (!duplicate.ok()) {
    ::shutdown(socket, SHUT_RDWR);
    return;
  }
  EventLoop* loop = nullptr;
  {
    const MutexLock lock(table_->loop_mutex);
    loop = table_->loop;
  }
  const auto peer = std::make_shared<GrpcPeer>(table_, *loop, std::move(duplicate), address);
  peer->start();
  const MutexLock lock(table_->mutex);
  table_->by_address[to_string(address)] = peer;
}

std::shared_ptr<GrpcPeer> GrpcPeers::find(const Endpoint& peer) const {
  const MutexLock lock(table_->mutex);
  const auto found = table_->by_address.find(to_string(peer));
  return found == table_->by_address.end() ? nullptr : found->second;
}

}  // namespace barnabas
