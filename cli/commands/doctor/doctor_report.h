// Prints the doctor's findings, line by line or as one JSON object at the end.

#pragma once

#include <string>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/output/json_text.h"
#include "cli/output/output.h"

namespace barnabas::cli {

class DoctorReport {
 public:
  explicit DoctorReport(const Output& output) : output_(output) {}

  // `step` is a stable word for programs: resolve, connect, tls, api_versions, sasl, metadata,
  // node, leaders, quorum, certificate, settings, disk.
  void ok(const std::string& step, const std::string& text);
  void fail(const std::string& step, const std::string& what, const Advice& advice);
  // Needs attention, but changes no exit code.
  void warn(const std::string& step, const Advice& advice);
  // Prints what is left to print; `exit` is what the process is going to end with.
  void finish(int exit, const std::string& verdict) const;

  size_t warnings() const { return warnings_; }

 private:
  const Output& output_;
  std::vector<Json> steps_;
  size_t failures_ = 0;
  size_t warnings_ = 0;
};

}  // namespace barnabas::cli
