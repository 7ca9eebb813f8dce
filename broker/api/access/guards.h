// The guards of the APIs that the generic guards do not fit.

#pragma once

#include "broker/api/access/permissions.h"

namespace barnabas::api {

// group_guards.cc
Guard guard_consumer_group_describe;
Guard guard_consumer_group_heartbeat;
Guard guard_delete_groups;
Guard guard_describe_groups;
Guard guard_find_coordinator;
Guard guard_list_groups;
Guard guard_offset_fetch;

// share_group_guards.cc
Guard guard_alter_share_group_offsets;
Guard guard_delete_share_group_offsets;
Guard guard_describe_share_group_offsets;
Guard guard_share_group_describe;
Guard guard_share_group_heartbeat;

// streams_group_guards.cc
Guard guard_streams_group_describe;
Guard guard_streams_group_heartbeat;

// admin_guards.cc
Guard guard_alter_configs;
Guard guard_create_partitions;
Guard guard_create_topics;
Guard guard_delete_topics;
Guard guard_describe_configs;
Guard guard_incremental_alter_configs;

// transaction_guards.cc
Guard guard_add_partitions_to_txn;
Guard guard_describe_transactions;
Guard guard_init_producer_id;
Guard guard_list_transactions;

}  // namespace barnabas::api
