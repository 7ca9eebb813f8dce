// The facts that are known about a mirror's two clusters.
//
//   gather()  asks both clusters, and fills Facts        gather.h
//   compare() is a pure function from Facts to a Report  compare.h
//
// A fact that could not be gathered says so: it is never empty in place of unknown. Topics have
// their names in the source, except in `Facts::here`.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/connection/problem.h"
#include "common/config/access_config.h"
#include "metadata/mirrors.h"
#include "security/acl/acl.h"

namespace barnabas::cli::verify {

enum class Sight { kFailed, kDenied, kSeen };

struct PartitionFacts {
  int32_t leader = -1;
  int64_t start = -1;
  int64_t end = -1;  // the high watermark

  bool is_known() const { return start >= 0 && end >= 0; }
};

struct TopicFacts {
  Uuid id;
  std::vector<PartitionFacts> partitions;
  Sight records = Sight::kSeen;  // until a fetch fails
  Sight settings_sight = Sight::kFailed;
  metadata::ConfigMap settings;    // those that are compared, defaults included
  std::set<std::string> own_keys;  // that the topic sets
  std::set<int32_t> schema_ids;    // at the start of sampled keys and values

  bool setting_has(const char* key, const char* word) const;
};

struct ListedGroup {
  int32_t coordinator = -1;
  bool is_share = false;
  bool has_members = false;
  bool has_had_members = false;
};

struct GroupListing {
  std::map<std::string, ListedGroup> groups;
  std::vector<std::string> failures;    // of the brokers that listed nothing
  std::vector<std::string> leaderless;  // in words: coordinators that do not run
  bool knows_coordinators = false;      // otherwise `leaderless` may be incomplete
  // Only in the source. A broker lists no group that the user may not describe.
  bool denies_unlisted = false;  // as shown by a made-up name that the pattern matches
  std::set<std::string> denied;  // of the names in --groups
};

struct AclFacts {
  Sight sight = Sight::kFailed;
  bool is_enforced = true;  // by every broker that has responded
  std::vector<acl::Acl> acls;
  std::optional<AuthorizerConfig> config;     // only here, and with DescribeConfigs on the cluster
  std::optional<bool> allows_uncovered = {};  // allow.everyone.if.no.acl.found, if it is known
};

struct StoredSchema {
  std::set<std::string> subjects;
  size_t text_hash = 0;                   // without white space
  std::optional<size_t> normalized_hash;  // absent if the text cannot be parsed on its own
};

using SchemaId = std::pair<std::string, int32_t>;  // the context, as ":.name:" or empty, and the id

struct SchemaFacts {
  Sight sight = Sight::kSeen;  // also if there is no _schemas
  std::map<SchemaId, StoredSchema> by_id;
};

struct ClusterFacts {
  client::Result<void> result;  // after a failure, nothing else is known
  std::string cluster_id;
  int32_t running_brokers = 0;
  std::map<std::string, TopicFacts> topics;  // all visible ones; the compared ones have details
  std::set<std::string> denied_topics;       // of those that were asked for by name
  bool denies_unlisted_topics = false;
  GroupListing listing;
  AclFacts acls;
  SchemaFacts schemas;
};

// A topic that the mirror copies, or has promoted.
struct Copy {
  bool is_promoted = false;
  Uuid source_id;                          // none: the source has no topic ids
  std::vector<int64_t> ends;               // once promoted, where each partition's copy ends
  std::map<int32_t, std::string> stopped;  // causes by partition
  // Of the first partition, for _schemas.
  int64_t end = -1;
  std::string problem = {};
};

enum class Purpose { kCreate, kVerify, kPromote };

// The question, and the controller's view of the mirror.
struct MirrorFacts {
  Purpose purpose = Purpose::kVerify;
  metadata::MirrorLink link = {};
  std::set<std::string> chosen = {};  // empty: the whole mirror
  std::map<std::string, Copy> copies = {};
  std::vector<std::string> problems = {};
  std::vector<std::string> warnings = {};
  int32_t local_groups = 0;               // whose offsets are not copied
  std::set<std::string> own_topics = {};  // of this cluster; only for kCreate
};

// A group's offsets in one partition.
struct Position {
  uint32_t topic = 0;  // an index into Facts::topics
  int32_t partition = 0;
  int64_t source = 0;
  int64_t here = -1;       // -1: none
  bool has_epoch = false;  // a consumer has committed `here`
  bool is_copied = false;  // the mirror has committed `here`, and will replace it
};

// A group that the source lists.
struct GroupFacts {
  kafka::ErrorCode source_error = kafka::ErrorCode::kNone;  // of the request for its offsets
  bool has_offsets = false;
  bool is_unknown_here = false;     // at least one offset here could not be read
  std::vector<Position> unsettled;  // equal offsets within the copy's log are left out
};

using RecordDigests = std::map<int64_t, uint32_t>;  // checksums by offset

// The first few records from `from` on, and below `limit`.
struct Sample {
  std::string topic;
  int32_t partition = 0;
  int64_t from = 0;
  int64_t limit = 0;
  RecordDigests source = {};
  RecordDigests here = {};
};

struct Facts {
  MirrorFacts mirror;
  ClusterFacts source;
  ClusterFacts here;
  std::vector<std::string> topics;  // compared_topics()
  std::map<std::string, GroupFacts> groups;
  std::set<std::string> topics_with_offsets;  // of a selected group
  std::vector<Sample> samples;

  std::string name_here(const std::string& topic) const { return mirror.link.prefix + topic; }
  // Whether the topic's promotion is still to come.
  bool is_moving(const std::string& topic) const;
  // nullptr if the topic is not visible, or is not the one that the mirror copies.
  const TopicFacts* original(const std::string& topic) const;
  const TopicFacts* copy(const std::string& topic) const;
  // Whether this cluster's registry serves the source's schemas, or will.
  bool copies_schemas() const;
  // Whether the chosen topics depend on a copy of _schemas that is not chosen with them.
  bool awaits_schemas() const;
  // Only a user with Describe on the cluster is known to see every group.
  bool sees_all_source_groups() const { return source.acls.sight == Sight::kSeen; }
};

// The chosen topics, or all that the mirror has or should have. Needs the source's topic names.
std::vector<std::string> compared_topics(const Facts& facts);
// An unknown partition if `topic` is null or lacks it.
PartitionFacts partition_of(const TopicFacts* topic, int32_t index);
// "orders-3"
std::string partition_name(const std::string& topic, int32_t index);

}  // namespace barnabas::cli::verify
