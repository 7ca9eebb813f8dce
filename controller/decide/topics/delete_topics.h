// Deletes topics by name or by id. Each topic of a request succeeds or fails independently.

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Fails if the file of this controller or of any registered broker has delete.topic.enable=false.
Failure check_deletion_enabled(const metadata::Image& image, const Limits& limits);

Decided<proto::DeleteTopicsAnswer> decide_delete_topics(const metadata::Image& image,
                                                        const proto::DeleteTopicsRequest& command,
                                                        const Limits& limits);

}  // namespace barnabas::controller
