// Deletes topics by name or by id. Each topic of a request succeeds or fails independently.

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

Decided<proto::DeleteTopicsAnswer> decide_delete_topics(const metadata::Image& image,
                                                        const proto::DeleteTopicsRequest& command,
                                                        const Limits& limits);

}  // namespace barnabas::controller
