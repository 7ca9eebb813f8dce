// The records of a fetch response from a mirror's source.

#include <glog/logging.h>

#include "broker/mirror/core/continuation.h"
#include "kafka/records/batch.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

Seeds mirror_fetch_seeds() {
  return {'\0' + sample_batch(0), '\0' + sample_batch(7) + sample_batch(100),
          '\x09' + sample_batch(0) + sample_batch(int64_t{1} << 33)};
}

// Input: the end of the local log, then the records.
bool run_mirror_fetch(std::string_view input) {
  Offset end{take_byte(input)};
  const std::string records = with_batch_checksums(input);
  const mirror::Continuation next = mirror::continue_log(records, end, Offset{0}, end);
  kafka::BatchStream stream(next.batches.view());
  while (const auto batch = stream.next()) {
    CHECK(batch->base_offset() == end && batch->next_offset() > end && batch->crc_matches());
    end = batch->next_offset();
  }
  CHECK(stream.rest().empty() && next.end == end);
  return !next.batches.empty();
}

}  // namespace

const Fuzzer kMirrorFetches{"mirror_fetches", mirror_fetch_seeds, run_mirror_fetch};

}  // namespace barnabas::fuzz
