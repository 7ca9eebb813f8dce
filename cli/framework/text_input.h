// Reads text as editors and spreadsheets save it: UTF-8, UTF-16 or UTF-32, with or without a
// byte-order mark, and with LF, CRLF or CR line endings.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <istream>
#include <optional>
#include <string>

namespace barnabas::cli {

inline constexpr size_t kMaxTextFileBytes = size_t{256} << 20;

// Splits a stream into lines without reading ahead, so it suits a pipe or a terminal.
class LineReader {
 public:
  enum class Mode {
    // Follows a byte-order mark and returns UTF-8. Drops carriage returns at the end of a line, and
    // splits at them if the input has no line feed at all. Other bytes are unchanged.
    kText,
    // Splits at line feeds and changes nothing.
    kExact,
  };

  LineReader(std::istream& in, Mode mode) : in_(in), mode_(mode) {}

  // False at the end of the input and after an error.
  bool next(std::string& line);
  // Whether next() has input without waiting for more.
  bool has_buffered_input() const { return !split_.empty() || in_.rdbuf()->in_avail() != 0; }
  // Names the line and the cause if the input could not be read or decoded.
  const absl::Status& status() const { return status_; }

 private:
  void read_byte_order_mark();
  bool read_byte_line(std::string& line);
  bool read_wide_line(std::string& line);
  std::optional<uint32_t> read_code_unit();
  void fail(const char* cause);

  std::istream& in_;
  const Mode mode_;
  size_t unit_bytes_ = 1;
  bool big_endian_ = false;
  std::string unread_;             // bytes that turned out not to be a byte-order mark
  std::deque<std::string> split_;  // the remaining lines of an input with CR line endings
  uint64_t lines_ = 0;
  absl::Status status_;
};

// The text as UTF-8 in which each line ends with LF. Also detects UTF-16 without a byte-order mark.
absl::StatusOr<std::string> decode_text(std::string bytes);
// At most kMaxTextFileBytes, unchanged. An error names the file.
absl::StatusOr<std::string> read_file_bytes(const std::string& path);
// decode_text() for a file. An error names the file.
absl::StatusOr<std::string> read_text_file(const std::string& path);

}  // namespace barnabas::cli
