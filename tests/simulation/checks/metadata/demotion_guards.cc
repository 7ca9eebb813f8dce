#include "tests/simulation/checks/metadata/demotion_guards.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "metadata/settings/config_keys.h"

namespace barnabas::simulation {

void DemotionGuards::committed(const metadata::Image& image) {
  if (image.index() <= newest_.index()) return;
  for (const auto& [id, after] : image.brokers()) {
    const metadata::BrokerImage* const before = newest_.broker(id);
    if (before == nullptr || after.sickness.empty()) continue;
    if (after.has_demotion() && !before->has_demotion()) check_new_demotion(image, id);
    // Across several decisions, a leader may also have dropped the broker for its lag.
    if (image.index() == newest_.index().next()) check_partitions(image, *before, after);
  }
  newest_ = image;
}

void DemotionGuards::check_new_demotion(const metadata::Image& image, BrokerId id) {
  ++count_;
  ever_demoted_.insert(id);
  const std::string what = absl::StrCat("broker ", id.value(), " at index ", image.index().value());
  if (!may_demote_) findings_.report("I68 a policy that only reports demotes no broker", what);
  const auto demoted = static_cast<size_t>(std::ranges::count_if(
      image.brokers(), [](const auto& entry) { return entry.second.has_demotion(); }));
  const size_t brokers = std::max(image.brokers().size(), newest_.brokers().size());
  if (2 * demoted >= brokers) {
    findings_.report("I68 only a minority of the brokers is demoted",
                     absl::StrCat(what, " makes ", demoted, " of ", brokers));
  }
}

void DemotionGuards::check_partitions(const metadata::Image& image,
                                      const metadata::BrokerImage& before,
                                      const metadata::BrokerImage& after) {
  for (const metadata::TopicPartition& id : image.partitions_of(after.id)) {
    const metadata::PartitionImage* const was = newest_.partition(id);
    const metadata::PartitionImage& now = *image.partition(id);
    if (was == nullptr || was->replicas != now.replicas || before.is_demoted(now) ||
        !after.is_demoted(now) || !was->is_in_sync(after.id) || was->leader == kNoBroker) {
      continue;
    }
    const std::string& topic = image.topic(id.topic)->name;
    const auto report = [&](const char* invariant) {
      findings_.report(
          invariant, absl::StrCat(topic, "-", id.index.value(), " at index ", image.index().value(),
                                  ": broker ", after.id.value(), " is demoted, ",
                                  now.in_sync.size(), " are in sync"));
    };
    if (now.lineage != was->lineage) report("I68 a demotion elects no leader uncleanly");
    const int32_t min_in_sync = metadata::effective_min_in_sync(
        metadata::topic_settings(image, topic), now.replication_factor());
    if (now.in_sync.size() < was->in_sync.size() &&
        std::ssize(now.in_sync) < std::max(min_in_sync, 2)) {
      report("I68 a demotion leaves min ISR members, and at least two");
    }
  }
}

}  // namespace barnabas::simulation
