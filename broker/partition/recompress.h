// Rebuilds a batch, to repair it or to give it the codec that its topic demands (compression.type).

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kafka/records/batch.h"
#include "kafka/records/validation.h"

namespace barnabas::partition {

// `compression_type`: "uncompressed" or a codec's name; nothing for "producer".
std::optional<kafka::Codec> demanded_codec(std::string_view compression_type);

// The batch of a verdict that asks for it, record for record, with its timestamps as the verdict
// demands. Offset and epoch are left for the log to stamp.
std::string recompress(const kafka::AppendVerdict& verdict, kafka::Codec codec,
                       std::optional<int> level);

}  // namespace barnabas::partition
