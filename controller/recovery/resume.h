// The online step of a disaster recovery. The recovered metadata may be old, so its assignments and
// ISRs are not trusted: brokers report their logs, and each partition resumes from the newest one.

#pragma once

#include <map>
#include <string>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// The latest registration request, with its inventory, of each waiting broker.
using Inventories = std::map<BrokerId, proto::Register>;

// The response to a registration while a recovery is pending. It keeps the broker's inventory, or
// asks for it.
proto::Refused take_report(const metadata::Image& image, const std::string& cluster_id,
                           proto::Register command, Inventories& inventories);

// One step towards the state that the inventories call for, of about `limits.max_changes` records.
// The step that reaches it ends the recovery. Any controller can continue from any step.
DecidedOrRefused<proto::ResumeClusterAnswer> decide_resume(
    const metadata::Image& image, const Inventories& inventories,
    const proto::ResumeClusterRequest& request, const Limits& limits);

}  // namespace barnabas::controller
