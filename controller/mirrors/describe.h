// DescribeMirrors: the committed state of mirrors, with the progress that brokers have reported.
#pragma once

#include "controller/mirrors/reports.h"
#include "proto/admin.pb.h"

namespace barnabas::controller {

inline constexpr char kEarlySchemasWarning[] =
    "_schemas is promoted before other topics, so schemas that are registered in the source from "
    "now on do not arrive. Import them before you promote the topics that use them";

proto::DescribeMirrorsAnswer describe_mirrors(const metadata::Image& image,
                                              const proto::DescribeMirrorsRequest& request,
                                              const MirrorReports& reports);

}  // namespace barnabas::controller
