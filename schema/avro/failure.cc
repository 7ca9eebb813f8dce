#include "schema/avro/failure.h"

#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include "common/escape.h"
#include "common/utf8.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

constexpr size_t kMaxQuotedBytes = 100;

}  // namespace

bool Failure::invalid(std::string cause) {
  is_over_limit_ = false;
  cause_ = std::move(cause);
  reversed_path_.clear();
  return false;
}

bool Failure::over_limit(std::string cause) {
  invalid(std::move(cause));
  is_over_limit_ = true;
  return false;
}

bool Failure::too_deep() {
  return over_limit(absl::StrFormat("nested more than %d levels deep", kMaxDepth));
}

bool Failure::too_many_steps() {
  return over_limit(
      absl::StrFormat("too many values: the limit is %d steps, and %d more for each byte of input",
                      kRecordSteps, kRecordStepsPerByte));
}

bool Failure::in_field(std::string_view name) {
  reversed_path_.push_back(absl::StrFormat(".%s", cut_utf8(name, kMaxQuotedBytes)));
  return false;
}

bool Failure::in_item(size_t index) {
  reversed_path_.push_back(absl::StrFormat("[%d]", index));
  return false;
}

bool Failure::in_key(std::string_view key) {
  reversed_path_.push_back(absl::StrFormat("[%s]", quote(key)));
  return false;
}

std::string Failure::message() const {
  if (reversed_path_.empty()) return cause_;
  const std::string path = absl::StrJoin(reversed_path_.rbegin(), reversed_path_.rend(), "");
  if (path[0] != '.') return absl::StrFormat("item %s: %s", path, cause_);
  return absl::StrFormat("field %s: %s", path.substr(1), cause_);
}

absl::Status Failure::status() const {
  const std::string text = escape_text(message());
  return is_over_limit_ ? absl::ResourceExhaustedError(text) : absl::InvalidArgumentError(text);
}

std::string quote(std::string_view text) {
  return absl::StrFormat("\"%s%s\"", cut_utf8(text, kMaxQuotedBytes),
                         text.size() > kMaxQuotedBytes ? "..." : "");
}

}  // namespace barnabas::schema::avro
