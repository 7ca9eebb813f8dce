#include "cli/framework/shell_line.h"

#include "common/escape.h"

namespace barnabas::cli {
namespace {

bool is_special_in_double_quotes(char c) { return c == '"' || c == '$' || c == '`' || c == '\\'; }

}  // namespace

ShellLine split_shell_line(std::string_view line) {
  ShellLine out{.words = {""}};
  bool in_word = false;
  for (const char c : line) {
    std::string& word = out.words.back();
    if (out.open_backslash) {
      out.open_backslash = false;
      if (c == '\n') continue;
      if (out.open_quote == '"' && !is_special_in_double_quotes(c)) word += '\\';
      word += c;
    } else if (c == '\\' && out.open_quote != '\'') {
      out.open_backslash = true;
      continue;
    } else if (out.open_quote != 0 && c == out.open_quote) {
      out.open_quote = 0;
    } else if (out.open_quote == 0 && (c == '\'' || c == '"')) {
      out.open_quote = c;
    } else if (out.open_quote == 0 && (c == ' ' || c == '\t' || c == '\n')) {
      if (in_word) out.words.emplace_back();
      in_word = false;
      continue;
    } else {
      word += c;
    }
    in_word = true;
  }
  return out;
}

std::optional<std::string> quote_continuation(const ShellLine& line, std::string_view rest) {
  std::string out;
  for (const char c : rest) {
    if (line.open_quote == '\'' && c == '\'') return std::nullopt;
    if (line.open_quote == '"' && c == '!') return std::nullopt;  // history expansion
    const bool special = line.open_quote == '"' ? is_special_in_double_quotes(c)
                                                : line.open_quote == 0 && !is_shell_literal(c);
    if (special) out += '\\';
    out += c;
  }
  if (!line.open_backslash) return out;
  if (!out.starts_with('\\')) return std::nullopt;
  return out.substr(1);
}

}  // namespace barnabas::cli
