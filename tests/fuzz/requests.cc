// Every Kafka message in every version. Input: the type's index, the version, then the message.

#include <glog/logging.h>

#include "kafka/messages/registry.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/fuzz/inputs.h"

namespace barnabas::fuzz {
namespace {

// Gives a message every struct, and one element in every array.
class Filler final : public kafka::FieldVisitor {
 public:
  void field(const char*, bool&) override {}
  void field(const char*, int8_t&) override {}
  void field(const char*, int16_t&) override {}
  void field(const char*, uint16_t&) override {}
  void field(const char*, int32_t&) override {}
  void field(const char*, uint32_t&) override {}
  void field(const char*, int64_t&) override {}
  void field(const char*, double&) override {}
  void field(const char*, Uuid&) override {}
  void field(const char*, std::string_view& value) override { value = "text"; }
  void field(const char*, std::optional<std::string_view>& value) override { value = "text"; }
  void field(const char*, Buffer& value) override { value = Buffer::own("records"); }
  void field(const char*, std::optional<Buffer>& value) override { value = Buffer::own("records"); }
  void bytes(const char*, std::string_view& value) override { value = "bytes"; }
  void bytes(const char*, std::optional<std::string_view>& value) override { value = "bytes"; }
  bool wants(const char*, bool) override { return true; }
  bool enter_struct(const char*, bool) override { return true; }
  std::optional<size_t> enter_array(const char*, std::optional<size_t>) override { return 1; }
  void enter_element(size_t) override {}
  void leave() override {}
  void unknown_tags(kafka::UnknownTags&) override {}
};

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
