// The basis of a login: a stored user, or the key that signed its token.

#pragma once

#include <memory>

namespace barnabas::sasl {

// Lives as long as the user or the key does. Sessions hold it through Grant.
using GrantSource = std::shared_ptr<const bool>;
inline GrantSource new_grant_source() { return std::make_shared<const bool>(true); }

class Grant {
 public:
  Grant() = default;  // never withdrawn
  // Withdrawn at once if `source` is null.
  explicit Grant(const GrantSource& source) : source_(source), is_limited_(true) {}
  bool is_withdrawn() const { return is_limited_ && source_.expired(); }

 private:
  std::weak_ptr<const bool> source_;
  bool is_limited_ = false;
};

}  // namespace barnabas::sasl
