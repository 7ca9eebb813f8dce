// Identifies the sequence of decisions that led to an image, so that a quorum that was put back to
// an older copy of its data can be told from the real one (S63).
//
// Indexes and terms cannot do that. Suppose that the controllers are copied at index 100 in term 5,
// go on to index 120 in term 6, and are put back. They elect a leader of term 6 again, and soon
// have an entry 120 of their own. So each active controller begins its tenure with a random id:
//
//   before the rollback   a: ..100   b: ..120        a broker has seen (b, 120)
//   after it              a: ..100   c: ..130        no tenure is b, so the broker is ahead

#pragma once

#include <cstddef>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"

namespace barnabas::proto {
class Tenure;
}

namespace barnabas::metadata {

// One controller's time as the active one, up to a decision.
struct Tenure {
  Uuid id;  // none: the metadata has no tenures yet
  LogIndex last_decision{0};
  friend bool operator==(const Tenure&, const Tenure&) = default;
};

// A malformed id reads as none.
Tenure tenure_of(const proto::Tenure& record);
void write_tenure(const Tenure& tenure, proto::Tenure& record);

class History {
 public:
  // Named limit. A broker that has missed more elections than this is not checked.
  static constexpr size_t kMaxTenures = 256;

  void begin(Tenure tenure);
  void add_decision(LogIndex index);

  const std::vector<Tenure>& tenures() const { return tenures_; }  // oldest first
  Tenure newest() const { return tenures_.empty() ? Tenure() : tenures_.back(); }
  // True if `seen`, the newest() of some image, proves a decision that this history lacks.
  bool lacks(const Tenure& seen) const;

 private:
  std::vector<Tenure> tenures_;
};

}  // namespace barnabas::metadata
