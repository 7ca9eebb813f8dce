// The comparison that guards `barnabas mirror promote`. Any request of a promotion can be the one
// that completes it, so the command asks here before each.

#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/mirror/mirror_check.h"

namespace barnabas::cli {

class PromotionCheck {
 public:
  // Named limits: the age of a result, and how long a finding that may pass is waited for.
  static constexpr Milliseconds kValidFor{15'000};
  static constexpr Milliseconds kRetryAfter{1000};
  static constexpr Milliseconds kGrace{30'000};

  struct Objection {
    Problem problem;
    bool may_pass = false;  // wait, and ask again
  };

  using Compare = std::function<Result<MirrorCheck>()>;
  // `force`: unsafe findings only warn.
  PromotionCheck(const Context& context, std::string name, bool force, Compare compare)
      : context_(context), name_(std::move(name)), force_(force), compare_(std::move(compare)) {}

  // Compares the clusters unless the last result is still valid, and prints each new warning.
  // nullopt: the promotion may go on.
  std::optional<Objection> objection();

  // Of the last comparison.
  std::vector<std::string> warnings() const;
  Json findings() const { return verify::findings_json(report_, name_); }

 private:
  std::optional<Objection> judge();

  const Context& context_;
  const std::string name_;
  const bool force_;
  const Compare compare_;
  verify::Report report_;
  std::optional<Objection> last_;
  std::optional<Milliseconds> valid_until_;
  std::optional<Milliseconds> objecting_since_;
  std::set<std::string> shown_;
};

// The comparison for a promotion of `topics`, or of the whole mirror.
Result<MirrorCheck> compare_for_promotion(const Context& context, const std::string& name,
                                          const std::vector<std::string>& topics);

}  // namespace barnabas::cli
