// The server inflates requests itself, because gRPC applies its size limit only to the compressed
// message.

#pragma once

#include <absl/status/statusor.h>
#include <grpcpp/support/byte_buffer.h>

#include <cstddef>

#include "common/buffer.h"

namespace barnabas {

// RESOURCE_EXHAUSTED beyond `max_bytes`, INVALID_ARGUMENT if the compressed data is damaged.
absl::StatusOr<Buffer> inflate_message(grpc::ByteBuffer message, size_t max_bytes);

}  // namespace barnabas
