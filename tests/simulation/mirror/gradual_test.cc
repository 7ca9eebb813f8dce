// The rules that let applications move one at a time.
#include "broker/registry/log/replayer.h"
#include "tests/simulation/mirror/two_sites.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

void start_mirror(TwoSites& sites, int records) {
  sites.a.create("t");
  sites.a.write_many("t", records);
  sites.mirror();
  ASSERT_EQ(sites.difference("t"), "");
}

// As a broker that loads the site's _schemas finds it.
int32_t last_schema_id(Site& site) {
  site.cluster.simulation().run_for(seconds(3));
  registry::SharedStore store;
  registry::Replayer replayer(store);
  const Offset end{site.end("_schemas")};
  while (replayer.position().next < end) {
    const Buffer batches =
        site.leader("_schemas")->read_log(replayer.position().next, 1 << 20, end).value();
    CHECK(replayer.take(batches.view(), [](const kafka::BatchView&) {}).ok());
  }
  replayer.reached_end(end);
  return store.here().last_id(".");
}

TEST(GradualMirror, S110_ACopiedOffsetLastsWhileTheSourceHasItAndFromTheFailoverOn) {
  const BrokerTuning one_minute = [](broker::BrokerConfig& config) {
    config.offsets_retention = seconds(60);
    config.offsets_retention_check = seconds(2);
  };
  TwoSites sites(1, 1, one_minute, one_minute);
  start_mirror(sites, 5);
  sites.a.commit("gone", "t", 1, /*epoch=*/0);
  for (int i = 0; i < 10; ++i) {
    sites.a.commit("quiet", "t", 2, /*epoch=*/0);
    sites.pass(seconds(20));
    ASSERT_EQ(sites.b.committed("quiet", "t").offset, 2) << i;
  }
  EXPECT_EQ(sites.b.committed("gone", "t").offset, -1);
  for (const std::string& name : sites.a.cluster.names()) sites.a.cluster.cut_power(name);
  sites.pass(seconds(120));
  sites.b.fail_over();
  sites.pass(seconds(50));
  EXPECT_EQ(sites.b.committed("quiet", "t").offset, 2);
  sites.pass(seconds(25));
  EXPECT_EQ(sites.b.committed("quiet", "t").offset, -1);
}

TEST(GradualMirror, S110_AFailoverRaisesAnOffsetThatTheLogStartHasPassed) {
  TwoSites sites;
  start_mirror(sites, 10);
  sites.a.commit("g", "t", 2, /*epoch=*/0);
  sites.pass(seconds(15));
  sites.b.alter([](auto& request) { request.set_groups("none"); });
  sites.a.trim("t", 6);
  ASSERT_EQ(sites.difference("t"), "");
  ASSERT_EQ(sites.b.committed("g", "t").offset, 2);
  sites.b.fail_over();
  sites.pass(seconds(3));
  EXPECT_EQ(sites.b.committed("g", "t").offset, 6);
}

TEST(GradualMirror, S111_OnlyAFirstCopySkipsWhatTheSourceDeletes) {
  TwoSites sites;
  Site &a = sites.a, &b = sites.b;
  a.create("t");
  a.write_many("t", 60);
  proto::AdminRequest request = create_mirror_request(a.cluster);
  request.mutable_create_mirror()->mutable_settings()->set_throttle(50);
  b.change(request);
  ASSERT_TRUE(b.until([&] {
    const auto copy = leader_of(b.cluster, "t", 0);
    return copy != nullptr && copy->view().high_watermark > Offset{0};
  }));
  b.set_paused(true);
  b.restart_leader("t");
  const int64_t copied = b.leader("t")->view().log_end.value();
  a.trim("t", 55);
  b.alter([](auto& change) { change.set_throttle(0); });
  b.set_paused(false);
  ASSERT_EQ(sites.difference("t"), "");
  EXPECT_EQ(b.view().topics(0).partitions(0).skipped_records(), 55 - copied);

  b.set_paused(true);
  a.write_many("t", 4);
  a.trim("t", 62);
  b.restart_leader("t");
  b.set_paused(false);
  EXPECT_EQ(b.stop_cause("t"), "source_overtook");
}

TEST(GradualMirror, S112_AnOffsetThatCannotBeCopiedHoldsBackOnlyItsTopic) {
  TwoSites sites(1, 1, {},
                 [](broker::BrokerConfig& config) { config.offset_metadata_max_bytes = 1; });
  sites.a.create("other");
  sites.a.commit("g", "other", 0, /*epoch=*/0);
  start_mirror(sites, 1);
  ASSERT_EQ(sites.b.promote(seconds(30), "t"), "");
  EXPECT_THAT(sites.b.promote(seconds(20), "other"),
              testing::HasSubstr("OFFSET_METADATA_TOO_LARGE"));
}

TEST(GradualMirror, S114_EachPromotionOfAnEmptyRegistryLeavesAGap) {
  TwoSites sites;
  sites.a.create("_schemas", {{"cleanup.policy", "compact"}});
  sites.mirror();
  ASSERT_EQ(sites.b.promote(), "");
  const int32_t first = last_schema_id(sites.b);
  ASSERT_GE(first, registry::Store::kIdGap);
  sites.b.restart_leader("_schemas");
  EXPECT_EQ(last_schema_id(sites.b), first);
  sites.a.change(TwoSites::reversal(sites.a, sites.b));
  ASSERT_EQ(sites.a.promote(), "");
  EXPECT_GE(last_schema_id(sites.a), first + registry::Store::kIdGap);
}

TEST(GradualMirror, ALateWriteToAPartitionThatTheSourceHasGainedIsReported) {
  TwoSites sites;
  start_mirror(sites, 3);
  ASSERT_EQ(sites.b.promote(), "");
  proto::AdminRequest grow;
  grow.mutable_create_partitions()->add_topics()->set_name("t");
  grow.mutable_create_partitions()->mutable_topics(0)->set_count(2);
  sites.a.change(grow);
  ASSERT_EQ(sites.a.write("t", {"k"}, nullptr, /*index=*/1).error, kafka::ErrorCode::kNone);
  const proto::MirrorView view =
      sites.b.view_once([](const auto& seen) { return seen.late_records() == 1; });
  EXPECT_THAT(view.problems(), testing::ElementsAre(testing::HasSubstr("t-1: the source has")));
}

TEST(GradualMirror, ALateWriteIsReportedButNeitherAReversalNorARetiredSource) {
  TwoSites sites;
  Site &a = sites.a, &b = sites.b;
  const auto late_records = [&](int64_t expected) {
    const proto::MirrorView view = b.view_once([&](const auto& seen) {
      return seen.unchecked_partitions() == 0 && seen.late_records() == expected;
    });
    EXPECT_EQ(view.unchecked_partitions(), 0);
    EXPECT_EQ(view.problems().empty(), expected == 0);
    return view.late_records();
  };
  start_mirror(sites, 3);
  ASSERT_EQ(b.promote(), "");
  EXPECT_EQ(late_records(0), 0);
  a.write_many("t", 2);
  b.write_many("t", 4);
  EXPECT_EQ(late_records(2), 2);
  b.restart_leader("t");
  sites.pass(seconds(5));
  EXPECT_EQ(late_records(2), 2);

  a.change(TwoSites::reversal(a, b));
  ASSERT_EQ(TwoSites::difference(b, a, "t"), "");
  sites.pass(seconds(12));
  EXPECT_EQ(late_records(0), 0);

  for (const std::string& name : a.cluster.names()) a.cluster.cut_power(name);
  const proto::MirrorView retired =
      b.view_once([](const auto& seen) { return seen.unchecked_partitions() == 1; });
  EXPECT_EQ(retired.unchecked_partitions(), 1);
  EXPECT_THAT(retired.problems(), testing::IsEmpty());
}

}  // namespace
}  // namespace barnabas::simulation
