#include "client/kafka_admin/disk_port.h"

#include <filesystem>

namespace barnabas::client {

int64_t LogDirectory::replica_bytes() const {
  int64_t sum = 0;
  for (const auto& [replica, bytes] : replicas) sum += bytes;
  return sum;
}

const LogDirectory* BrokerDisks::find(const std::string& path) const {
  const auto normal = [](const std::string& text) {
    return std::filesystem::path(text + "/").lexically_normal();
  };
  for (const LogDirectory& directory : directories) {
    if (normal(directory.path) == normal(path)) return &directory;
  }
  return nullptr;
}

const LogDirectory* BrokerDisks::holder_of(const TopicPartition& replica) const {
  for (const LogDirectory& directory : directories) {
    if (directory.replicas.contains(replica)) return &directory;
  }
  return nullptr;
}

const LogDirectory* BrokerDisks::destination_of(const TopicPartition& replica) const {
  for (const LogDirectory& directory : directories) {
    if (directory.futures.contains(replica)) return &directory;
  }
  return nullptr;
}

}  // namespace barnabas::client
