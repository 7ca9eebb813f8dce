// Rebuilds a batch, to repair it or to give it the codec that its topic demands (compression.type).

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kafka/records/batch.h"
#include "kafka/records/validation.h"

namespace barnabas::partition {

// `compression_type`: "uncompressed" or a codec's name. Returns nullopt for "producer".
std::optional<kafka::Codec> demanded_codec(std::string_view compression_type);

// Rebuilds the verdict's batch record by record, with the timestamps that the verdict demands. The
// log sets the base offset and the leader epoch later.
std::string recompress(const kafka::AppendVerdict& verdict, kafka::Codec codec,
                       std::optional<int> level);

}  // namespace barnabas::partition
