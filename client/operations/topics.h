// Creates and deletes topics, and adds partitions. Each topic of a response has its own error.

#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/operations/arguments.h"

namespace barnabas::client {

struct TopicCreateOptions {
  std::vector<std::string> names;
  int32_t partitions = -1;  // -1: the cluster's default
  int32_t replicas = -1;
  KeyValues configs;
  std::vector<std::vector<int32_t>> assignment;  // brokers of partition 0, 1, ...; empty: placed
  bool if_not_exists = false;
  bool validate_only = false;
};

struct AddPartitionsOptions {
  std::string name;
  int32_t total = -1;  // one of the two
  int32_t more = -1;
  bool validate_only = false;
};

struct AddedPartitions {
  proto::CreatePartitionsAnswer answer;
  int32_t before = 0;
  int32_t total = 0;
};

Result<proto::CreateTopicsAnswer> create_topics(AdminClient& client,
                                                const TopicCreateOptions& options);
Result<proto::DeleteTopicsAnswer> delete_topics(AdminClient& client,
                                                const std::vector<std::string>& names, bool purge);
Result<void> check_partition_count(const AddPartitionsOptions& options);
Result<AddedPartitions> add_partitions(AdminClient& client, const AddPartitionsOptions& options);

// Describes all topics, a page at a time.
Result<void> for_each_topic(AdminClient& client, bool partitions,
                            absl::FunctionRef<void(const proto::TopicView&)> visit);

Result<void> check_topic(const proto::CreatedTopic& topic);
Result<void> check_topic(const proto::DeletedTopic& topic);
Result<void> check_topic(const proto::CreatedPartitions& topic);

// "create topic a", "create topics a, b"
std::string with_topics(const char* verb, const std::vector<std::string>& names);

}  // namespace barnabas::client
