#include "cli/framework/text_input.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <array>
#include <cerrno>
#include <fstream>
#include <string_view>
#include <system_error>

#include "common/status.h"

namespace barnabas::cli {

bool LineReader::next(std::string& line) {
  if (split_.empty()) {
    if (!std::getline(in_, line)) return false;
    ++lines_;
    if (mode_ == Mode::kExact) return true;
    if (lines_ == 1 && line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());
    if (lines_ > 1 || !in_.eof()) {
      while (line.ends_with('\r')) line.pop_back();
      return true;
    }
    if (line.empty()) return false;  // only the mark
    if (line.ends_with('\r')) line.pop_back();
    for (const absl::string_view piece : absl::StrSplit(line, '\r')) split_.emplace_back(piece);
  }
  line = std::move(split_.front());
  split_.pop_front();
  return true;
}

absl::Status LineReader::status() const {
  if (!in_.bad()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("line ", lines_ + 1, ": the input cannot be read"));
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

absl::StatusOr<std::string> read_text_file(const std::string& path, Comments comments) {
  ASSIGN_OR_RETURN(const std::string bytes, read_file_bytes(path));
  if (bytes.starts_with("PK\x03\x04")) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is a workbook or a ZIP archive; save it as text"));
  }
  ASSIGN_OR_RETURN(std::string text, decode_text(bytes, path, comments));
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return text;
}

}  // namespace barnabas::cli
