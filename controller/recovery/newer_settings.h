// Brings the settings that govern deletion up to the brokers' newer values (S91). A value that an
// operator sets while the recovery is pending is newer still.

#pragma once

#include <string>
#include <vector>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

// Adds the operator's choices to `decided`, if a recovery is pending.
void note_corrections(const metadata::Image& image, const proto::AlterConfigsRequest& request,
                      Decided<proto::AlterConfigsAnswer>& decided);

// The records that give a resource the settings `newest`. It has none left once they are applied.
std::vector<proto::Config> newer_settings(const metadata::Image& image, proto::ResourceType type,
                                          const std::string& name,
                                          const metadata::ConfigMap& newest);

// A line of the plan, such as "topic orders: retention.ms=5000".
std::string setting_text(const proto::Config& config);

}  // namespace barnabas::controller
