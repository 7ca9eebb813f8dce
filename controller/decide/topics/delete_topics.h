// Deletes topics by name or by id. Each topic of a request succeeds or fails independently.

#pragma once

#include "common/clock.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Fails if the file of this controller or of any registered broker has delete.topic.enable=false.
Failure check_deletion_enabled(const metadata::Image& image, const Limits& limits);

// Fails if a setting of the topic forbids its deletion.
Failure check_unprotected(const metadata::Image& image, const metadata::TopicImage& topic);

// `clock` dates the grace periods (trash.h). Without it, the topics get none.
Decided<proto::DeleteTopicsAnswer> decide_delete_topics(const metadata::Image& image,
                                                        const proto::DeleteTopicsRequest& command,
                                                        const Limits& limits,
                                                        const Clock* clock = nullptr);

}  // namespace barnabas::controller
