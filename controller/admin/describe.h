// Builds the responses to Describe requests from a committed image. Pure.

#pragma once

#include <absl/functional/function_ref.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/checked_clock.h"
#include "common/transport.h"
#include "controller/brokers/brokers.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "raft/node/node.h"

namespace barnabas::controller {

// A request without names lists the topics that `visible` accepts, or all if it is empty.
proto::DescribeTopicsAnswer describe_topics(
    const metadata::Image& image, const proto::DescribeTopicsRequest& request,
    const std::function<bool(std::string_view)>& visible = {});

proto::DescribeConfigsAnswer describe_configs(const metadata::Image& image,
                                              const proto::DescribeConfigsRequest& request);

using BrokerViews = absl::FunctionRef<std::optional<Brokers::View>(Incarnation)>;
proto::DescribeClusterAnswer describe_cluster(const metadata::Image& image,
                                              const std::string& cluster_id,
                                              ControllerId controller, BrokerViews views);

proto::DescribeQuorumAnswer describe_quorum(
    const raft::Status& status, ControllerId self,
    absl::FunctionRef<std::string(ControllerId)> endpoint_of);
// Adds the time by which a client compares the controllers' clocks.
void describe_clock(const CheckedClock& clock, proto::DescribeQuorumAnswer& answer);

// Whether describe_topics() can have issued `token`, or it is empty.
bool is_topics_page_token(const std::string& token);

}  // namespace barnabas::controller
