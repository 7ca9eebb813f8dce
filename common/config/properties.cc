#include "common/config/properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <errno.h>
#include <string.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "common/config/java_text.h"
#include "common/config/text_file.h"
#include "common/utf8.h"

namespace barnabas {
namespace {

constexpr size_t kMaxFileBytes = size_t{16} << 20;
// A line that continues another one is no comment.
constexpr Comments kPropertiesComments = {R"(^[ \t\f]*([#!].*)|(?:\\(?s:.)|.)+)"};

absl::string_view view(std::string_view text) { return {text.data(), text.size()}; }

// An odd number of backslashes at the end: the line goes on in the next one.
bool continues(std::string_view line) {
  size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

// `at` stands behind a backslash; moves it past the escape. False: a \u without four digits.
bool unescape(std::string_view text, size_t& at, std::string& out) {
  constexpr std::string_view kNames = "tnrf";
  constexpr std::string_view kControls = "\t\n\r\f";
  if (const char c = text[at++]; c != 'u') {
    const size_t named = kNames.find(c);
    out.push_back(named == std::string_view::npos ? c : kControls[named]);
    return true;
  }
  const std::optional<char32_t> unit = escaped_unit(text.substr(at - 2));
  if (!unit.has_value()) return false;
  at += 4;
  append_utf8(out, *unit);
  return true;
}

// One logical line into key and value; false for a bad escape.
bool split(std::string_view line, std::string& key, std::string& value, bool& has_separator) {
  size_t at = 0;
  const auto blanks = [&] {
    return line.size() - at - without_leading_blanks(line.substr(at)).size();
  };
  const auto take = [&](std::string& out, bool is_key) {
    while (at < line.size()) {
      const char c = line[at];
      if (is_key && (c == '=' || c == ':' || blanks() > 0)) return true;
      ++at;
      if (c != '\\') {
        out.push_back(c);
      } else if (at < line.size() && !unescape(line, at, out)) {
        return false;
      }
    }
    return true;
  };
  if (!take(key, true)) return false;
  has_separator = at < line.size();
  at += blanks();
  if (at < line.size() && (line[at] == '=' || line[at] == ':')) ++at;
  at += blanks();
  if (!take(value, false)) return false;
  // Kafka trims what it reads as a number or a word; a trailing blank is never meant.
  value.resize(without_trailing_blanks(value).size());
  return true;
}

// Parts of a value that other formats drop and a properties file keeps. Empty if there are none.
std::string_view surprise_in(std::string_view value) {
  for (const std::string_view quote : {"\"", "'", "\u201c", "\u2018"}) {
    if (value.starts_with(quote)) return "the quotes are part of the value; remove them";
  }
  if (value.find(" #") != std::string_view::npos || value.find("\t#") != std::string_view::npos) {
    return "the text from # on is part of the value; put a comment on a line of its own";
  }
  return {};
}

// `line` as messages quote it.
std::string quoted(std::string_view key, std::string_view line) {
  return is_secret(key) ? absl::StrCat(view(key), "=[hidden]") : std::string(line);
}

// A JAAS option or a piece of PEM text. Keys of settings have dots, or are in lower case.
bool is_rest_of_secret(std::string_view key) {
  return key.starts_with("user_") ||
         (key.find('.') == std::string_view::npos &&
          key.find_first_not_of("abcdefghijklmnopqrstuvwxyz-") != std::string_view::npos);
}

}  // namespace

bool is_secret(std::string_view key) {
  const std::string lower = absl::AsciiStrToLower(view(key));
  for (const char* secret : {"password", "secret", "token", "credential", "jaas", "private"}) {
    if (lower.find(secret) != std::string::npos) return true;
  }
  return lower.ends_with(".key") || lower.ends_with(".key.pem") || lower.starts_with("user_");
}

absl::StatusOr<Properties> Properties::parse(std::string_view text, std::string source) {
  std::vector<ConfigFinding> findings;
  Properties out = parse_all(text, std::move(source), findings);
  if (absl::Status status = first_errors(findings); !status.ok()) return status;
  return out;
}

Properties Properties::parse_all(std::string_view bytes, std::string source,
                                 std::vector<ConfigFinding>& findings, bool any_keys) {
  Properties out;
  out.source_ = std::move(source);
  int bad_line = 0;
  const auto decoded = decode_text(bytes, out.source_, kPropertiesComments, &bad_line);
  if (!decoded.ok()) {
    findings.push_back({bad_line, "", std::string(decoded.status().message())});
    return out;
  }
  const std::string& text = *decoded;
  const std::vector<std::string_view> lines = split_lines(text);
  const bool is_cut = !text.empty() && text.back() != '\n';
  std::string secret;  // the last key with a dot, if its value is a secret
  for (size_t i = 0; i < lines.size(); ++i) {
    std::string_view line = without_leading_blanks(lines[i]);
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    const int number = static_cast<int>(i) + 1;
    const std::string_view first_line = lines[i];
    std::string key;
    const auto wrong = [&](std::string_view why) {
      findings.push_back({number, key,
                          absl::StrCat(out.source_, ":", number, ": ", quoted(key, first_line),
                                       "\n  ", view(why))});
    };
    std::string logical(line);
    bool ended = true;
    while (continues(logical)) {
      logical.pop_back();
      if (++i == lines.size()) {
        ended = false;
        break;
      }
      logical.append(without_leading_blanks(lines[i]));
    }
    std::string value;
    bool has_separator = false;
    const bool is_sound = split(join_escaped_surrogates(logical), key, value, has_separator);
    if (!any_keys && !secret.empty() && is_rest_of_secret(key)) {
      out.add_warning(number, secret, "",
                      "this line is ignored, and seems to belong to that value. End the line "
                      "before it with \\");
      continue;
    }
    if (key.find('.') != std::string::npos) secret = is_secret(key) ? key : "";
    if (!ended) {
      wrong("the file ends inside this line: the line after the \\ is missing");
      continue;
    }
    if (!is_sound) {
      wrong("\\u must be followed by four hexadecimal digits");
      continue;
    }
    if (key.empty()) {
      wrong("there is no key before the value");
      continue;
    }
    if (continues(without_trailing_blanks(logical))) {
      out.add_warning(number, key, first_line,
                      "there is a blank after the final \\, so the next line is not joined to it");
    }
    if (is_cut && i + 1 >= lines.size() && !has_separator) {
      wrong("the file ends inside this line: there is no value, and no end of the line");
      continue;
    }
    if (const std::string_view why = surprise_in(value); !why.empty() && !is_secret(key)) {
      out.add_warning(number, key, first_line, why);
    }
    if (out.find(key) != nullptr) {
      out.add_warning(
          number, key, first_line,
          absl::StrCat("'", key, "' is set twice; this line replaces ", out.where(key)));
    }
    out.entries_[key] = {std::move(value), number, quoted(key, first_line)};
  }
  return out;
}

void Properties::add_warning(int line, const std::string& key, std::string_view text,
                             std::string_view why) {
  warnings_.push_back(
      {.line = line,
       .key = key,
       .text = absl::StrCat(source_, ":", line, ": ", quoted(key, text), ": ", view(why)),
       .is_error = false,
       .is_warning = true});
}

absl::StatusOr<Properties> Properties::read_file(const std::string& path) {
  std::vector<ConfigFinding> findings;
  const std::string text = read_whole_file(path, findings);
  if (!findings.empty()) return absl::NotFoundError(findings[0].text);
  return parse(text, path);
}

const Properties::Entry* Properties::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

void Properties::set(std::string key, std::string value) {
  std::string text = quoted(key, absl::StrCat(key, "=", value));
  entries_[std::move(key)] = {std::move(value), 0, std::move(text), "command line"};
}

std::string Properties::where(std::string_view key) const {
  const Entry* const entry = find(key);
  if (entry == nullptr) return absl::StrCat(source_, ": ", view(key), " is not set");
  if (!entry->origin.empty()) return absl::StrCat(entry->origin, ": ", entry->text);
  return absl::StrCat(source_, ":", entry->line, ": ", entry->text);
}

absl::Status first_errors(const std::vector<ConfigFinding>& findings) {
  std::vector<std::string> errors;
  for (const ConfigFinding& finding : findings) {
    if (finding.is_error) errors.push_back(finding.text);
  }
  if (errors.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrJoin(errors, "\n"));
}

std::string read_whole_file(const std::string& path, std::vector<ConfigFinding>& findings) {
  std::ifstream in(path, std::ios::binary);
  std::string text;
  char piece[4096];
  while (in.read(piece, sizeof piece) || in.gcount() > 0) {
    text.append(piece, static_cast<size_t>(in.gcount()));
    if (text.size() <= kMaxFileBytes) continue;
    findings.push_back({0, "",
                        absl::StrCat(path, " is larger than ", kMaxFileBytes,
                                     " bytes, which is too large for a settings file")});
    return "";
  }
  // A directory can be opened, and fails only here.
  if (!in.eof()) {
    findings.push_back({0, "",
                        absl::StrCat("cannot read the settings file ", path, ": ",
                                     ::strerror(errno), ". Check the path and its permissions")});
  }
  return text;
}

std::string key_of_variable(std::string_view name) {
  constexpr std::string_view kPrefix = "KAFKA_";
  // Of Kafka's start scripts and images.
  constexpr std::string_view kScripts[] = {
      "KAFKA_CLUSTERS", "KAFKA_DEBUG",  "KAFKA_GC_LOG_OPTS", "KAFKA_HEAP_OPTS",
      "KAFKA_HOME",     "KAFKA_JMX",    "KAFKA_JVM",         "KAFKA_LOG4J",
      "KAFKA_MODE",     "KAFKA_OPTS",   "KAFKA_PID",         "KAFKA_REST",
      "KAFKA_SCALA",    "KAFKA_SCRIPT", "KAFKA_TOOLS",       "KAFKA_VERSION"};
  if (name.substr(0, kPrefix.size()) != kPrefix || name.size() == kPrefix.size()) return "";
  for (const std::string_view script : kScripts) {
    if (name.substr(0, script.size()) == script) return "";
  }
  std::string out;
  std::string_view rest = name.substr(kPrefix.size());
  while (!rest.empty()) {
    const size_t run = std::min(rest.find_first_not_of('_'), rest.size());
    if (run == 0) {
      out.push_back(absl::ascii_tolower(static_cast<unsigned char>(rest.front())));
      rest.remove_prefix(1);
      continue;
    }
    out.push_back(run == 1 ? '.' : run == 2 ? '_' : '-');
    rest.remove_prefix(run);
  }
  return out;
}

std::string value_of_variable(std::string_view key, std::string_view value) {
  for (const char* escaped : {".mapping.rules", "ssl.keystore.key", "ssl.truststore.certificates",
                              "ssl.keystore.certificate.chain"}) {
    if (!key.ends_with(escaped)) continue;
    return absl::StrReplaceAll(view(value), {{"\\\\", "\\"}, {"\\n", "\n"}});
  }
  return std::string(value);
}

std::vector<std::string> Properties::take_environment(const std::vector<std::string>& environment) {
  std::vector<std::string> remarks;
  for (const std::string& variable : environment) {
    const size_t sign = variable.find('=');
    if (sign == std::string::npos) continue;
    const std::string key = key_of_variable(std::string_view(variable).substr(0, sign));
    if (key.empty()) continue;
    if (const Entry* there = find(key); there != nullptr && there->origin.empty()) {
      remarks.push_back(absl::StrCat(variable.substr(0, sign), " (environment) overrides ", source_,
                                     ":", there->line, ": ", key));
    }
    const std::string text = is_secret(key) ? variable.substr(0, sign) + "=[hidden]" : variable;
    entries_[key] = {value_of_variable(key, variable.substr(sign + 1)), 0, text, "environment"};
  }
  return remarks;
}

}  // namespace barnabas
