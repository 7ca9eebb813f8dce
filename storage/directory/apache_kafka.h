// Recognizes a data directory of Apache Kafka. Its topics are unknown to a Barnabas cluster, so a
// broker with the same cluster id would set them aside and later delete them.

#pragma once

#include <absl/status/status.h>

#include <string>

#include "storage/disk/disk.h"

namespace barnabas::storage {

inline absl::Status refuse_apache_kafka_directory(Disk& disk, const std::string& path) {
  // A broker writes this file before it creates any partition directory.
  if (disk.exists(path + "/broker-epoch")) return absl::OkStatus();
  for (const char* name :
       {"/__cluster_metadata-0", "/bootstrap.checkpoint", "/cleaner-offset-checkpoint"}) {
    if (!disk.exists(path + name)) continue;
    return absl::FailedPreconditionError(
        "the directory " + path + " holds data of Apache Kafka (" + (name + 1) +
        "), which Barnabas cannot open. Give this node an empty directory, and copy the topics "
        "from the running Kafka cluster");
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage
