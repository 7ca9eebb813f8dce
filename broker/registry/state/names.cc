#include "broker/registry/state/names.h"

#include <absl/strings/str_cat.h>

#include "common/utf8.h"

namespace barnabas::registry {
namespace {

constexpr std::string_view kContextStart = ":.";
constexpr std::string_view kDefaultPrefix = ":.:";
constexpr size_t kMaxQuotedBytes = 300;

}  // namespace

std::string qualify(std::string_view context, std::string_view subject) {
  std::string name(subject);
  if (!subject.starts_with(kContextStart))
    name = absl::StrCat(":", std::string(context), ":", name);
  size_t start = 0;
  while (name.compare(start, kDefaultPrefix.size(), kDefaultPrefix) == 0) {
    start += kDefaultPrefix.size();
  }
  name.erase(0, start);
  if (name.starts_with(kContextStart) && name.find(':', 1) == std::string::npos) name += ':';
  return name == kDefaultPrefix ? "" : name;
}

std::string_view context_of(std::string_view qualified) {
  if (!qualified.starts_with(kContextStart)) return kDefaultContext;
  return qualified.substr(1, qualified.find(':', 1) - 1);
}

std::string_view local_name(std::string_view qualified) {
  if (!qualified.starts_with(kContextStart)) return qualified;
  return qualified.substr(qualified.find(':', 1) + 1);
}

std::string quote(std::string_view name) {
  return absl::StrCat("'", printable_utf8(cut_utf8(name, kMaxQuotedBytes)),
                      name.size() > kMaxQuotedBytes ? "...'" : "'");
}

}  // namespace barnabas::registry
