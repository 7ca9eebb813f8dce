// URIs and JSON Pointers, and how messages show them.

#pragma once

#include <string>
#include <string_view>

namespace barnabas::schema::json {

// Resolves `reference` as RFC 3986 does. Neither has a fragment, and `base` may be relative.
// Boost.URL and uriparser refuse such a base, and the spaces that a reference's name may have.
std::string resolve_uri(std::string_view base, std::string_view reference);

// The start of `text`, safe to print.
std::string excerpt(std::string_view text);
// A slash and `key` as a JSON Pointer spells it, for messages.
std::string pointer_step(std::string_view key);

}  // namespace barnabas::schema::json
