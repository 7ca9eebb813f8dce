#include "security/sasl/jaas.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_replace.h>

#include <vector>

#include "common/config/text_file.h"
#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::sasl {
namespace {

struct JaasToken {
  char symbol = 0;  // '=' or ';'; 0 for a word or a quoted string
  std::string text;
};

absl::Status jaas_error(const std::string& what) {
  return absl::InvalidArgumentError(absl::StrCat(
      what, ". The form is: ", class_of(LoginModule::kScram), " required NAME=\"VALUE\" ...;"));
}

// `text` starts behind the backslash. The escapes are those of Java's StreamTokenizer.
char take_jaas_escape(std::string_view& text) {
  const auto is_octal = [&] { return !text.empty() && text[0] >= '0' && text[0] <= '7'; };
  if (is_octal()) {
    int value = 0;
    for (int left = text[0] <= '3' ? 3 : 2; left > 0 && is_octal(); --left) {
      value = value * 8 + (text[0] - '0');
      text.remove_prefix(1);
    }
    return static_cast<char>(value);
  }
  const char c = text[0];
  text.remove_prefix(1);
  const size_t known = std::string_view("abfnrtv").find(c);
  return known == std::string_view::npos ? c : "\a\b\f\n\r\t\v"[known];
}

absl::StatusOr<std::string> take_jaas_string(std::string_view& text) {
  const char quote = text[0];
  text.remove_prefix(1);
  std::string out;
  while (!text.empty()) {
    const char c = text[0];
    text.remove_prefix(1);
    if (c == quote) return out;
    out += c == '\\' && !text.empty() ? take_jaas_escape(text) : c;
  }
  return jaas_error("a quote is not closed");
}

// Text that was copied from a web page has look-alikes of spaces and quotes.
absl::Status check_unquoted_word(std::string_view word) {
  for (const std::string_view quote : {"\u201c", "\u201d", "\u201e", "\u2018", "\u2019"}) {
    if (word.starts_with(quote)) return jaas_error("replace the curly quotes with straight ones");
  }
  for (; !word.empty(); word.remove_prefix(1)) {
    if (without_leading_blanks(word).size() == word.size()) continue;
    return jaas_error(
        absl::StrFormat("replace the no-break space or invisible character (U+%04X) with a space",
                        uint32_t{first_code_point(word).value}));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<JaasToken>> jaas_tokens(std::string_view text) {
  std::vector<JaasToken> tokens;
  while (!text.empty()) {
    if (absl::ascii_isspace(static_cast<unsigned char>(text[0]))) {
      text.remove_prefix(1);
    } else if (text.starts_with("//")) {
      text.remove_prefix(std::min(text.find('\n'), text.size()));
    } else if (text.starts_with("/*")) {
      const size_t end = text.find("*/", 2);
      if (end == text.npos) return jaas_error("a comment is not closed");
      text.remove_prefix(end + 2);
    } else if (text[0] == '=' || text[0] == ';') {
      tokens.push_back({text[0], ""});
      text.remove_prefix(1);
    } else if (text[0] == '"' || text[0] == '\'') {
      ASSIGN_OR_RETURN(std::string string, take_jaas_string(text));
      tokens.push_back({0, std::move(string)});
    } else {
      const size_t end = std::min(text.find_first_of(" \t\r\n\f\v=;\"'"), text.size());
      RETURN_IF_ERROR(check_unquoted_word(text.substr(0, end)));
      tokens.push_back({0, std::string(text.substr(0, end))});
      text.remove_prefix(end);
    }
  }
  return tokens;
}

// Shaded copies of the client put a prefix before the package.
absl::StatusOr<LoginModule> parse_login_module(std::string_view name) {
  for (LoginModule module : {LoginModule::kPlain, LoginModule::kScram, LoginModule::kOAuthBearer}) {
    if (name.ends_with(class_of(module))) return module;
  }
  if (name.ends_with("Krb5LoginModule")) return LoginModule::kKerberos;
  return jaas_error(
      "the login module is not Kafka's PlainLoginModule, ScramLoginModule or "
      "OAuthBearerLoginModule, nor Krb5LoginModule, and Java classes cannot be loaded");
}

bool is_control_flag(const std::string& word) {
  const std::string flag = absl::AsciiStrToLower(word);
  return flag == "required" || flag == "requisite" || flag == "sufficient" || flag == "optional";
}

std::string quote_jaas(const std::string& text) {
  return "\"" + absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}) + "\"";
}

}  // namespace

absl::StatusOr<JaasEntry> parse_jaas(std::string_view text) {
  if (text.size() > kMaxJaasBytes) return absl::InvalidArgumentError("the value is above 1 MiB");
  ASSIGN_OR_RETURN(const std::vector<JaasToken> tokens, jaas_tokens(text));
  if (tokens.empty()) return jaas_error("the value is empty");
  JaasEntry entry;
  ASSIGN_OR_RETURN(entry.module, parse_login_module(tokens[0].text));
  if (tokens.size() < 2 || !is_control_flag(tokens[1].text)) {
    return jaas_error("the word \"required\" is missing after the login module");
  }
  size_t at = 2;
  for (; at < tokens.size() && tokens[at].symbol != ';'; at += 3) {
    if (at + 2 >= tokens.size() || tokens[at].symbol != 0 || tokens[at + 1].symbol != '=' ||
        tokens[at + 2].symbol != 0) {
      return jaas_error(absl::StrCat("option ", at / 3 + 1, " is not NAME=\"VALUE\""));
    }
    entry.options[tokens[at].text] = tokens[at + 2].text;
  }
  if (at == tokens.size()) return jaas_error("the final \";\" is missing");
  if (at + 1 < tokens.size()) return jaas_error("text follows the \";\": give one login module");
  return entry;
}

LoginModule module_of(Mechanism mechanism) {
  if (mechanism == Mechanism::kPlain) return LoginModule::kPlain;
  if (mechanism == Mechanism::kGssapi) return LoginModule::kKerberos;
  return mechanism == Mechanism::kOAuthBearer ? LoginModule::kOAuthBearer : LoginModule::kScram;
}

const char* class_of(LoginModule module) {
  switch (module) {
    case LoginModule::kPlain:
      return "org.apache.kafka.common.security.plain.PlainLoginModule";
    case LoginModule::kScram:
      return "org.apache.kafka.common.security.scram.ScramLoginModule";
    case LoginModule::kKerberos:
      return "com.sun.security.auth.module.Krb5LoginModule";
    case LoginModule::kOAuthBearer:
      break;
  }
  return "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
}

std::string format_jaas(const JaasEntry& entry) {
  std::string out = absl::StrCat(class_of(entry.module), " required");
  for (const auto& [name, value] : entry.options) {
    const bool is_word = !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
      return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_';
    });
    absl::StrAppend(&out, " ", is_word ? name : quote_jaas(name), "=", quote_jaas(value));
  }
  return out + ";";
}

}  // namespace barnabas::sasl
