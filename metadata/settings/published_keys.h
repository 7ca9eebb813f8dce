// The lines of a broker's file that controllers act on, besides the topic defaults. Brokers publish
// them with those defaults (default_layers.h). If the files differ, the safest value wins.

#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/topic_names.h"
#include "metadata/image.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::metadata {

inline constexpr char kDeleteTopicEnable[] = "delete.topic.enable";

struct ReplicationKey {
  const char* topic;
  const char* key;
};
inline constexpr ReplicationKey kOffsetsReplication{kOffsetsTopic,
                                                    "offsets.topic.replication.factor"};
inline constexpr ReplicationKey kTransactionsReplication{
    kTransactionStateTopic, "transaction.state.log.replication.factor"};
inline constexpr ReplicationKey kSharesReplication{
    kShareStateTopic, "share.coordinator.state.topic.replication.factor"};
inline constexpr ReplicationKey kSchemasReplication{kSchemasTopic,
                                                    "schema.registry.topic.replication.factor"};
inline constexpr std::array kReplicationKeys = {kOffsetsReplication, kTransactionsReplication,
                                                kSharesReplication, kSchemasReplication};

bool is_published_key(std::string_view key);

// The first registered broker whose file has delete.topic.enable=false.
std::optional<BrokerId> broker_that_forbids_deletion(const Image& image);

// The highest value among the registered brokers. 0: none has published one.
int32_t configured_replication_factor(const Image& image, const ReplicationKey& of);

}  // namespace barnabas::metadata
