// Topics from the controllers, or from the brokers while no controller is active.

#pragma once

#include <string>
#include <vector>

#include "console/api/routes.h"

namespace barnabas::console {

// As AdminClient::describe_topics().
client::Result<proto::DescribeTopicsAnswer> topic_views(Call& call,
                                                        const std::vector<std::string>& names,
                                                        bool with_partitions,
                                                        const std::string& tried);
// From Metadata, which needs neither a quorum nor an ACL on the cluster.
client::Result<proto::DescribeTopicsAnswer> topic_views_of_brokers(
    client::BrokerPool& pool, const std::vector<std::string>& names, const std::string& tried);

}  // namespace barnabas::console
