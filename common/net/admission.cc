#include "common/net/admission.h"

#include <glog/logging.h>

#include "common/log_limit.h"

namespace barnabas {

std::optional<Admission::Ticket> Admission::admit(const std::string& ip, Channel channel,
                                                  int socket) {
  SharedLimit limit = SharedLimit::kConnections;
  {
    MutexLock lock(mutex_);
    const auto own = max_by_ip_.find(ip);
    const size_t allowed = own == max_by_ip_.end() ? max_per_ip_ : own->second;
    if (count_ < max_ + (channel == Channel::kKafka ? 0 : reserved_)) {
      if (allowed > 0 && by_ip_[ip] < allowed) {
        ++by_ip_[ip];
        ++count_;
        return Ticket(shared_from_this(), ip);
      }
      limit = SharedLimit::kConnectionsPerIp;
    }
    // A limit of 0 bans the address, whatever connects from there.
    if (const uint64_t candidate = allowed > 0 ? reserve_.add(socket) : 0) {
      Ticket ticket(shared_from_this(), ip);
      ticket.become_candidate(candidate, limit);
      return ticket;
    }
  }
  refused(limit, ip);
  return std::nullopt;
}

void Admission::leave(const std::string& ip) {
  --count_;
  const auto found = by_ip_.find(ip);
  if (--found->second == 0) by_ip_.erase(found);
}

void Admission::refused(SharedLimit limit, const std::string& ip) {
  const char* name = "connection_creation_rate";
  if (MutexLock lock(mutex_); limit == SharedLimit::kConnections) {
    ++stats_.over_max_connections;
    name = "max.connections, or that of open files,";
  } else if (limit == SharedLimit::kConnectionsPerIp) {
    ++stats_.over_max_connections_per_ip;
    name = max_by_ip_.contains(ip) ? "max.connections.per.ip.overrides" : "max.connections.per.ip";
  }
  note_refusal(limit, ip);
  static LogLimit lines(std::chrono::seconds(1));
  if (const auto held_back = lines.admit(system_clock().now())) {
    LOG(WARNING) << "refusing a connection from " << ip << ": the limit " << name
                 << " is reached. Usual cause: clients that open connections without closing "
                 << "them. (" << *held_back << " more since the last such line)";
  }
}

// ---- Tickets ----

void Admission::Ticket::become_candidate(uint64_t id, SharedLimit exceeded) {
  place_ = Place::kCandidate;
  in_reserve_ = id;
  exceeded_ = exceeded;
}

bool Admission::Ticket::move_to_reserve(int socket, SharedLimit exceeded) {
  if (from_ == nullptr || place_ != Place::kOrdinary) return false;
  MutexLock lock(from_->mutex_);
  const uint64_t candidate = from_->reserve_.add(socket);
  if (candidate == 0) return false;
  from_->leave(ip_);
  become_candidate(candidate, exceeded);
  return true;
}

bool Admission::Ticket::confirm() {
  if (!is_candidate()) return false;
  MutexLock lock(from_->mutex_);
  if (!from_->reserve_.confirm(in_reserve_)) return false;
  place_ = Place::kBroker;
  return true;
}

void Admission::Ticket::release() {
  if (from_ == nullptr || place_ == Place::kNone) return;
  const Place place = std::exchange(place_, Place::kNone);
  if (MutexLock lock(from_->mutex_); place == Place::kOrdinary) {
    from_->leave(ip_);
  } else {
    from_->reserve_.remove(in_reserve_);
  }
  if (place == Place::kCandidate) from_->refused(exceeded_, ip_);
}

}  // namespace barnabas
