// Kafka's ssl.principal.mapping.rules, which map a certificate's subject to a name:
//
//   RULE:^CN=(.*?),OU=services$/$1/L, DEFAULT
//
// The first rule whose pattern matches the whole subject wins. Patterns are RE2's, so matching
// takes linear time whatever the subject is.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace barnabas::tls {

class NameRules {
 public:
  static absl::StatusOr<NameRules> parse(std::string_view text);

  // nullopt: no rule matches.
  std::optional<std::string> apply(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern;  // nullptr: DEFAULT
    std::string replacement;
    char letter_case = 0;  // 'L', 'U' or 0
  };
  static absl::StatusOr<Rule> take_rule(std::string_view& text);

  std::vector<Rule> rules_;
};

}  // namespace barnabas::tls
