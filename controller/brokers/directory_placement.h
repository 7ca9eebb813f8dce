// Assigns the replicas of a broker with several log directories to those directories. Pure.
//
//   a new replica               -> the directory with the most room for each of its replicas
//   one in an offline directory -> likewise, and empty, once another replica leads and it fits
//   one that the broker copied  -> the directory of the copy
//
// The broker opens a replica only in its committed directory (S48).

#pragma once

#include "controller/brokers/storage_usage.h"
#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"

namespace barnabas::controller {

proto::Decision decide_directory_placement(const metadata::Image& image, Incarnation who,
                                           const proto::LogDirectories& report,
                                           const StorageUsage& usage, const Limits& limits);

}  // namespace barnabas::controller
