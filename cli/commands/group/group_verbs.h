// The verbs on consumer groups, which ask brokers. Each prints its answer to `output` and returns
// the exit code. `now_ms`: since 1970, what ages are counted from.

#pragma once

#include "cli/framework/command.h"
#include "client/operations/group_facts.h"
#include "client/operations/groups.h"

namespace barnabas::cli {

using client::GroupSeekOptions;

struct GroupListOptions {
  std::vector<std::string> states;  // empty: any
  std::vector<std::string> types = {};
};

struct GroupNames {
  std::vector<std::string> names;  // empty, where that is allowed: all
};

struct OffsetDeleteOptions {
  std::string group;
  std::vector<TopicChoice> topics;
};

int group_list(ClusterPort& brokers, const Output& output, const GroupListOptions& options);
int group_describe(ClusterPort& brokers, const Output& output, const GroupNames& options,
                   int64_t now_ms);
int group_lag(ClusterPort& brokers, const Output& output, const GroupNames& options,
              int64_t now_ms);
int group_seek(ClusterPort& brokers, const Output& output, const GroupSeekOptions& options);
int group_delete(ClusterPort& brokers, const Output& output, const GroupNames& options);
int group_offset_delete(ClusterPort& brokers, const Output& output,
                        const OffsetDeleteOptions& options);

// Both do nothing unless a part of the group's lag is unknown.
void add_lower_bound(const client::GroupFacts& group, Json& object);
void warn_of_lower_bound(const Output& output, const client::GroupFacts& group);

}  // namespace barnabas::cli
