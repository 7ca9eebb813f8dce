#include "cli/framework/text_input.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <sstream>
#include <string_view>
#include <system_error>

#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::cli {
namespace {

struct ByteOrderMark {
  std::string_view bytes;
  size_t unit_bytes;
  bool big_endian;
};

// UTF-32LE comes before UTF-16LE, whose mark is a prefix of it.
constexpr std::array<ByteOrderMark, 5> kByteOrderMarks = {{
    {"\xef\xbb\xbf", 1, false},
    {{"\xff\xfe\0\0", 4}, 4, false},
    {{"\0\0\xfe\xff", 4}, 4, true},
    {"\xff\xfe", 2, false},
    {"\xfe\xff", 2, true},
}};

constexpr int kEndOfInput = std::istream::traits_type::eof();
constexpr const char* kBadWideText =
    "the byte-order mark says UTF-16 or UTF-32, but the line is not";

bool is_surrogate(uint32_t unit) { return unit >= 0xd800 && unit < 0xe000; }

}  // namespace

bool LineReader::next(std::string& line) {
  if (split_.empty()) {
    if (lines_ == 0 && mode_ == Mode::kText) read_byte_order_mark();
    const bool found = unit_bytes_ == 1 ? read_byte_line(line) : read_wide_line(line);
    if (in_.bad()) fail("the input cannot be read");
    if (!found || !status_.ok()) return false;
    ++lines_;
    if (mode_ == Mode::kExact) return true;
    if (lines_ > 1 || !in_.eof()) {
      while (line.ends_with('\r')) line.pop_back();
      return true;
    }
    if (line.ends_with('\r')) line.pop_back();
    for (const absl::string_view piece : absl::StrSplit(line, '\r')) split_.emplace_back(piece);
  }
  line = std::move(split_.front());
  split_.pop_front();
  return true;
}

void LineReader::read_byte_order_mark() {
  for (int byte = in_.peek(); byte != kEndOfInput; byte = in_.peek()) {
    const std::string longer = unread_ + static_cast<char>(byte);
    const auto continues = [&](const ByteOrderMark& mark) {
      return mark.bytes.starts_with(longer);
    };
    if (std::none_of(kByteOrderMarks.begin(), kByteOrderMarks.end(), continues)) break;
    unread_ += static_cast<char>(in_.get());
  }
  for (const ByteOrderMark& mark : kByteOrderMarks) {
    if (!unread_.starts_with(mark.bytes)) continue;
    unread_.erase(0, mark.bytes.size());
    unit_bytes_ = mark.unit_bytes;
    big_endian_ = mark.big_endian;
    return;
  }
}

bool LineReader::read_byte_line(std::string& line) {
  line.clear();
  const bool found = static_cast<bool>(std::getline(in_, line));
  if (unread_.empty()) return found;
  line.insert(0, unread_);
  unread_.clear();
  return true;
}

bool LineReader::read_wide_line(std::string& line) {
  line.clear();
  while (const auto unit = read_code_unit()) {
    uint32_t point = *unit;
    if (point == '\n') return true;
    if (unit_bytes_ == 2 && is_surrogate(point) && point < 0xdc00) {
      const uint32_t low = read_code_unit().value_or(0);
      if (is_surrogate(low) && low >= 0xdc00) {
        point = 0x10000 + ((point - 0xd800) << 10U) + (low - 0xdc00);
      }
    }
    if (is_surrogate(point) || point > 0x10ffff) {
      fail(kBadWideText);
      return false;
    }
    append_utf8(line, point);
  }
  return !line.empty();
}

std::optional<uint32_t> LineReader::read_code_unit() {
  while (unread_.size() < unit_bytes_) {
    const int byte = in_.get();
    if (byte == kEndOfInput) {
      if (!unread_.empty()) fail(kBadWideText);
      return std::nullopt;
    }
    unread_ += static_cast<char>(byte);
  }
  if (!big_endian_) std::reverse(unread_.begin(), unread_.end());
  uint32_t unit = 0;
  for (const char c : unread_) unit = unit << 8U | static_cast<uint8_t>(c);
  unread_.clear();
  return unit;
}

void LineReader::fail(const char* cause) {
  status_.Update(absl::DataLossError(absl::StrCat("line ", lines_ + 1, ": ", cause)));
}

absl::StatusOr<std::string> decode_text(std::string bytes) {
  if (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    bytes.insert(0, bytes[0] == '\0' ? "\xfe\xff" : "\xff\xfe");
  }
  std::istringstream in(bytes);
  LineReader reader(in, LineReader::Mode::kText);
  std::string text;
  for (std::string line; reader.next(line);) {
    std::replace(line.begin(), line.end(), '\r', '\n');
    if (line != "\x1a") absl::StrAppend(&text, line, "\n");  // Ctrl-Z ends a DOS file
  }
  if (!reader.status().ok()) return reader.status();
  return text;
}

absl::StatusOr<std::string> read_file_bytes(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string bytes;
  std::array<char, 16384> block{};
  while (in.good() && bytes.size() <= kMaxTextFileBytes) {
    in.read(block.data(), block.size());
    bytes.append(block.data(), static_cast<size_t>(in.gcount()));
  }
  if (bytes.size() > kMaxTextFileBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is larger than ", kMaxTextFileBytes >> 20U, " MiB"));
  }
  if (!in.eof()) {
    return absl::NotFoundError(
        absl::StrCat("cannot read ", path, ": ", std::generic_category().message(errno)));
  }
  return bytes;
}

absl::StatusOr<std::string> read_text_file(const std::string& path) {
  ASSIGN_OR_RETURN(std::string bytes, read_file_bytes(path));
  if (bytes.starts_with("PK\x03\x04")) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is a workbook or a ZIP archive; save it as text"));
  }
  auto text = decode_text(std::move(bytes));
  if (text.ok()) return text;
  return absl::InvalidArgumentError(absl::StrCat(path, ", ", text.status().message()));
}

}  // namespace barnabas::cli
