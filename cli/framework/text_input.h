// Reads the CLI's input: records from a stream, which stay bytes, and text files.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <istream>
#include <string>

#include "common/config/text_file.h"

namespace barnabas::cli {

inline constexpr size_t kMaxTextFileBytes = size_t{256} << 20;

// Splits a stream into lines without reading ahead, so it suits a pipe or a terminal.
class LineReader {
 public:
  enum class Mode {
    // Drops UTF-8's byte order mark at the start and carriage returns at the end of a line. Splits
    // at carriage returns if the input has no line feed at all. Other bytes are unchanged.
    kText,
    // Splits at line feeds and changes nothing.
    kExact,
  };

  LineReader(std::istream& in, Mode mode) : in_(in), mode_(mode) {}

  // False at the end of the input and after an error.
  bool next(std::string& line);
  // Whether next() has input without waiting for more.
  bool has_buffered_input() const { return !split_.empty() || in_.rdbuf()->in_avail() != 0; }
  // Names the line if the input could not be read.
  absl::Status status() const;

 private:
  std::istream& in_;
  const Mode mode_;
  std::deque<std::string> split_;  // the remaining lines of an input with CR line endings
  uint64_t lines_ = 0;
};

// At most kMaxTextFileBytes, unchanged. An error names the file.
absl::StatusOr<std::string> read_file_bytes(const std::string& path);
// decode_text() for a file, with LF after the last line too. An error names the file.
absl::StatusOr<std::string> read_text_file(const std::string& path, Comments comments = {});

}  // namespace barnabas::cli
