#include "broker/server/part_list.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::broker {
namespace {

TEST(PartListTest, RunsAHookInListOrderAndSkipsPartsWithoutIt) {
  std::string calls;
  PartList parts;
  parts.add({.tick = [&] { calls += "a"; }});
  parts.add({.stop = [&] { calls += "b"; }});
  parts.add({.tick = [&] { calls += "c"; }, .stop = [&] { calls += "d"; }});
  parts.run(&BrokerPart::tick);
  EXPECT_EQ(calls, "ac");
  parts.run(&BrokerPart::stop);
  EXPECT_EQ(calls, "acbd");
}

TEST(PartListTest, DestroysObjectsAndPartsInReverseOrder) {
  struct Named {
    Named(std::string& log, char name) : log(log), name(name) {}
    ~Named() { log += name; }
    std::string& log;
    char name;
  };
  std::string destroyed;
  {
    PartList parts;
    parts.make<Named>(destroyed, 'a');
    parts.add({.destroy = [&] { destroyed += 'b'; }});
    EXPECT_EQ(parts.make<Named>(destroyed, 'c').name, 'c');
    EXPECT_EQ(destroyed, "");
  }
  EXPECT_EQ(destroyed, "cba");
}

}  // namespace
}  // namespace barnabas::broker
