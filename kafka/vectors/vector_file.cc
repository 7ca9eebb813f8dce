#include "kafka/vectors/vector_file.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <fstream>

#include "common/status.h"
#include "kafka/records/compression.h"

namespace barnabas::kafka {
namespace {

// The bounds of record batches are too narrow for what a person chose to check.
constexpr size_t kLargestText = size_t{1} << 30;

Codec codec_of(std::string_view content) {
  if (content.starts_with("\x1f\x8b")) return Codec::kGzip;
  if (content.starts_with("\x28\xb5\x2f\xfd")) return Codec::kZstd;
  return Codec::kNone;
}

}  // namespace

absl::StatusOr<std::string> read_vector_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::NotFoundError(absl::StrCat("cannot open ", path));
  std::string content;
  char piece[1 << 16];
  while (file.read(piece, sizeof piece) || file.gcount() > 0) {
    content.append(piece, static_cast<size_t>(file.gcount()));
  }
  // A directory can be opened, and fails only here.
  if (file.bad()) return absl::DataLossError(absl::StrCat("cannot read ", path));
  DecompressionLimits limits;
  limits.max_output = kLargestText;
  absl::StatusOr<std::string> text = decompress(codec_of(content), content, limits);
  if (!text.ok()) return annotate(text.status(), path);
  return text;
}

std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    if (end > 0) lines.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

}  // namespace barnabas::kafka
