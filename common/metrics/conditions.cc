#include "common/metrics/conditions.h"

#include <absl/strings/str_cat.h>

#include "common/escape.h"
#include "common/executor.h"
#include "common/invariant.h"
#include "common/metrics/metrics.h"

namespace barnabas {

static_assert(std::size(kConditionTypes) == static_cast<size_t>(Condition::kInvariantBroken) + 1);

const ConditionType* find_condition_type(std::string_view name) {
  for (const ConditionType& type : kConditionTypes) {
    if (type.name == name) return &type;
  }
  return nullptr;
}

void Conditions::set(Condition condition, const std::string& subject, std::string detail) {
  const MutexLock lock(mutex_);
  if (detail.empty()) {
    raised_.erase({condition, subject});
  } else {
    raised_[{condition, subject}] = {std::move(detail), ++serial_};
  }
}

bool Conditions::set_for_a_while(Condition condition, const std::string& subject,
                                 std::string detail, Executor& loop) {
  const std::pair key(condition, subject);
  const MutexLock lock(mutex_);
  loop.after(kShownFor, [self = shared_from_this(), key, serial = ++serial_] {
    const MutexLock later(self->mutex_);
    const auto found = self->raised_.find(key);
    if (found != self->raised_.end() && found->second.serial == serial) self->raised_.erase(found);
  });
  return raised_.insert_or_assign(key, Raised{std::move(detail), serial_}).second;
}

void Conditions::watch(std::function<void(Raise)> source) {
  const MutexLock lock(mutex_);
  sources_.push_back(std::move(source));
}

void Conditions::set_setting_warnings(const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) {
    const bool is_rule = warning.find("NOT ENFORCED") != std::string::npos;
    set(is_rule ? Condition::kSettingNotEnforced : Condition::kSettingIgnored, warning, warning);
  }
}

void Conditions::set_open_listeners(const std::vector<std::string>& remarks) {
  for (const std::string& remark : remarks) {
    if (remark.find("allow.insecure.listener=true") != std::string::npos) {
      set(Condition::kOpenListener, remark, remark);
    }
  }
}

std::map<Condition, std::string> Conditions::list() const {
  std::map<Condition, std::string> out;
  std::map<Condition, size_t> others;
  const auto raise = [&](Condition condition, const std::string& detail) {
    if (out.contains(condition)) {
      ++others[condition];
    } else {
      out[condition] = escape_text(detail.substr(0, kMaxDetailBytes));
    }
  };
  if (const std::string broken = first_broken_invariant(); !broken.empty()) {
    raise(Condition::kInvariantBroken, broken);
  }
  const MutexLock lock(mutex_);
  for (const auto& [key, raised] : raised_) raise(key.first, raised.detail);
  for (const auto& source : sources_) source(raise);
  for (const auto& [condition, count] : others) {
    absl::StrAppend(&out[condition], " (and ", count, " more)");
  }
  return out;
}

void Conditions::collect(Exposition& into) const {
  constexpr const char* kSeverities[] = {"notice", "warning", "degraded"};
  const std::map<Condition, std::string> raised = list();
  for (size_t i = 0; i < std::size(kConditionTypes); ++i) {
    const ConditionType& type = kConditionTypes[i];
    into.gauge(
        "barnabas_condition", "1 while the condition holds on this node",
        raised.contains(static_cast<Condition>(i)) ? 1 : 0,
        {{"condition", type.name}, {"severity", kSeverities[static_cast<size_t>(type.severity)]}});
  }
}

}  // namespace barnabas
