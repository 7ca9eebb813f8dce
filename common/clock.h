// The clock interface. Protocol code gets the time as an argument or from a Clock, never from the
// system. There are two types, with no conversion between them: the monotonic Instant for
// decisions, and WallTime for display and for record timestamps.

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace barnabas {

using Duration = std::chrono::microseconds;

struct SteadyTag {
  using rep = Duration::rep;
  using period = Duration::period;
  using duration = Duration;
  static constexpr bool is_steady = true;
};
// Microseconds since an arbitrary start of this process.
using Instant = std::chrono::time_point<SteadyTag, Duration>;

struct WallTag {
  using rep = std::chrono::milliseconds::rep;
  using period = std::chrono::milliseconds::period;
  using duration = std::chrono::milliseconds;
  static constexpr bool is_steady = false;
};
// Milliseconds since 1970-01-01 UTC, as in record timestamps.
using WallTime = std::chrono::time_point<WallTag, std::chrono::milliseconds>;

class Clock {
 public:
  virtual ~Clock() = default;
  virtual Instant now() const = 0;
  virtual WallTime wall() const = 0;
  // The time by which stored data expires. nullopt: the clock may be wrong, so nothing expires.
  virtual std::optional<WallTime> expiry_time() const { return wall(); }
};

// In place of a missing expiry_time(): no timestamp is older.
inline constexpr WallTime kBeforeAnyExpiry{};

// CLOCK_MONOTONIC and CLOCK_REALTIME; thread-safe.
const Clock& system_clock();

}  // namespace barnabas
