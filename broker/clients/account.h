// The requests of one client: counters since its first request and over the last minute, and its
// latest topics, groups and errors. Thread-safe. An update takes one lock that is rarely contended.

#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/clients/identity.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/uuid.h"

namespace barnabas::clients {

inline constexpr size_t kMaxClientTopics = 32;
inline constexpr size_t kMaxClientGroups = 4;
inline constexpr size_t kMaxClientErrors = 8;
// Recent counts cover between one and two of these.
inline constexpr Duration kClientWindow = std::chrono::seconds(30);

// A total, and the part of it that is recent.
class Tally {
 public:
  void add(int64_t amount) { total_ += amount; }
  int64_t total() const { return total_; }
  int64_t recent() const { return total_ - older_; }
  // Begins a new window, and keeps the one that has just ended if `keeps_last`.
  void roll(bool keeps_last) {
    older_ = keeps_last ? newer_ : total_;
    newer_ = total_;
  }

 private:
  int64_t total_ = 0;
  int64_t older_ = 0;  // the total when each of the two windows began
  int64_t newer_ = 0;
};

// See ClientCounters in proto/clients.proto.
enum Counter : uint8_t {
  kRequests,
  kErrors,
  kBytesIn,
  kBytesOut,
  kThrottleMs,
  kConnections,
  kProduceRequests,
  kProduceTimeUs,
  kBatches,
  kRecords,
  kBatchBytes,
  kFetchRequests,
  kGroupJoins,
  kCounters
};

struct TopicUse {
  Uuid id;
  Tally produced = {};  // bytes
  Tally fetched = {};
  Instant last{};
};

struct ErrorSeen {
  int16_t api_key = 0;
  int16_t code = 0;
  Tally count = {};
  Instant last{};
};

struct Activity {
  std::string listener;
  Instant first{};
  Instant last{};
  Instant recent_since{};
  std::array<Tally, kCounters> counters;
  std::vector<TopicUse> topics;
  std::vector<std::string> groups;  // the newest last
  std::vector<ErrorSeen> errors;
};

class Account {
 public:
  Account(Identity of, Instant now);

  const Identity identity;

  void connected(std::string_view listener, Instant now);
  void answered(int16_t api_key, size_t bytes_in, size_t bytes_out, int16_t error, Duration took,
                Instant now);
  void throttled(int32_t throttle_ms, Instant now);
  void produced(const Uuid& topic, int32_t records, size_t bytes, Instant now);
  void fetched(const Uuid& topic, size_t bytes, Instant now);
  // `joins`: the client asks to become a member.
  void used_group(std::string_view group, bool joins, Instant now);

  Activity activity(Instant now);
  // In both directions.
  int64_t recent_bytes(Instant now);

 private:
  void roll(Instant now) REQUIRES(mutex_) {
    if (now - window_began_ >= kClientWindow) [[unlikely]] {
      begin_window(now);
    }
  }
  void begin_window(Instant now) REQUIRES(mutex_);
  TopicUse& use_of(const Uuid& topic, Instant now) REQUIRES(mutex_);

  Mutex mutex_;
  Instant window_began_ GUARDED_BY(mutex_);
  Activity activity_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::clients
