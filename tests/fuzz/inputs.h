// Helpers that build seeds and prepare inputs.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kafka/records/batch.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::fuzz {

// Removes and returns the first byte, or returns 0 if there is none.
uint8_t take_byte(std::string_view& input);

// Stores at `at` the CRC-32C of `size` bytes from `from`, if both lie within `bytes`. Mutations
// would otherwise never get past a checksum.
void fix_checksum(std::string& bytes, size_t at, size_t from, size_t size = std::string::npos);
std::string with_batch_checksums(std::string_view batches);

inline constexpr int64_t kSampleRecords = 3;
// A batch of an idempotent producer, with a null value and headers.
std::string sample_batch(int64_t base_offset, kafka::Codec codec = kafka::Codec::kNone);

// A StreamsGroupHeartbeat v0 that joins with a repartition topic and a changelog. It reads "jobs".
std::string sample_streams_join();

inline constexpr char kFuzzDirectory[] = "/data/t-0";
void put_file(storage::MemoryDisk& disk, const std::string& path, std::string_view bytes);

}  // namespace barnabas::fuzz
