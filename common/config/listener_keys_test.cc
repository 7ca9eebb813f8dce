#include "common/config/listener_keys.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

TEST(ProtocolMap, MarksMalformedEntries) {
  std::vector<std::string> malformed;
  for (const ProtocolMapping& mapping : parse_protocol_map(" A:SSL , ,B,:SSL,C:SSL:X,D:,")) {
    if (!mapping.well_formed) malformed.push_back(mapping.text);
  }
  EXPECT_EQ(malformed, (std::vector<std::string>{"B", ":SSL", "C:SSL:X"}));
}

TEST(ProtocolMap, GivesAListenersLastEntryOrItsName) {
  EXPECT_EQ(listener_protocol("A:PLAINTEXT, a:SSL ,AB:SASL_SSL", "A"), "SSL");
  EXPECT_EQ(listener_protocol("A:PLAINTEXT", "SASL_SSL"), "SASL_SSL");
}

}  // namespace
}  // namespace barnabas
