#include "cli/server/jaas_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "common/config/listener_keys.h"
#include "common/status.h"
#include "security/sasl/jaas.h"

namespace barnabas::cli::server {
namespace {

// The position behind the quoted text or the comment that starts at `at`; `at` if none does.
size_t skip_quote_or_comment(const std::string& text, size_t at) {
  const auto behind = [&](const std::string& end) {
    const size_t found = text.find(end, at + 2);
    return found == std::string::npos ? text.size() : found + end.size();
  };
  if (text.compare(at, 2, "//") == 0) return behind("\n");
  if (text.compare(at, 2, "/*") == 0) return behind("*/");
  const char quote = text[at];
  if (quote != '"' && quote != '\'') return at;
  for (++at; at < text.size() && text[at] != quote; ++at) {
    if (text[at] == '\\') ++at;
  }
  return std::min(at + 1, text.size());
}

absl::Status add_jaas_entry(const std::string& section, const std::string& entry, Pairs& out) {
  absl::string_view listener = section;
  std::string prefix;
  if (absl::ConsumeSuffix(&listener, ".KafkaServer")) {
    prefix = listener_prefix(std::string(listener));
  } else if (section != "KafkaServer") {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const sasl::JaasEntry parsed, sasl::parse_jaas(entry));
  if (parsed.module == sasl::LoginModule::kPlain) {
    out.emplace_back(prefix.empty() ? "sasl.jaas.config" : prefix + "plain.sasl.jaas.config",
                     sasl::format_jaas(parsed));
  } else if (parsed.module == sasl::LoginModule::kKerberos) {
    out.emplace_back(prefix + sasl::kKerberosJaasKey, sasl::format_jaas(parsed));
  } else if (parsed.module == sasl::LoginModule::kScram && !parsed.option("username").empty()) {
    out.emplace_back(prefix + kScramLogin, sasl::format_jaas(parsed));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Pairs> parse_jaas_file(const std::string& text) {
  absl::Status malformed = absl::InvalidArgumentError(
      "the form is: KafkaServer { MODULE required NAME=\"VALUE\" ...; };");
  Pairs out;
  std::string section;  // empty: between sections
  std::string pending;  // since the last brace or semicolon, without comments
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (const size_t end = skip_quote_or_comment(text, at); end != at) {
      pending += c == '/' ? " " : text.substr(at, end - at);
      at = end;
      continue;
    }
    ++at;
    if (c != '{' && c != '}' && c != ';') {
      pending += c;
      continue;
    }
    const std::string words(absl::StripAsciiWhitespace(pending));
    pending.clear();
    if (c == '{' && section.empty() && !words.empty()) {
      section = words;
    } else if (c == ';' && !section.empty()) {
      RETURN_IF_ERROR(add_jaas_entry(section, words + ";", out));
    } else if (c == '{' || !words.empty()) {
      return malformed;
    } else if (c == '}') {
      section.clear();
    }
  }
  if (!section.empty() || !absl::StripAsciiWhitespace(pending).empty()) return malformed;
  return out;
}

}  // namespace barnabas::cli::server
