#include "cli/commands/bench/payloads.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <re2/re2.h>

#include <memory>

#include "cli/framework/text_input.h"
#include "common/random.h"
#include "common/status.h"

namespace barnabas::cli::bench {
namespace {

// Values are slices of one pool, which is larger than a batch: a codec finds no repeats.
constexpr size_t kLetterPoolBytes = size_t{4} << 20;
constexpr size_t kLettersPerDraw = 12;  // 26^12 is below 2^64

}  // namespace

Payloads random_payloads(size_t size, uint64_t seed) {
  auto pool = std::make_shared<std::string>(kLetterPoolBytes + size, '\0');
  const std::unique_ptr<Random> random = seeded_random(seed);
  uint64_t draw = 0;
  for (size_t i = 0; i < pool->size(); ++i, draw /= 26) {
    if (i % kLettersPerDraw == 0) draw = random->next();
    (*pool)[i] = static_cast<char>('A' + draw % 26);
  }
  return [pool, size, at = size_t{0}](Stamp) mutable {
    const std::string_view value(pool->data() + at, size);
    at = (at + size) % kLetterPoolBytes;
    return value;
  };
}

Payloads counting_payloads() { return numbered_payloads(INT64_MAX, std::nullopt); }

Payloads numbered_payloads(int64_t range, std::optional<uint64_t> seed) {
  CHECK_GT(range, 0);
  const std::shared_ptr<Random> random = seed.has_value() ? seeded_random(*seed) : nullptr;
  return [random, end = static_cast<uint64_t>(range), next = uint64_t{0},
          text = std::string()](Stamp) mutable {
    text = std::to_string(random != nullptr ? random->below(end) : next++ % end);
    return std::string_view(text);
  };
}

Payloads chosen_payloads(std::vector<std::string> values, uint64_t seed) {
  CHECK(!values.empty());
  return [all = std::make_shared<std::vector<std::string>>(std::move(values)),
          random = std::shared_ptr<Random>(seeded_random(seed))](Stamp) {
    return std::string_view((*all)[random->below(all->size())]);
  };
}

absl::StatusOr<std::vector<std::string>> split_payloads(std::string_view text,
                                                        const std::string& delimiter) {
  const RE2 pattern(delimiter, RE2::Quiet);
  if (!pattern.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the delimiter is an invalid regular expression: ", pattern.error()));
  }
  const re2::StringPiece all(text.data(), text.size());
  std::vector<std::string> pieces;
  for (size_t at = 0; at < text.size();) {
    re2::StringPiece match;
    if (!pattern.Match(all, at, text.size(), RE2::UNANCHORED, &match, 1)) {
      pieces.emplace_back(text.substr(at));
      break;
    }
    if (match.empty()) return absl::InvalidArgumentError("the delimiter matches the empty string");
    const auto end = static_cast<size_t>(match.data() - text.data());
    if (end > 0) pieces.emplace_back(text.substr(at, end - at));
    at = end + match.size();
  }
  if (pieces.empty()) return absl::InvalidArgumentError("the payload file has no records");
  return pieces;
}

absl::StatusOr<std::vector<std::string>> read_payloads(const std::string& path,
                                                       const std::string& delimiter) {
  ASSIGN_OR_RETURN(const std::string text, read_file_bytes(path));
  return split_payloads(text, delimiter);
}

}  // namespace barnabas::cli::bench
