#include "security/sasl/kerberos_rules.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "common/status.h"
#include "security/sasl/messages.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

absl::StatusOr<std::shared_ptr<const RE2>> compile_rule_pattern(const std::string& pattern) {
  auto compiled = std::make_shared<const RE2>(pattern, RE2::Quiet);
  if (!compiled->ok()) return absl::InvalidArgumentError(compiled->error());
  return compiled;
}

// Java writes a group as $1 and escapes with a backslash.
std::string as_re2_rewrite(std::string_view java) {
  std::string out;
  for (size_t i = 0; i < java.size(); ++i) {
    const bool is_escaped = java[i] == '\\' && i + 1 < java.size();
    if (is_escaped) ++i;
    if (java[i] == '\\') {
      out += "\\\\";
    } else {
      out += java[i] == '$' && !is_escaped ? '\\' : java[i];
    }
  }
  return out;
}

}  // namespace

absl::StatusOr<KerberosRules::Rule> KerberosRules::parse_rule(const std::string& text) {
  Rule rule;
  if (text == "DEFAULT") return rule;
  static const RE2 kRule(
      R"(RULE:\[([12]):([^\]]*)\](\([^)]*\))?(s/([^/]*)/([^/]*)/(g)?)?/?([LU])?)");
  std::string match, substitution, from, to, repeats;
  if (!RE2::FullMatch(text, kRule, &rule.components, &rule.format, &match, &substitution, &from,
                      &to, &repeats, &rule.letter_case)) {
    return absl::InvalidArgumentError(
        "the form is DEFAULT or RULE:[COMPONENTS:FORMAT](PATTERN)s/FROM/TO/, with 1 or 2 "
        "components");
  }
  if (RE2::PartialMatch(rule.format, absl::StrCat(R"(\$([^0-)", rule.components, R"(]|\d\d|$))"))) {
    return absl::InvalidArgumentError(absl::StrCat("its format may use $0 to $", rule.components));
  }
  if (!match.empty()) {
    ASSIGN_OR_RETURN(rule.match, compile_rule_pattern(match.substr(1, match.size() - 2)));
  }
  if (substitution.empty()) return rule;
  ASSIGN_OR_RETURN(rule.from, compile_rule_pattern(from));
  rule.to = as_re2_rewrite(to);
  rule.repeats = !repeats.empty();
  std::string why;
  if (!rule.from->CheckRewriteString(rule.to, &why)) return absl::InvalidArgumentError(why);
  return rule;
}

absl::StatusOr<KerberosRules> KerberosRules::parse(std::string_view text) {
  KerberosRules rules;
  for (const absl::string_view item : absl::StrSplit(as_absl(text), ',', absl::SkipWhitespace())) {
    const std::string one(absl::StripAsciiWhitespace(item));
    absl::StatusOr<Rule> rule = parse_rule(one);
    if (!rule.ok()) return annotate(rule.status(), "the rule " + quote_peer_text(one));
    rules.rules_.push_back(*std::move(rule));
  }
  if (rules.rules_.empty()) return absl::InvalidArgumentError("there is no rule");
  return rules;
}

absl::StatusOr<std::string> KerberosRules::apply(std::string_view principal,
                                                 std::string_view default_realm) const {
  // A backslash would escape a separator.
  static const RE2 kPrincipal(R"(([^/@\\]+)(?:/([^/@\\]+))?@([^/@\\]+))");
  std::string first, host, realm;
  if (!RE2::FullMatch(std::string(principal), kPrincipal, &first, &host, &realm)) {
    return absl::PermissionDeniedError("the principal is not NAME@REALM or NAME/HOST@REALM");
  }
  for (const Rule& rule : rules_) {
    std::string name = first;
    if (rule.components == 0) {
      if (realm != default_realm) continue;
    } else {
      if (rule.components != (host.empty() ? 1 : 2)) continue;
      name = absl::StrReplaceAll(rule.format, {{"$0", realm}, {"$1", first}, {"$2", host}});
      if (rule.match != nullptr && !RE2::FullMatch(name, *rule.match)) continue;
    }
    if (rule.from != nullptr && rule.repeats) RE2::GlobalReplace(&name, *rule.from, rule.to);
    if (rule.from != nullptr && !rule.repeats) RE2::Replace(&name, *rule.from, rule.to);
    if (rule.letter_case == "L") absl::AsciiStrToLower(&name);
    if (rule.letter_case == "U") absl::AsciiStrToUpper(&name);
    if (name.find_first_of("/@") != name.npos || !check_user_name(name).ok()) {
      return absl::PermissionDeniedError(
          "sasl.kerberos.principal.to.local.rules gives the invalid name " + quote_peer_text(name));
    }
    return name;
  }
  return absl::PermissionDeniedError(
      absl::StrCat("no rule in sasl.kerberos.principal.to.local.rules applies to the principal. "
                   "DEFAULT takes only the realm ",
                   quote_peer_text(default_realm)));
}

}  // namespace barnabas::sasl
