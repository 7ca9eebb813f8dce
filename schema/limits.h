// Limits on schemas, and on the work that one schema or record can cause.

#pragma once

#include <cstddef>

namespace barnabas::schema {

// The text of one schema, without its references.
inline constexpr size_t kMaxSchemaBytes = 1 << 20;
// The nesting of a schema or a record. It bounds every recursion.
inline constexpr int kMaxDepth = 128;
// The schemas that one schema may refer to, directly or not.
inline constexpr size_t kMaxReferences = 1000;
// The steps of one comparison of two schemas.
inline constexpr size_t kMaxComparisonSteps = 1'000'000;
// The breaks that one comparison lists.
inline constexpr size_t kMaxBreaks = 100;
// The steps of checking or converting a record: a fixed allowance, and more for each of its bytes.
inline constexpr size_t kRecordSteps = 10'000;
inline constexpr size_t kRecordStepsPerByte = 32;
// The JSON text of one record.
inline constexpr size_t kMaxRecordJsonBytes = 64 << 20;

// Counts steps against a limit. Once spent, it stays spent.
class StepBudget {
 public:
  explicit StepBudget(size_t steps) : left_(steps) {}
  static StepBudget for_record(size_t bytes) {
    return StepBudget(kRecordSteps + kRecordStepsPerByte * bytes);
  }

  [[nodiscard]] bool take(size_t steps = 1) {
    spent_ |= steps > left_;
    if (!spent_) left_ -= steps;
    return !spent_;
  }
  size_t left() const { return spent_ ? 0 : left_; }
  bool is_spent() const { return spent_; }

 private:
  size_t left_;
  bool spent_ = false;
};

}  // namespace barnabas::schema
