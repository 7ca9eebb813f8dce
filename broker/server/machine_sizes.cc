#include "broker/server/machine_sizes.h"

#include <algorithm>

#include "storage/log/resources.h"

namespace barnabas::broker {
namespace {

constexpr size_t kTailCacheFraction = 64;  // of the memory
constexpr size_t kMaxTailCacheBytes = size_t{2} << 30;
constexpr size_t kMemoryPerSegmentFile = size_t{256} << 10;
constexpr size_t kMaxSegmentFiles = 65536;
// For unsynced files, other files and connections to other nodes.
constexpr size_t kOtherReservedFiles = 4096;
constexpr size_t kLeastReaderThreads = 8;
constexpr size_t kMaxReaderThreads = 64;
// A login holds under a tenth of this: a request, its check and the state of TLS.
constexpr size_t kMemoryPerLogin = size_t{1} << 20;
constexpr size_t kMaxActiveLogins = 16384;
constexpr size_t kMemoryPerHandshake = size_t{2} << 20;

}  // namespace

MachineSizes machine_sizes(const BrokerConfig& config, size_t memory, size_t files) {
  // The budget for clients is half of the memory, unless the operator has lowered it.
  if (config.memory.node_bytes >= 0) {
    memory = std::min(memory, 2 * static_cast<size_t>(config.memory.node_bytes));
  }
  const storage::ResourceLimits least;
  const size_t segment_files = std::clamp(std::min(files / 8, memory / kMemoryPerSegmentFile),
                                          least.open_files, kMaxSegmentFiles);
  const size_t reserved_files = std::min(segment_files + kOtherReservedFiles, files / 2);
  const size_t readers =
      std::max(2 * static_cast<size_t>(config.network_threads), 4 * config.directories.size());
  size_t logins = config.max_unauthenticated_connections;
  size_t handshakes = std::max<size_t>(logins / 4, 1);
  if (!config.file.contains("max.unauthenticated.connections")) {
    logins = std::max(logins, std::min(memory / kMemoryPerLogin, kMaxActiveLogins));
    handshakes = std::max(handshakes, std::min(memory / kMemoryPerHandshake, kMaxActiveLogins));
  }
  return {.tail_cache_bytes =
              std::clamp(memory / kTailCacheFraction, least.tail_cache_bytes, kMaxTailCacheBytes),
          .open_segment_files = std::min(segment_files, files / 4),
          .reserved_files = reserved_files,
          .client_files = files - reserved_files,
          .reader_threads = std::clamp(readers, kLeastReaderThreads, kMaxReaderThreads),
          .active_logins = logins,
          .active_handshakes = handshakes};
}

}  // namespace barnabas::broker
