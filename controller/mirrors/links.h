// Creates, changes and deletes mirrors.
#pragma once

#include <string>

#include "common/random.h"
#include "controller/mirrors/records.h"

namespace barnabas::controller {

using ChangedMirror = DecidedOrRefused<proto::ChangedMirrorAnswer>;

// `cluster_id` is this cluster's.
ChangedMirror decide_create_mirror(const metadata::Image& image,
                                   const proto::CreateMirrorRequest& request,
                                   const std::string& cluster_id, Random& random,
                                   const Limits& limits);
ChangedMirror decide_alter_mirror(const metadata::Image& image,
                                  const proto::AlterMirrorRequest& request, const Limits& limits);
ChangedMirror decide_delete_mirror(const metadata::Image& image,
                                   const proto::DeleteMirrorRequest& request);

}  // namespace barnabas::controller
