// A mirror's whole life under a random load, while the nodes of both clusters crash: it is created,
// promoted or failed over, reversed, and promoted back. The source may delete records during the
// first copy, and takes writes after a failover.
#include <absl/strings/str_join.h>

#include <cstdlib>

#include "tests/simulation/mirror/two_sites.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int32_t kLifePartitions = 2;
constexpr const char* kLifeTopics[] = {"plain", "compacted"};

class Life : public TwoSites {
 public:
  explicit Life(uint64_t seed)
      : TwoSites(seed, /*controllers=*/3), random_(a.cluster.fork("load")) {}

  void run() {
    metadata::ConfigMap compacted = kCompactedQuickly;
    compacted["delete.retention.ms"] = "600000";
    a.create("plain", {{"segment.bytes", "2000"}}, kLifePartitions);
    a.create("compacted", compacted, kLifePartitions);
    load(a, seconds(3));
    const bool is_overtaken = random_->chance(50);
    if (is_overtaken) {
      ASSERT_NO_FATAL_FAILURE(overtake_the_first_copy());
    }
    under_faults([&] {
      if (!is_overtaken) mirror();
      load(a, seconds(10));
    });
    ASSERT_NO_FATAL_FAILURE(expect_equal(a, b));
    ASSERT_NO_FATAL_FAILURE(random_->chance(50) ? promote(a, b) : fail_over());
    under_faults([this] { load(b, seconds(4)); });
    settle();
    a.change(reversal(a, b));
    under_faults([this] { load(b, seconds(6)); });
    ASSERT_NO_FATAL_FAILURE(expect_equal(b, a));
    EXPECT_FALSE(shows_late_write(b.view_once([](const auto& view) {
      return view.unchecked_partitions() == 0 && !shows_late_write(view);
    })));
    promote(b, a);
  }

 private:
  void under_faults(const std::function<void()>& work) {
    restarts_a_.start();
    restarts_b_.start();
    work();
    restarts_a_.heal();
    restarts_b_.heal();
  }
  static bool shows_late_write(const proto::MirrorView& view) {
    return absl::StrJoin(view.problems(), "\n").find("plain-0: the source has") !=
           std::string::npos;
  }
  // A group's offset is deleted too.
  void overtake_the_first_copy() {
    a.write_many("plain", 20);
    a.commit("slow", "plain", 1, /*epoch=*/0);
    proto::AdminRequest request = create_mirror_request(a.cluster);
    request.mutable_create_mirror()->mutable_settings()->set_throttle(100);
    b.change(request);
    restarts_b_.start();
    pass(milliseconds(random_->below(8000)));
    deleted_below_ = a.end("plain") - 1;
    a.trim("plain", deleted_below_);
    pass(seconds(5));
    restarts_b_.heal();
    b.alter([](auto& change) { change.set_throttle(0); });
    ASSERT_EQ(difference(a, b, "plain"), "");
    settle();
    for (int i = 0; i < 90 && b.committed("slow", "plain").offset != deleted_below_; ++i) {
      pass(seconds(1));
    }
    expect_offset_in_the_log(b);
  }
  void expect_offset_in_the_log(Site& site) {
    if (deleted_below_ == 0) return;
    EXPECT_EQ(site.committed("slow", "plain").offset, deleted_below_);
  }
  void settle() {
    pass(seconds(12));
    ASSERT_TRUE(a.serves() && b.serves());
  }
  template <class Each>
  static void for_each_partition(Each each) {
    for (const char* topic : kLifeTopics) {
      for (int32_t index = 0; index < kLifePartitions; ++index) each(topic, index);
    }
  }

  // Each phase and both sites use the same producer ids.
  void load(Site& site, Duration time) {
    const Instant end = site.cluster.simulation().now() + time;
    while (site.cluster.simulation().now() < end) {
      const std::string topic = kLifeTopics[random_->below(2)];
      const auto index = static_cast<int32_t>(random_->below(kLifePartitions));
      const auto id = static_cast<int64_t>(random_->below(4));
      Writer& writer =
          writers_.try_emplace({&site, topic, index, id}, Writer{id, 0, id > 0}).first->second;
      const std::string key = "k" + std::to_string(random_->below(6));
      if (writer.is_transactional && random_->chance(30)) {
        site.end_transaction(topic, writer, random_->chance(60), 0, index, /*waits=*/false);
      } else if (site.write(topic, {key, random_->chance(20) ? "k0-" : "k0"}, &writer, index,
                            /*waits=*/false)
                     .error == kafka::ErrorCode::kOutOfOrderSequenceNumber) {
        site.end_transaction(topic, writer, /*commit=*/false, 0, index, /*waits=*/false);
        writer = {id, static_cast<int16_t>(writer.epoch + 1), writer.is_transactional};
      }
      pass(milliseconds(random_->below(60)));
    }
  }

  static void expect_equal(Site& from, Site& to) {
    for_each_partition([&](const char* topic, int32_t index) {
      ASSERT_EQ(difference(from, to, topic, index), "") << topic << "-" << index;
    });
  }

  void promote(Site& from, Site& to) {
    settle();
    for_each_partition([&](const char* topic, int32_t index) {
      for (const auto& open : from.leader(topic, index)->describe_producers().producers) {
        if (open.transaction_start == kNoOffset) continue;
        const Writer writer{open.id.value(), open.epoch.value()};
        ASSERT_EQ(from.end_transaction(topic, writer, true, 0, index).error,
                  kafka::ErrorCode::kNone);
      }
    });
    const int64_t consumed = from.end("plain");
    from.commit("g", "plain", consumed, /*epoch=*/0);
    under_faults([&] { to.promote(seconds(10)); });
    ASSERT_EQ(to.promote(), "");
    ASSERT_NO_FATAL_FAILURE(expect_equal(from, to));
    settle();
    EXPECT_EQ(to.committed("g", "plain").offset, consumed);
    expect_offset_in_the_log(to);
    expect_writable(to);
  }

  void fail_over() {
    under_faults([this] {
      load(a, seconds(1));
      b.fail_over();
      load(a, seconds(2));
    });
    settle();
    a.write_many("plain", 1);
    EXPECT_TRUE(shows_late_write(b.view_once(shows_late_write)));
    expect_writable(b);
  }

  // No copied transaction is open, and no copied producer is remembered.
  void expect_writable(Site& site) {
    std::erase_if(writers_, [&](const auto& one) { return std::get<0>(one.first) == &site; });
    for_each_partition([&](const char* topic, int32_t index) {
      Writer& writer = writers_[{&site, topic, index, 0}] = {0};
      const Offset end{site.end(topic, index)};
      ASSERT_GE(site.write(topic, {"k1"}, &writer, index).base_offset, end) << topic;
      const partition::PartitionView view = site.leader(topic, index)->view();
      ASSERT_EQ(view.last_stable_offset, view.high_watermark) << topic;
    });
  }

  const std::unique_ptr<Random> random_;
  int64_t deleted_below_ = 0;
  Restarts restarts_a_{a.cluster, seconds(2)}, restarts_b_{b.cluster, seconds(2)};
  std::map<std::tuple<Site*, std::string, int32_t, int64_t>, Writer> writers_;
};

// FIRST_SEED and SEEDS choose others.
TEST(MirrorLife, BothSitesAgreeAfterEachStep) {
  const auto number = [](const char* name, uint64_t otherwise) {
    const char* const text = std::getenv(name);
    return text == nullptr ? otherwise : std::stoull(text);
  };
  const uint64_t first = number("FIRST_SEED", 1);
  for (uint64_t seed = first; seed < first + number("SEEDS", 8); ++seed) {
    SCOPED_TRACE(seed);
    ASSERT_NO_FATAL_FAILURE(Life(seed).run());
  }
}

}  // namespace
}  // namespace barnabas::simulation
