// Reads the records of a stored batch, which may be damaged.

#pragma once

#include <absl/functional/function_ref.h>

#include <string>

#include "kafka/records/batch.h"
#include "kafka/records/record.h"

namespace barnabas::cli {

// Returns what is wrong with the batch; empty if nothing is. No record of a batch with a wrong
// checksum is visited.
std::string for_each_record(const kafka::BatchView& batch,
                            absl::FunctionRef<void(const kafka::RecordView&)> visit);

}  // namespace barnabas::cli
