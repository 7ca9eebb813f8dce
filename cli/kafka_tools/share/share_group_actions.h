// The actions of kafka-share-groups that have a file of their own.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"
#include "client/share/share_admin.h"

namespace barnabas::cli::kafka_tools {

// --group, or all share groups for --all-groups. Sorted.
Result<std::vector<std::string>> meant_share_groups(client::ShareAdmin& admin,
                                                    const Arguments& arguments);
// One line, with a line break before it. All cells but the last are padded.
void print_cells(std::ostream& out, const std::vector<size_t>& widths,
                 const std::vector<std::string>& cells);

Result<void> describe_share_groups(WireCluster& cluster, const Arguments& arguments,
                                   Streams streams);

}  // namespace barnabas::cli::kafka_tools
