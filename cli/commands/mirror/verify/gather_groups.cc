// The groups of both clusters, their coordinators and their offsets.

#include <absl/strings/str_cat.h>

#include <tuple>

#include "cli/commands/mirror/verify/gather.h"
#include "cli/commands/mirror/verify/patterns.h"
#include "client/kafka_admin/read_requests.h"
#include "common/topic_names.h"
#include "kafka/errors.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/list_groups.h"

namespace barnabas::cli::verify {
namespace {

using GroupNames = std::vector<std::string>;
using TopicIndex = std::map<std::string, uint32_t, std::less<>>;  // into Facts::topics

constexpr ErrorCode kNoCoordinator = ErrorCode::kCoordinatorNotAvailable;
constexpr ErrorCode kNoResponse = ErrorCode::kUnknownServerError;

struct GroupOffset {
  uint32_t topic = 0;
  int32_t partition = 0;
  int64_t offset = -1;
  bool has_epoch = false;
  bool is_copied = false;

  bool operator<(const GroupOffset& other) const {
    return std::tie(topic, partition) < std::tie(other.topic, other.partition);
  }
};

struct GroupOffsets {
  ErrorCode error = kNoResponse;
  std::vector<GroupOffset> offsets;  // sorted
};

// Fetches the offsets of some groups in the topics of an index.
class OffsetReader {
 public:
  OffsetReader(Reader& reader, const TopicIndex& topics, bool asks_for_marks = false)
      : reader_(reader), topics_(topics), asks_for_marks_(asks_for_marks) {}

  // From the brokers that have listed them. The other groups are left out.
  std::map<std::string, GroupOffsets> of_listed(const GroupNames& names,
                                                const GroupListing& listing) {
    std::map<std::pair<int32_t, bool>, GroupNames> by_broker;
    for (const std::string& name : names) {
      const auto group = listing.groups.find(name);
      if (group == listing.groups.end()) continue;
      by_broker[{group->second.coordinator, group->second.is_share}].push_back(name);
    }
    for (const auto& [at, groups] : by_broker) fetch(at.first, at.second, groups);
    return std::exchange(found_, {});
  }

  // Any broker checks a group's ACL before it notices that it is not the coordinator.
  std::set<std::string> denied_among(const GroupNames& names) {
    if (!names.empty()) fetch(reader_.any(), /*are_share=*/false, names);
    std::set<std::string> denied;
    for (const auto& [name, group] : std::exchange(found_, {})) {
      if (group.error == ErrorCode::kGroupAuthorizationFailed) denied.insert(name);
    }
    return denied;
  }

 private:
  void fetch(int32_t broker, bool are_share, const GroupNames& names) {
    for (const std::string& name : names) found_[name] = {};
    const Result<void> result =
        are_share ? fetch_shares(broker, names) : fetch_commits(broker, names);
    const bool is_silent = !result && (result.error().exit == client::ExitCode::kTimedOut ||
                                       result.error().exit == client::ExitCode::kUnreachable);
    for (const std::string& name : names) {
      GroupOffsets& group = found_.at(name);
      if (is_silent) group.error = kNoCoordinator;
      if (group.error == ErrorCode::kGroupIdNotFound) group.error = ErrorCode::kNone;
      std::sort(group.offsets.begin(), group.offsets.end());
    }
  }

  Result<void> fetch_commits(int32_t broker, const GroupNames& names) {
    TRY_ASSIGN(const int16_t version, reader_.version(broker, kafka::OffsetFetchRequest::kApiKey,
                                                      {client::kOldestWholeOffsetFetch,
                                                       client::kNewestOffsetFetchByName}));
    auto requests = client::offset_fetch_requests(names, version);
    if (asks_for_marks_ && version > client::kNewestOffsetFetchOfOneGroup) {
      requests.at(0).unknown_tags.add({kafka::kCopiedOffsetTag, ""});
    }
    return reader_.ask_each(broker, version, requests, [&](size_t i, const auto& response) {
      for (const auto& [name, commits] : client::commits_in(requests[i], response)) {
        take_commits(found_[name], commits);
      }
    });
  }

  void take_commits(GroupOffsets& group, const client::CommittedOffsets& commits) {
    group.error = commits.error;
    for (const auto& [id, one] : commits.partitions) {
      const auto index = topics_.find(id.topic);
      if (index == topics_.end()) continue;
      add(group, one.code,
          {index->second, id.partition, one.offset, one.leader_epoch >= 0, one.is_copied});
    }
  }

  Result<void> fetch_shares(int32_t broker, const GroupNames& names) {
    kafka::DescribeShareGroupOffsetsRequest request;
    for (const std::string& name : names) {
      request.groups.emplace_back().group_id = name;
      request.groups.back().topics.reset();
    }
    const auto take = [&](const kafka::DescribeShareGroupOffsetsResponse& response) {
      for (const auto& described : response.groups) {
        GroupOffsets& group = found_[std::string(described.group_id)];
        group.error = error_of(described);
        for (const auto& topic : described.topics) {
          const auto index = topics_.find(topic.topic_name);
          if (index == topics_.end()) continue;
          for (const auto& one : topic.partitions) {
            add(group, error_of(one), {index->second, one.partition_index, one.start_offset});
          }
        }
      }
    };
    return reader_.ask(broker, {0, 1}, request, take);
  }

  static void add(GroupOffsets& group, ErrorCode error, const GroupOffset& offset) {
    if (error != ErrorCode::kNone && group.error == ErrorCode::kNone) group.error = error;
    if (error == ErrorCode::kNone && offset.offset >= 0) group.offsets.push_back(offset);
  }

  Reader& reader_;
  const TopicIndex& topics_;
  const bool asks_for_marks_;  // of copied offsets
  std::map<std::string, GroupOffsets> found_;
};

// Names with consecutive Java hash codes, so each partition of __consumer_offsets gets one.
GroupNames names_for_each_coordinator(const std::string& stem) {
  constexpr size_t kRadix = 31;
  GroupNames names;
  for (size_t i = 0; i < kMaxNamesProbed; ++i) {
    names.push_back(stem + static_cast<char>('A' + i / kRadix) +
                    static_cast<char>('A' + i % kRadix));
  }
  return names;
}

// Returns the names whose coordinator is down, or nullopt if the request has failed.
std::optional<GroupNames> without_coordinator(Reader& reader, const GroupNames& names) {
  const int32_t broker = reader.any();
  const auto version = reader.version(broker, kafka::FindCoordinatorRequest::kApiKey, {0, 6});
  if (!version) return std::nullopt;
  const auto requests =
      client::find_coordinator_requests(names, client::CoordinatorType::kGroup, *version);
  GroupNames down;
  const auto take = [&](size_t i, const kafka::FindCoordinatorResponse& response) {
    for (const auto& [name, found] : client::coordinators_in(requests[i], response)) {
      if (found.code == kNoCoordinator) down.push_back(name);
    }
  };
  if (!reader.ask_each(broker, version.value(), requests, take).has_value()) return std::nullopt;
  return down;
}

// Finds out what the source's listing may lack.
void probe_source(Reader& reader, Facts& facts) {
  const std::string& pattern = facts.mirror.link.groups;
  GroupListing& listing = facts.source.listing;
  if (listing.knows_coordinators && facts.sees_all_source_groups()) return;
  const TopicIndex no_topics;
  OffsetReader offsets(reader, no_topics);
  const auto named = listed_names(pattern);
  GroupNames unlisted;
  const auto add_unlisted = [&](const std::string& name) {
    if (!listing.groups.contains(name) && unlisted.size() < kMaxNamesProbed) {
      unlisted.push_back(name);
    }
  };
  if (named.has_value()) {
    std::ranges::for_each(*named, add_unlisted);
    listing.denied = offsets.denied_among(unlisted);
  } else {
    listing.denies_unlisted = !offsets.denied_among({probe_name(pattern)}).empty();
    // An earlier round has copied these.
    const metadata::MirrorSelection selection(facts.mirror.link);
    for (const auto& [name, group] : facts.here.listing.groups) {
      if (selection.has_group(name)) add_unlisted(name);
    }
  }
  if (listing.knows_coordinators) return;
  const bool asks_all = !named.has_value() && !listing.denies_unlisted;
  if (asks_all) unlisted = names_for_each_coordinator(probe_name(pattern));
  const auto down = unlisted.empty() ? GroupNames() : without_coordinator(reader, unlisted);
  if (!down.has_value()) return;
  listing.knows_coordinators = asks_all || named.has_value();
  for (const std::string& name : *down) {
    listing.leaderless.push_back(asks_all ? "that of some groups" : "that of group " + name);
    if (asks_all) break;
  }
}

class PositionGatherer {
 public:
  PositionGatherer(Readers readers, Facts& facts)
      : facts_(facts),
        selection_(facts.mirror.link),
        source_(readers.source, source_topics_),
        here_(readers.here, topics_here_, /*asks_for_marks=*/true) {
    for (uint32_t i = 0; i < facts.topics.size(); ++i) {
      const std::string& topic = facts.topics[i];
      copies_.push_back(facts.copy(topic));
      is_hidden_.push_back(copies_.back() == nullptr && facts.mirror.copies.contains(topic));
      if (!facts.is_moving(topic) || facts.original(topic) == nullptr) continue;
      source_topics_[topic] = i;
      if (copies_.back() != nullptr) topics_here_[facts.name_here(topic)] = i;
    }
  }

  // A few groups at a time, because each may have an offset in every partition.
  void run() {
    constexpr size_t kGroupsPerBatch = 50;
    if (source_topics_.empty()) return;
    GroupNames batch;
    for (const auto& [name, group] : facts_.source.listing.groups) {
      batch.push_back(name);
      if (batch.size() == kGroupsPerBatch) gather(std::exchange(batch, {}));
    }
    gather(batch);
  }

 private:
  void gather(const GroupNames& names) {
    const GroupListing& listing = facts_.here.listing;
    GroupNames copied = facts_.mirror.purpose == Purpose::kCreate ? GroupNames() : names;
    std::erase_if(copied, [&](const std::string& name) { return !selection_.has_group(name); });
    const auto ours = here_.of_listed(copied, listing);
    const auto theirs = source_.of_listed(names, facts_.source.listing);
    // A group that a whole listing lacks has no offsets.
    const bool is_whole = listing.failures.empty() && listing.leaderless.empty();
    const GroupOffsets unlisted{is_whole ? kafka::ErrorCode::kNone : kNoResponse, {}};
    for (const std::string& name : names) {
      const GroupOffsets& source = theirs.at(name);
      GroupFacts& group = facts_.groups[name];
      group.source_error = source.error;
      group.has_offsets = !source.offsets.empty();
      if (!selection_.has_group(name)) continue;
      add_positions(source, ours.contains(name) ? ours.at(name) : unlisted, group);
    }
  }

  void add_positions(const GroupOffsets& source, const GroupOffsets& here, GroupFacts& group) {
    auto next = here.offsets.begin();
    std::optional<uint32_t> last_topic;
    for (const GroupOffset& theirs : source.offsets) {
      if (std::exchange(last_topic, theirs.topic) != theirs.topic) {
        facts_.topics_with_offsets.insert(facts_.topics[theirs.topic]);
      }
      if (facts_.mirror.purpose == Purpose::kCreate) continue;
      while (next != here.offsets.end() && *next < theirs) ++next;
      const GroupOffset ours = next == here.offsets.end() || theirs < *next ? GroupOffset() : *next;
      const PartitionFacts copy = partition_of(copies_[theirs.topic], theirs.partition);
      if (ours.offset == theirs.offset && ours.offset >= copy.start) continue;
      if (here.error != ErrorCode::kNone || is_hidden_[theirs.topic] ||
          unsettled_ == kMaxUnsettledPositions) {
        group.is_unknown_here = true;
        continue;
      }
      ++unsettled_;
      group.unsettled.push_back({theirs.topic, theirs.partition, theirs.offset, ours.offset,
                                 ours.has_epoch, ours.is_copied});
    }
  }

  Facts& facts_;
  const metadata::MirrorSelection selection_;
  TopicIndex source_topics_, topics_here_;
  OffsetReader source_, here_;
  // By the index of the topic. OffsetFetch leaves out a topic that the user may not describe.
  std::vector<const TopicFacts*> copies_;
  std::vector<bool> is_hidden_;
  size_t unsettled_ = 0;
};

}  // namespace

void list_groups(Reader& reader, ClusterFacts& cluster) {
  GroupListing& listing = cluster.listing;
  for (const int32_t broker : reader.brokers()) {
    ErrorCode error = ErrorCode::kNone;
    const auto take = [&](const kafka::ListGroupsResponse& response) {
      error = error_of(response);
      for (const auto& one : response.groups) {
        listing.groups[std::string(one.group_id)] = {.coordinator = broker,
                                                     .is_share = one.protocol_type == "share",
                                                     .has_members = !one.group_state.empty() &&
                                                                    one.group_state != "Empty" &&
                                                                    one.group_state != "Dead",
                                                     .has_had_members = !one.protocol_type.empty()};
      }
    };
    const Result<void> result = reader.ask(broker, {0, 5}, kafka::ListGroupsRequest(), take);
    if (result && error == ErrorCode::kNone) continue;
    listing.failures.push_back(absl::StrCat(
        "broker ", broker, " (",
        result.has_value() ? client::code_text(error) : result.error().came_back, ")"));
  }
  const std::string name(kOffsetsTopic);
  const auto topic = cluster.topics.find(name);
  if (topic == cluster.topics.end()) {
    // Some sources keep the offsets elsewhere.
    listing.knows_coordinators = !cluster.denied_topics.contains(name) && listing.groups.empty();
    return;
  }
  listing.knows_coordinators = true;
  for (int32_t i = 0; i < std::ssize(topic->second.partitions); ++i) {
    if (std::ranges::binary_search(reader.brokers(), partition_of(&topic->second, i).leader))
      continue;
    listing.leaderless.push_back(partition_name(name, i));
  }
}

void gather_groups(Readers readers, Facts& facts) {
  list_groups(readers.source, facts.source);
  probe_source(readers.source, facts);
  PositionGatherer(readers, facts).run();
}

}  // namespace barnabas::cli::verify
