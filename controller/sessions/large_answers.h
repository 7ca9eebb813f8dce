// Makes the response to a forwarded request fit into one message of a broker's session. A larger
// message would end the session.

#pragma once

#include <cstddef>

#include "proto/admin.pb.h"

namespace barnabas::controller {

inline constexpr size_t kMaxForwardedAnswerBytes = size_t{15} << 20;

// If the response is too large, drops its error messages, or else replaces it with one error.
void fit_answer(proto::AdminAnswer& answer, size_t max_bytes = kMaxForwardedAnswerBytes);

}  // namespace barnabas::controller
