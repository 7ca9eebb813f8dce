#include "common/net/frame_memory.h"

#include <glog/logging.h>

#include <utility>

namespace barnabas {

bool FrameMemory::grow(Charge& charge, const std::string& ip, size_t length, size_t bytes) {
  if (bytes <= charge.bytes) return true;
  MutexLock lock(mutex_);
  if (charge.bytes == 0) charge = {.huge = length > kOrdinaryBytes, .refusals_seen = refusals_};
  Pool& pool = pools_[charge.huge ? 1 : 0];
  Usage& share = pool.by_ip[ip];
  const size_t more = bytes - charge.bytes;
  const bool share_full = share.bytes + more > share_limit_;
  if (!charge.overdraws && (share_full || pool.total.bytes + more > pool_limit_)) {
    if (pool.overdrawn) {
      (share_full ? share : pool.total).last_refusal = ++refusals_;
      if (share.bytes == 0) pool.by_ip.erase(ip);
      return false;
    }
    pool.overdrawn = charge.overdraws = true;
  }
  share.bytes += more;
  pool.total.bytes += more;
  charge.bytes = bytes;
  return true;
}

void FrameMemory::release(Charge& charge, const std::string& ip) {
  if (charge.bytes == 0) return;
  MutexLock lock(mutex_);
  Pool& pool = pools_[charge.huge ? 1 : 0];
  const auto share = pool.by_ip.find(ip);
  CHECK(share != pool.by_ip.end() && share->second.bytes >= charge.bytes);
  share->second.bytes -= charge.bytes;
  if (share->second.bytes == 0) pool.by_ip.erase(share);
  pool.total.bytes -= charge.bytes;
  if (charge.overdraws) pool.overdrawn = false;
  charge = {};
}

bool FrameMemory::blocks_others(Charge& charge, const std::string& ip) {
  if (charge.bytes == 0) return false;
  MutexLock lock(mutex_);
  const Pool& pool = pools_[charge.huge ? 1 : 0];
  const uint64_t seen = std::exchange(charge.refusals_seen, refusals_);
  if (charge.overdraws) return refusals_ > seen;
  return pool.total.last_refusal > seen || pool.by_ip.at(ip).last_refusal > seen;
}

size_t FrameMemory::held_bytes() {
  MutexLock lock(mutex_);
  return pools_[0].total.bytes + pools_[1].total.bytes;
}

}  // namespace barnabas
