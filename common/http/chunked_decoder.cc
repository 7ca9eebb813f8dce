#include "common/http/chunked_decoder.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace barnabas::http {
namespace {

constexpr std::string_view kCrlf = "\r\n";
constexpr size_t kMaxSizeDigits = 16;  // so a size fits 64 bits, and leading zeros are bounded

bool is_control(char c) { return absl::ascii_iscntrl(c) && c != '\t'; }

bool is_token_char(char c) {
  return absl::ascii_isalnum(c) ||
         std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

}  // namespace

ChunkedDecoder::Result ChunkedDecoder::decode(std::string_view& input, std::string& body) {
  while (!input.empty()) {
    if (state_ == State::kData) {
      const std::string_view data = input.substr(0, chunk_left_);
      body += data;
      input.remove_prefix(data.size());
      chunk_left_ -= data.size();
      if (chunk_left_ == 0) state_ = State::kDataEnd;
    } else if (const Result result = read_line(input); result != Result::kIncomplete) {
      return result;
    }
  }
  return Result::kIncomplete;
}

ChunkedDecoder::Result ChunkedDecoder::read_line(std::string_view& input) {
  const size_t line_feed = input.find('\n');
  const size_t size = line_feed == std::string_view::npos ? input.size() : line_feed + 1;
  line_ += input.substr(0, size);
  input.remove_prefix(size);
  if (state_ == State::kDataEnd && !kCrlf.starts_with(line_)) return Result::kMalformed;
  if (line_.size() > metadata_budget_ + kMaxSizeDigits + kCrlf.size()) {
    return Result::kMetadataTooLong;
  }
  if (line_feed == std::string_view::npos) return Result::kIncomplete;

  std::string line = std::exchange(line_, {});
  if (!line.ends_with(kCrlf)) return Result::kMalformed;
  line.resize(line.size() - kCrlf.size());
  if (std::ranges::any_of(line, is_control)) return Result::kMalformed;
  if (state_ == State::kSizeLine) return parse_size(line);
  if (state_ == State::kTrailer) return parse_trailer(line);
  state_ = State::kSizeLine;
  return Result::kIncomplete;
}

ChunkedDecoder::Result ChunkedDecoder::parse_size(std::string_view line) {
  const std::string_view digits = line.substr(0, line.find(';'));
  if (digits.size() > kMaxSizeDigits) return Result::kMalformed;
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, chunk_left_, 16);
  if (parsed.ec != std::errc() || parsed.ptr != end) return Result::kMalformed;
  if (chunk_left_ > body_budget_) return Result::kBodyTooLong;
  body_budget_ -= chunk_left_;
  state_ = chunk_left_ == 0 ? State::kTrailer : State::kData;
  return charge_metadata(line.size() - digits.size());
}

ChunkedDecoder::Result ChunkedDecoder::parse_trailer(std::string_view line) {
  if (line.empty()) return Result::kComplete;
  const auto colon = std::ranges::find_if_not(line, is_token_char);
  if (colon == line.begin() || colon == line.end() || *colon != ':') return Result::kMalformed;
  return charge_metadata(line.size() + kCrlf.size());
}

ChunkedDecoder::Result ChunkedDecoder::charge_metadata(size_t bytes) {
  if (bytes > metadata_budget_) return Result::kMetadataTooLong;
  metadata_budget_ -= bytes;
  return Result::kIncomplete;
}

}  // namespace barnabas::http
