// DescribeMirrors: the committed state of mirrors, with the progress that brokers have reported.
#pragma once

#include "controller/mirrors/reports.h"
#include "proto/admin.pb.h"

namespace barnabas::controller {

proto::DescribeMirrorsAnswer describe_mirrors(const metadata::Image& image,
                                              const proto::DescribeMirrorsRequest& request,
                                              const MirrorReports& reports);

}  // namespace barnabas::controller
