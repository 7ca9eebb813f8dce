#include "schema/json/location.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <vector>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::schema::json {
namespace {

constexpr size_t kMaxExcerptBytes = 120;

struct Uri {
  explicit Uri(std::string_view rest) {
    const auto take = [&](size_t size) {
      std::string part(rest.substr(0, size));
      rest.remove_prefix(part.size());
      return part;
    };
    const size_t colon = rest.find_first_of(":/?");
    if (colon != std::string_view::npos && rest[colon] == ':') scheme = take(colon + 1);
    if (rest.starts_with("//")) authority = take(rest.find_first_of("/?", 2));
    path = take(rest.find('?'));
    query = rest;
  }

  std::string scheme, authority, path, query;  // with their delimiters
};

std::string without_dot_segments(const std::string& path) {
  const std::vector<std::string> segments = absl::StrSplit(path, '/');
  const size_t root = path.starts_with('/') ? 1 : 0;
  std::vector<std::string> kept;
  for (const std::string& segment : segments) {
    const bool goes_up = segment == ".." && kept.size() > root && kept.back() != "..";
    if (goes_up) kept.pop_back();
    // Without a root, "../a" and "a" are different files.
    if (segment != "." && (segment != ".." || (!goes_up && root == 0))) {
      kept.push_back(segment);
    } else if (&segment == &segments.back()) {
      kept.emplace_back();
    }
  }
  return absl::StrJoin(kept, "/");
}

}  // namespace

std::string resolve_uri(std::string_view base, std::string_view reference) {
  if (reference.empty()) return std::string(base);
  const Uri from(base);
  Uri to(reference);
  if (to.scheme.empty() && to.authority.empty()) {
    to.authority = from.authority;
    if (to.path.empty()) {
      to.path = from.path;
    } else if (!to.path.starts_with('/')) {
      const bool is_host = !from.authority.empty() && from.path.empty();
      to.path.insert(0, is_host ? "/" : from.path.substr(0, from.path.rfind('/') + 1));
    }
  }
  return (to.scheme.empty() ? from : to).scheme + to.authority + without_dot_segments(to.path) +
         to.query;
}

std::string excerpt(std::string_view text) {
  return escape_text(cut_utf8(text, kMaxExcerptBytes)) +
         (text.size() > kMaxExcerptBytes ? "..." : "");
}

std::string pointer_step(std::string_view key) {
  return "/" + absl::StrReplaceAll(excerpt(key), {{"~", "~0"}, {"/", "~1"}});
}

}  // namespace barnabas::schema::json
