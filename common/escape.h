// Escapes text that a client chose (group ids, client ids, config values) before it is shown.
//
// The unsafe characters are the C0 and C1 controls, DEL, the Unicode line and paragraph separators,
// the bidirectional overrides and isolates, and bytes that are not UTF-8.

#pragma once

#include <string>
#include <string_view>

namespace barnabas {

// For logs and terminals. Writes each unsafe character as \n, \r, \t or \xNN, except the ASCII
// characters in `keep`. Escaping the result again does not change it.
std::string escape_text(std::string_view text, std::string_view keep = "");
inline bool is_safe_text(std::string_view text) { return escape_text(text) == text; }

// For metric labels and CSV, where different names must stay different. Writes each unsafe byte as
// \xNN, except those in `keep`, and the backslash of a literal "\x" as \x5c.
std::string escape_reversibly(std::string_view text, std::string_view keep = "");
// The inverse of escape_reversibly().
std::string unescape_bytes(std::string_view text);

// Equivalent JSON in which unsafe characters are written as \uNNNN. `json` is valid UTF-8.
std::string escape_json_controls(std::string_view json);

// Whether a shell takes this byte literally outside quotes.
bool is_shell_literal(char c);
// One word for bash or zsh: unchanged if possible, else '...', or $'...' for unsafe characters.
std::string shell_quote(std::string_view text);

}  // namespace barnabas
