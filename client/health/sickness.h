// Advice on the brokers and log directories that the controller has found sick.

#pragma once

#include <vector>

#include "client/health/advice.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

struct SicknessAdvice {
  Advice advice;
  bool stops_writes = false;  // it is full or cut off, and not demoted
};

std::vector<SicknessAdvice> advise_sickness(const proto::DescribeClusterAnswer& cluster);

}  // namespace barnabas::client
