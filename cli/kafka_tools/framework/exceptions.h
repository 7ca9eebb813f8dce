// How Java clients name the protocol's errors, for scripts that look for these names.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {

struct JavaException {
  std::string name;           // "GroupNotEmptyException"
  std::string_view sentence;  // where the broker sent none; empty: none is known
};

JavaException exception_of(kafka::ErrorCode code);

}  // namespace barnabas::cli::kafka_tools
