// Kafka's sasl.kerberos.principal.to.local.rules, which map a Kerberos principal to a user name:
//
//   RULE:[2:$1@$0](.*@EXAMPLE.COM)s/@.*//L, DEFAULT
//
// A rule applies to principals with that many components. It builds a text from the realm ($0) and
// the components, and if the optional pattern matches all of it, makes the optional substitution.
// DEFAULT takes the first component of a principal of the default realm. The first rule that
// applies wins. Patterns are RE2's.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace barnabas::sasl {

class KerberosRules {
 public:
  static absl::StatusOr<KerberosRules> parse(std::string_view text);

  // `principal` is NAME@REALM or NAME/HOST@REALM. The result is a valid user name.
  absl::StatusOr<std::string> apply(std::string_view principal,
                                    std::string_view default_realm) const;

 private:
  struct Rule {
    size_t components = 0;  // 0: DEFAULT
    std::string format;
    std::shared_ptr<const re2::RE2> match;  // null: any text
    std::shared_ptr<const re2::RE2> from;   // null: no substitution
    std::string to;                         // in RE2's notation
    bool repeats = false;
    std::string letter_case;  // "L", "U" or ""
  };
  static absl::StatusOr<Rule> parse_rule(const std::string& text);

  std::vector<Rule> rules_;
};

}  // namespace barnabas::sasl
