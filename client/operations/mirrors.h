// Sends requests about mirrors to the controller, and writes mirrors as JSON.

#pragma once

#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/text/json.h"

namespace barnabas::client {

enum class MirrorDetail { kSummary, kTopics, kPartitions };

// As AdminClient::call(), but a problem has advice about the mirror `name`.
Result<proto::AdminAnswer> call_for_mirror(AdminClient& client, proto::AdminRequest request,
                                           const std::string& name, const std::string& tried,
                                           Milliseconds limit = Milliseconds::zero());

proto::AdminRequest describe_mirrors_request(const std::string& name, MirrorDetail detail);
// All mirrors if `name` is empty. An unknown name is a problem.
Result<std::vector<proto::MirrorView>> describe_mirrors(AdminClient& client,
                                                        const std::string& name,
                                                        MirrorDetail detail,
                                                        Milliseconds limit = Milliseconds::zero());

bool has_problems(const proto::MirrorView& mirror);
// Whether the source may have more records than `progress` counts: a part of the lag is unknown, or
// the source has not been read lately, as during a pause.
bool is_lag_lower_bound(const proto::MirrorProgress& progress, bool is_paused);
// "copying", "stopped" or "promoted".
const char* state_of(const proto::MirroredTopic& topic);
// -1 if the lag is not known, or the partition is promoted.
int64_t lag_records_of(const proto::MirroredPartition& partition);
int64_t lag_ms_of(const proto::MirroredPartition& partition);
// Whether the leader of every promoted partition has recorded where its copy ends.
bool has_recorded_ends(const proto::MirroredTopic& topic);

Json mirrored_partition_json(const proto::MirroredPartition& partition);
Json mirrored_topic_json(const proto::MirroredTopic& topic, MirrorDetail detail, bool is_paused);
Json mirror_json(const proto::MirrorView& mirror, MirrorDetail detail);
// {"mirrors": [...]}
Json mirrors_json(const std::vector<proto::MirrorView>& mirrors, MirrorDetail detail);

}  // namespace barnabas::client
