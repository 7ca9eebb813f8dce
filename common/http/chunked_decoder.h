// Decodes a body with Transfer-Encoding: chunked (RFC 9112, section 7.1).
//
// Beast 1.81 has a decoder too, but it buffers chunk extensions and trailers without a limit,
// accepts a bare LF in a quoted extension, and adds trailers to the request's headers.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace barnabas::http {

class ChunkedDecoder {
 public:
  enum class Result { kIncomplete, kComplete, kMalformed, kBodyTooLong, kMetadataTooLong };

  // Chunk extensions and trailers are dropped. Together they may take `max_metadata_bytes`.
  ChunkedDecoder(size_t max_body_bytes, size_t max_metadata_bytes)
      : body_budget_(max_body_bytes), metadata_budget_(max_metadata_bytes) {}

  // Consumes `input` up to the end of the body, and appends the data to `body`. Call it again only
  // after kIncomplete.
  Result decode(std::string_view& input, std::string& body);

 private:
  enum class State { kSizeLine, kData, kDataEnd, kTrailer };

  Result read_line(std::string_view& input);
  Result parse_size(std::string_view line);
  Result parse_trailer(std::string_view line);
  Result charge_metadata(size_t bytes);

  size_t body_budget_;
  size_t metadata_budget_;
  State state_ = State::kSizeLine;
  uint64_t chunk_left_ = 0;
  std::string line_;  // the part of the current line that has arrived
};

}  // namespace barnabas::http
