// Every Kafka message in every version. Input: the type's index, the version, then the message.

#include <glog/logging.h>

#include "kafka/messages/registry.h"
#include "tests/fuzz/filler.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

std::string encoded(const kafka::AnyMessage& message, int16_t version) {
  kafka::MessageWriter out;
  const absl::Status status = message.write(out, version);
  CHECK(status.ok()) << status;
  return flatten(out.finish());
}

Seeds request_seeds() {
  const auto types = kafka::all_message_types();
  Seeds seeds;
  for (size_t index = 0; index < types.size(); ++index) {
    for (int16_t version = types[index].min_version; version <= types[index].max_version;
         ++version) {
      const auto message = types[index].create();
      Filler filler;
      message->visit(filler, version);
      seeds.push_back(std::string{static_cast<char>(index >> 8), static_cast<char>(index),
                                  static_cast<char>(version)} +
                      encoded(*message, version));
    }
  }
  return seeds;
}

bool run_request(std::string_view input) {
  const auto types = kafka::all_message_types();
  const size_t high = take_byte(input);
  const kafka::MessageType& type = types[(high << 8 | take_byte(input)) % types.size()];
  const int16_t version = take_byte(input);
  const auto message = type.create();
  ByteReader in(input);
  if (!message->read(in, version).ok()) return false;

  const std::string written = encoded(*message, version);
  const auto again = type.create();
  ByteReader back(written);
  CHECK(again->read(back, version).ok() && back.at_end()) << type.name << " " << version;
  CHECK(encoded(*again, version) == written) << type.name << " " << version;
  return true;
}

}  // namespace

const Fuzzer kRequests{"requests", request_seeds, run_request};

}  // namespace barnabas::fuzz
