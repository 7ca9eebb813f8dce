// The `topic` subcommands. Each prints its answer to `output` and returns the exit code.

#pragma once

#include "cli/framework/command.h"
#include "client/operations/topics.h"

namespace barnabas::cli {

using client::AddPartitionsOptions;
using client::TopicCreateOptions;

struct TopicDeleteOptions {
  std::vector<std::string> names;
  bool if_exists = false;
  bool purge = false;
};

struct TopicListOptions {
  bool internal = false;         // also what the cluster keeps for itself
  Result<void> visibility = {};  // of check_topics_visible()
};

// Fails if the controllers enforce ACLs and do not get this client's login, so that their lists
// lack topics that the user may see.
Result<void> check_topics_visible(const Context& context);

struct TopicDescribeOptions {
  std::vector<std::string> names;  // empty: all
};

struct TopicTrimOptions {
  TopicChoice topic;
  Position before;
  bool dry_run = false;
};

int topic_create(AdminClient& client, const Output& output, const TopicCreateOptions& options);
int topic_delete(AdminClient& client, const Output& output, const TopicDeleteOptions& options);
int topic_list(AdminClient& client, const Output& output, const TopicListOptions& options);
int topic_list_deleted(AdminClient& client, const Output& output);
// `brokers` are asked for offsets and sizes; nullptr, or none that answers: without those.
int topic_describe(AdminClient& client, ClusterPort* brokers, const Output& output,
                   const TopicDescribeOptions& options);
int topic_add_partitions(AdminClient& client, const Output& output,
                         const AddPartitionsOptions& options);
int topic_trim(ClusterPort& brokers, const Output& output, const TopicTrimOptions& options);

// A topic ID as text, or "-".
std::string id_text(const std::string& bytes);

}  // namespace barnabas::cli
