// Turns binary keys and values into text, which the pages show and the filter searches.

#pragma once

#include <optional>
#include <string>

#include "kafka/records/record.h"

namespace barnabas::console {

// nullopt: the bytes do not have the format.
struct DecodedRecord {
  std::optional<std::string> key;
  std::optional<std::string> value;
};

struct RecordDecoder {
  // Numbers are big-endian, as Kafka's serializers write them. Their length gives their width.
  enum class Format { kAuto, kInteger, kUnsigned, kFloat, kUuid };

  std::string topic = {};  // the records of an internal topic become JSON
  Format key = Format::kAuto;
  Format value = Format::kAuto;

  DecodedRecord decode(const kafka::RecordView& record) const;
};

}  // namespace barnabas::console
