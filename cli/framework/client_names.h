// The types of client/ that commands use without qualification.

#pragma once

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::cli {

using client::AdminClient;
using client::ClusterPort;
using client::CommittedOffset;
using client::ConfigValue;
using client::ConnectionSettings;
using client::GroupListing;
using client::GroupMember;
using client::GroupView;
using client::kAtEnd;
using client::kAtLocalStart;
using client::kAtStart;
using client::LogDirs;
using client::Milliseconds;
using client::OffsetAnswer;
using client::Patience;
using client::ReplicaOnDisk;
using client::Result;
using client::TopicPartition;

}  // namespace barnabas::cli
