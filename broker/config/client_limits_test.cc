#include "broker/config/client_limits.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace barnabas::broker {
namespace {

metadata::ClientLimits limits_from(const std::string& text, size_t per_ip, size_t expected_errors) {
  std::vector<ConfigFinding> findings;
  const Properties properties = Properties::parse_all(text + "\n", "file", findings);
  ConfigReader reader(properties);
  metadata::ClientLimits limits = read_client_limits(reader, per_ip);
  EXPECT_EQ(reader.findings().size(), expected_errors) << text;
  return limits;
}

TEST(ClientLimits, OverridesTakeNamesAndBothAddressFamilies) {
  const std::map<std::string, size_t> expected = {
      {"10.0.0.1", 5}, {"gate", 0}, {"::1", 7}, {"fe80::2", 8}};
  EXPECT_EQ(
      limits_from("max.connections.per.ip.overrides=10.0.0.1:5, gate : 0,::1:7,[fe80::2]:8", 0, 0)
          .connections_by_host,
      expected);
}

TEST(ClientLimits, MalformedOverridesAndALimitThatAdmitsNobodyAreRefused) {
  for (const std::string entry : {"gate", "gate:", ":5", "gate:-1", "gate:many", "::1"}) {
    limits_from("max.connections.per.ip.overrides=" + entry, 1, 1);
  }
  limits_from("max.connections.per.ip=0", 0, 1);
}

}  // namespace
}  // namespace barnabas::broker
