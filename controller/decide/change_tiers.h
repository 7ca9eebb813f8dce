// Decides on a broker's changes to tiered storage. It skips each part that is out of date or
// invalid: the broker repeats a part until its image shows that it is done or obsolete.

#pragma once

#include <absl/functional/function_ref.h>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// `has_other_store`: whether a broker has reported that its store lacks the owner's marker.
proto::Decision decide_change_tiers(
    const metadata::Image& image, BrokerId broker, const proto::ChangeTiers& command,
    absl::FunctionRef<bool(const metadata::BrokerImage&)> has_other_store, const Limits& limits);

}  // namespace barnabas::controller
