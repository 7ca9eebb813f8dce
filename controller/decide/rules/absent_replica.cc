#include "controller/decide/rules/absent_replica.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace barnabas::controller {
namespace {

// A marker is the first 6 bytes of the directory id, the served epoch plus one in 6 bytes, and the
// leader epoch in 4. Broker epochs are Raft indexes, which stay far below 2^48.
constexpr size_t kServedAt = 6;
constexpr size_t kLeaderEpochAt = 12;

}  // namespace

Uuid absence_marker(const AbsentReplica& replica, LeaderEpoch leader_epoch) {
  std::array<uint8_t, 16> bytes{};
  std::copy_n(replica.directory.view().begin(), kServedAt, bytes.begin());
  const auto put = [&](size_t from, size_t to, int64_t value) {
    for (size_t i = to; i > from; --i, value >>= 8) bytes[i - 1] = static_cast<uint8_t>(value);
  };
  put(kServedAt, kLeaderEpochAt, replica.served.value() + 1);
  put(kLeaderEpochAt, bytes.size(), leader_epoch.value());
  return Uuid(bytes);
}

std::optional<BrokerEpoch> read_absence_marker(const Uuid& entry, const Uuid& directory,
                                               LeaderEpoch leader_epoch) {
  int64_t stored = 0;
  for (const char byte : entry.view().substr(kServedAt, kLeaderEpochAt - kServedAt)) {
    stored = stored << 8 | static_cast<uint8_t>(byte);
  }
  const BrokerEpoch served{stored - 1};
  if (entry == directory || entry != absence_marker({directory, served}, leader_epoch)) {
    return std::nullopt;
  }
  return served;
}

}  // namespace barnabas::controller
