// Enforces the connection limits, in total and for each address. A Ticket represents one
// connection, and frees its slot when it is destroyed. A connection beyond a limit becomes a
// candidate of the reserve for brokers, and counts as refused if it ends as one. Thread-safe.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/mutex.h"
#include "common/net/connection_reserve.h"
#include "common/net/frame_memory.h"
#include "common/net/login_queue.h"
#include "common/net/tcp.h"
#include "common/refusals.h"

namespace barnabas {

class Admission : public std::enable_shared_from_this<Admission> {
 public:
  explicit Admission(const TcpOptions& options)
      : reserved_(options.reserved_connections),
        frames_(options.max_unfinished_bytes, options.max_unfinished_bytes_per_ip),
        logins_(options.max_unauthenticated, options.max_waiting_logins),
        reserve_(options.reserved_connections) {
    set_limits(options);
  }

  // Open connections stay.
  void set_limits(const TcpOptions& options) {
    MutexLock lock(mutex_);
    max_ = options.max_connections;
    max_per_ip_ = options.max_connections_per_ip;
    max_by_ip_ = options.max_connections_by_ip;
  }

  class Ticket {
   public:
    Ticket() = default;
    Ticket(std::shared_ptr<Admission> from, std::string ip)
        : from_(std::move(from)), ip_(std::move(ip)) {}
    Ticket(Ticket&&) noexcept = default;
    Ticket& operator=(Ticket&&) = delete;
    ~Ticket() { release(); }
    // Frees the slot. A candidate's socket must stay open until then.
    void release();

    bool is_candidate() const { return place_ == Place::kCandidate; }
    // Both return false, and change nothing, if the reserve has no room.
    bool move_to_reserve(int socket, SharedLimit exceeded);
    bool confirm();

    // The state that all tickets share; nullptr without an admission.
    FrameMemory* frames() const { return from_ == nullptr ? nullptr : &from_->frames_; }
    void count(uint64_t TcpStats::* event) const {
      MutexLock lock(from_->mutex_);
      ++(from_->stats_.*event);
    }
    // Registers a connection that has yet to log in, and returns its number for end_login().
    // `notify` is called on any thread and under a lock: it must only post.
    uint64_t begin_login(Instant now, LoginQueue::Notify notify) const {
      return from_->begin_login(now, std::move(notify));
    }
    void end_login(uint64_t login, bool logged_in, Instant now) const {
      MutexLock lock(from_->mutex_);
      from_->logins_.remove(login, logged_in, now);
    }
    void advance_logins(Instant now) const {
      MutexLock lock(from_->mutex_);
      from_->logins_.advance(now);
    }

   private:
    friend class Admission;
    enum class Place : uint8_t { kOrdinary, kCandidate, kBroker, kNone };

    void become_candidate(uint64_t id, SharedLimit exceeded);

    std::shared_ptr<Admission> from_;
    std::string ip_;
    Place place_ = Place::kOrdinary;
    SharedLimit exceeded_ = SharedLimit::kConnections;  // for a candidate
    uint64_t in_reserve_ = 0;
  };

  // nullopt if a limit is reached, and the reserve does not take the connection.
  std::optional<Ticket> admit(const std::string& ip, Channel channel, int socket);
  // As ConnectionReserve::is_crowded().
  bool is_crowded() {
    MutexLock lock(mutex_);
    return reserve_.is_crowded();
  }

  size_t count() {
    MutexLock lock(mutex_);
    return count_;
  }

  TcpStats stats() {
    MutexLock lock(mutex_);
    stats_.unfinished_bytes = frames_.held_bytes();
    stats_.login_waits = logins_.waits();
    stats_.waiting_logins = logins_.waiting();
    TcpStats all = stats_;
    all.over_max_unauthenticated += logins_.closed();
    return all;
  }

 private:
  // In the last eighth of max_connections, pending logins do not grow beyond this. Otherwise
  // stalled ones could take all connections that are left.
  static constexpr size_t kMaxLoginsWhenNearlyFull = 1024;

  uint64_t begin_login(Instant now, LoginQueue::Notify notify) {
    MutexLock lock(mutex_);
    if (count_ > max_ - max_ / 8 && logins_.size() >= kMaxLoginsWhenNearlyFull) {
      logins_.close_oldest(now);
    }
    return logins_.add(now, std::move(notify));
  }

  void leave(const std::string& ip) REQUIRES(mutex_);
  void refused(SharedLimit limit, const std::string& ip) EXCLUDES(mutex_);

  const size_t reserved_;
  FrameMemory frames_;
  Mutex mutex_;
  size_t max_ GUARDED_BY(mutex_) = 0;
  size_t max_per_ip_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, size_t> max_by_ip_ GUARDED_BY(mutex_);
  TcpStats stats_ GUARDED_BY(mutex_);
  size_t count_ GUARDED_BY(mutex_) = 0;
  absl::flat_hash_map<std::string, size_t> by_ip_ GUARDED_BY(mutex_);
  LoginQueue logins_ GUARDED_BY(mutex_);
  ConnectionReserve reserve_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
