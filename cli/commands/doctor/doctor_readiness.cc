#include "cli/commands/doctor/doctor_readiness.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "cli/output/output.h"
#include "client/health/conditions.h"
#include "client/operations/settings.h"
#include "client/operations/tiers.h"
#include "client/operations/topics.h"

namespace barnabas::cli {
namespace {

constexpr int32_t kSafeReplicas = 3;

// "topics a, b, c and 4 more"
std::string some_topics(const std::vector<std::string>& names) {
  constexpr size_t kShown = 3;
  const size_t shown = std::min(names.size(), kShown);
  return absl::StrCat(
      names.size() == 1 ? "topic " : "topics ",
      absl::StrJoin(names.begin(), names.begin() + static_cast<ptrdiff_t>(shown), ", "),
      names.size() > shown ? absl::StrCat(" and ", names.size() - shown, " more") : "");
}

struct TopicReview {
  int32_t wanted_replicas = 0;
  std::map<int32_t, std::string> racks;  // of all brokers; empty unless there are several racks
  std::string default_min_in_sync;

  int32_t seen = 0;
  std::vector<std::string> thin_internal;
  std::vector<std::string> thin;
  std::vector<std::string> one_in_sync;
  std::vector<std::string> one_rack;
  // They have no configs, or the user may not read them.
  std::vector<proto::TopicView> bare;

  bool is_in_one_rack(const proto::PartitionView& partition) const {
    std::set<std::string> used;
    for (const int32_t broker : partition.replicas()) {
      if (const auto rack = racks.find(broker); rack != racks.end()) used.insert(rack->second);
    }
    return partition.replicas_size() > 1 && used.size() == 1;
  }

  void add(const proto::TopicView& topic) {
    ++seen;
    if (topic.configs().empty()) bare.emplace_back().set_name(topic.name());
    if (topic.replication_factor() < wanted_replicas) {
      (topic.internal() ? thin_internal : thin).push_back(topic.name());
    }
    std::string min_in_sync = default_min_in_sync;
    for (const proto::ConfigEntry& entry : topic.configs()) {
      if (entry.key() == "min.insync.replicas") min_in_sync = entry.value();
    }
    if (topic.replication_factor() >= kSafeReplicas && min_in_sync == "1") {
      one_in_sync.push_back(topic.name());
    }
    if (std::ranges::any_of(topic.partitions(),
                            [&](const auto& partition) { return is_in_one_rack(partition); })) {
      one_rack.push_back(topic.name());
    }
  }
};

std::string default_min_in_sync(client::AdminClient& client) {
  std::string note;
  const auto settings = client::settings_of(client, nullptr, {}, note);
  if (!settings) return "";
  const auto found =
      std::ranges::find(settings.value(), "min.insync.replicas", &client::Setting::key);
  return found == settings.value().end() ? "" : found->value;
}

Advice advise_unlisted_topics(const Problem& problem) {
  return {"the topics were not all checked", problem.came_back, "run barnabas doctor again"};
}

// Drops the findings that rest on settings which could not be read.
std::optional<Advice> advise_unread_settings(client::AdminClient& client, TopicReview& review) {
  std::vector<const proto::TopicView*> bare;
  std::set<std::string_view> names;
  for (const proto::TopicView& topic : review.bare) {
    bare.push_back(&topic);
    names.insert(topic.name());
  }
  const auto visible = client::check_configs_visible(client, bare);
  if (visible && !review.default_min_in_sync.empty()) return std::nullopt;
  if (!visible) {
    std::erase_if(review.one_in_sync,
                  [&](const std::string& name) { return names.contains(name); });
  }
  return Advice{"the topics' settings were not all checked",
                visible ? "the cluster's defaults could not be read" : visible.error().came_back,
                "run barnabas doctor as a user with DescribeConfigs on the cluster and all topics"};
}

}  // namespace

std::vector<Advice> advise_degraded(const proto::DescribeClusterAnswer& cluster,
                                    const proto::DescribeQuorumAnswer* quorum) {
  std::vector<Advice> out;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.state() == "running") continue;
    out.push_back(
        {absl::StrCat("broker ", broker.id(), " is ", broker.state()),
         "it is down, starting or stopping, or cannot reach the controllers",
         absl::StrCat("start it and read its log; if it is permanently lost, barnabas node "
                      "decommission ",
                      broker.id())});
  }
  if (quorum != nullptr && quorum->answered_by() == quorum->leader()) {
    for (const proto::VoterView& voter : quorum->voters()) {
      if (voter.id() == quorum->leader() || client::is_heard(voter)) continue;
      out.push_back({absl::StrCat("controller ", voter.id(), " is not responding"),
                     "the quorum can lose one controller fewer",
                     "start it; barnabas quorum status shows the voters"});
    }
  }
  const bool lacks_disk = std::ranges::any_of(cluster.brokers(), client::has_offline_directory);
  const char* const fix =
      lacks_disk ? "barnabas disk list shows the offline log directories, and barnabas status "
                   "whether their replicas can be rebuilt"
                 : "barnabas topic describe names the replicas; start their brokers, or check "
                   "their logs for why they do not fetch";
  const auto add_partitions = [&](int32_t count, const char* what, const char* cause) {
    if (count == 0) return;
    out.push_back({counted(count, "partition has", "partitions have") + what, cause, fix});
  };
  add_partitions(cluster.under_min_in_sync(), " fewer replicas in sync than min.insync.replicas",
                 "acks=all is refused there");
  add_partitions(cluster.under_replicated(), " a replica that is not in sync",
                 lacks_disk ? "its log directory is offline, or its broker is down or slow"
                            : "its broker is down or slow, or its fetches fail");
  return out;
}

std::vector<Advice> advise_readiness(client::AdminClient& client,
                                     const proto::DescribeClusterAnswer& cluster) {
  std::vector<Advice> out;
  if (cluster.brokers_size() < 2) return out;
  TopicReview review;
  review.wanted_replicas = std::min(cluster.brokers_size(), kSafeReplicas);
  review.default_min_in_sync = default_min_in_sync(client);
  std::set<std::string> racks;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    racks.insert(review.racks[broker.id()] = broker.rack());
  }
  if (racks.size() > 1 && racks.contains("")) {
    out.push_back({"only some brokers have a rack", "replicas cannot be spread over all racks",
                   "set broker.rack on every broker"});
  }
  if (racks.size() == 1 || racks.contains("")) review.racks.clear();
  const auto listed =
      client::for_each_topic(client, /*partitions=*/!review.racks.empty(),
                             [&](const proto::TopicView& topic) { review.add(topic); });
  if (!listed) {
    out.push_back(advise_unlisted_topics(listed.error()));
  } else if (review.seen < cluster.topics()) {
    out.push_back(
        {absl::StrCat("only ", review.seen, " of ", cluster.topics(), " topics were checked"),
         "this user may not describe the others, or they were just deleted",
         "run barnabas doctor as a user with Describe and DescribeConfigs on all topics"});
  }
  if (auto unread = advise_unread_settings(client, review)) out.push_back(*std::move(unread));

  const auto add = [&](const std::vector<std::string>& topics, const std::string& what,
                       const char* cause, const std::string& fix) {
    if (!topics.empty()) out.push_back({some_topics(topics) + what, cause, fix});
  };
  const std::string thin = absl::StrCat(": fewer than ", review.wanted_replicas, " replicas");
  const std::string more =
      absl::StrCat("barnabas partition move TOPIC --replication-factor ", review.wanted_replicas);
  add(review.thin_internal, thin,
      "it grows only up to the replication factor in the brokers' files; groups or transactions "
      "stop with a broker",
      more);
  add(review.thin, thin, "a broker's failure makes it unavailable, or loses its records", more);
  add(review.one_in_sync, ": min.insync.replicas is 1",
      "one replica alone can acknowledge acks=all, and lose those records",
      "barnabas topic alter TOPIC -c min.insync.replicas=2, and set it in the brokers' files");
  add(review.one_rack, ": a partition has all its replicas in one rack",
      "it was placed before the brokers had these racks", "barnabas balance");
  return out;
}

std::optional<Advice> advise_local_retention(client::AdminClient& client) {
  const auto defaults = client::default_retention(client);
  if (!defaults) return std::nullopt;
  std::vector<std::string> topics;
  const auto add = [&](const proto::TopicView& topic) {
    if (!client::is_tiered(topic)) return;
    const client::Retention retention = defaults.value().with(topic.configs());
    if (!retention.copy_disabled && !retention.frees_local_disk()) topics.push_back(topic.name());
  };
  if (const auto listed = client::for_each_topic(client, /*partitions=*/false, add); !listed) {
    return advise_unlisted_topics(listed.error());
  }
  if (topics.empty()) return std::nullopt;
  return Advice{
      some_topics(topics) + ": tiered, but the local retention equals the total retention",
      "brokers keep every record on their disks as well, so tiering frees no space",
      "barnabas topic alter TOPIC -c local.retention.ms=3600000, or set "
      "local.retention.bytes"};
}

}  // namespace barnabas::cli
