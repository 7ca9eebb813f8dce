// Invariants whose failure costs less than the process.
//
//   if (!invariants_.require(to <= high_watermark, "deleting uncommitted records")) return;
//
// The owner stops the step that would do harm, and then contains the failure: a replica is fenced,
// a log directory fails, a decision is refused (S13). Where there is nothing smaller to give up,
// or memory may be damaged, use a CHECK.
//
// Each failure is logged, and raises the condition `invariant_broken` until the node restarts.
// With kAbortVariable in the environment it aborts instead, so that no test passes over it.

#pragma once

#include <string>
#include <string_view>

namespace barnabas {

inline constexpr char kAbortVariable[] = "BARNABAS_ABORT_ON_BROKEN_INVARIANT";

// Thread-safe.
[[gnu::cold]] void report_broken_invariant(std::string_view what);
// The first report in this process; empty if there was none. Thread-safe.
std::string first_broken_invariant();

// Remembers the first invariant of its owner that did not hold.
class Invariants {
 public:
  // `failure` is a literal that says what went wrong. Returns `holds`.
  bool require(bool holds, const char* failure) {
    if (!holds && broken_ == nullptr) [[unlikely]] {
      broken_ = failure;
      report_broken_invariant(failure);
    }
    return holds;
  }
  // nullptr: all have held.
  const char* broken() const { return broken_; }

 private:
  const char* broken_ = nullptr;
};

// For tests of the containment. While it lives, a broken invariant does not abort.
class ContainBrokenInvariants {
 public:
  ContainBrokenInvariants();
  ~ContainBrokenInvariants();  // forgets the reports
  ContainBrokenInvariants(const ContainBrokenInvariants&) = delete;
  ContainBrokenInvariants& operator=(const ContainBrokenInvariants&) = delete;
};

}  // namespace barnabas
