// Creates topics. Each topic of a request succeeds or fails independently. One decision creates as
// many as fit: the response ends before the first topic that does not, and the rest is left for the
// next decision. A topic is never split across decisions (S1).

#pragma once

#include "common/random.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// The caller sets `answer.index`, because only the caller knows the decision's Raft index.
Decided<proto::CreateTopicsAnswer> decide_create_topics(const metadata::Image& image,
                                                        const proto::CreateTopicsRequest& command,
                                                        Random& random, const Limits& limits);

}  // namespace barnabas::controller
