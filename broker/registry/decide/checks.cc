#include "broker/registry/decide/checks.h"

#include "broker/registry/decide/configure.h"
#include "broker/registry/decide/errors.h"
#include "broker/registry/state/names.h"
#include "common/refusals.h"
#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::registry {

absl::Status check_name(const Environment& env, const std::string& subject) {
  const auto invalid = [&](const auto&... cause) {
    return refuse(Error::kInvalidSubject, "Invalid subject ", quote(subject), ": ", cause...);
  };
  if (subject.size() > env.limits.subject_bytes) {
    return invalid("the limit is ", env.limits.subject_bytes, " bytes");
  }
  if (printable_utf8(subject) != subject) return invalid("use UTF-8 without control characters");
  const std::string_view name = local_name(subject);
  if (name == "__GLOBAL" || name == "__EMPTY" || name.starts_with(kAnyContext) ||
      name.starts_with(":.") || (!name.empty() && context_of(subject) == kGlobalContext)) {
    return invalid("the name is reserved");
  }
  return absl::OkStatus();
}

absl::Status check_not_read_only(const Store& store, const std::string& subject) {
  const Mode mode = effective_mode(store, subject);
  if (mode == Mode::kReadWrite || mode == Mode::kImport) return absl::OkStatus();
  return refuse(Error::kNotPermitted, subject.empty() ? "The default context" : quote(subject),
                " is read-only: its mode is ", mode_name(mode));
}

absl::Status check_capacity(const char* what, size_t amount, size_t limit) {
  if (amount > limit) note_refusal(SharedLimit::kRegistrySize, what);
  return check_limit(what, amount, limit);
}

absl::Status check_total_bytes(const Environment& env, size_t added) {
  return check_capacity("bytes in the registry", env.store.totals().bytes + added,
                        env.limits.total_bytes);
}

absl::Status check_batch(const Limits& limits, const Records& records) {
  RETURN_IF_ERROR(check_limit("records in one write", records.size(), limits.batch_records));
  size_t bytes = 0;
  for (const auto& [key, value] : records) bytes += key.size() + (value ? value->size() : 0);
  return check_limit("bytes in one write", bytes, limits.batch_bytes);
}

}  // namespace barnabas::registry
