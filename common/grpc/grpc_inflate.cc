#include "common/grpc/grpc_inflate.h"

#include <absl/strings/str_cat.h>
#include <grpc/byte_buffer.h>

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <string>
#include <type_traits>
#include <utility>

#include "common/grpc/grpc_stream.h"

namespace barnabas {
namespace {

// The C++ class does not tell. It is a pointer to the C struct, which does.
bool is_compressed(const grpc::ByteBuffer& message) {
  static_assert(std::is_standard_layout_v<grpc::ByteBuffer> && sizeof message == sizeof(void*));
  const grpc_byte_buffer* raw = *reinterpret_cast<const grpc_byte_buffer* const*>(&message);
  return raw != nullptr && raw->data.raw.compression != GRPC_COMPRESS_NONE;
}

}  // namespace

absl::StatusOr<Buffer> inflate_message(grpc::ByteBuffer message, size_t max_bytes) {
  if (!is_compressed(message)) return to_buffer(std::move(message));
  const Buffer input = to_buffer(std::move(message));
  z_stream stream{};
  constexpr int kGzipOrDeflate = MAX_WBITS + 32;
  if (inflateInit2(&stream, kGzipOrDeflate) != Z_OK)
    return absl::InternalError("zlib cannot be set up");
  stream.next_in = reinterpret_cast<const Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  std::string output;
  int result = Z_OK;
  while (result == Z_OK && stream.total_out <= max_bytes) {
    output.resize(std::min(max_bytes + 1, 2 * output.size() + 4096));
    stream.next_out = reinterpret_cast<Bytef*>(output.data()) + stream.total_out;
    stream.avail_out = static_cast<uInt>(output.size() - stream.total_out);
    result = inflate(&stream, Z_NO_FLUSH);
  }
  output.resize(stream.total_out);
  inflateEnd(&stream);
  if (output.size() > max_bytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the request inflates to more than ", max_bytes, " bytes"));
  }
  if (result != Z_STREAM_END)
    return absl::InvalidArgumentError("the compressed request is damaged");
  return Buffer::own(std::move(output));
}

}  // namespace barnabas
