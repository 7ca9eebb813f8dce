#pragma once

#include <absl/strings/str_cat.h>

#include <cstdint>
#include <string>

namespace barnabas::group {

// Runs History(seed).run() for each seed from 1. Returns the first violation that has the text
// `containing`, or "".
template <class History>
std::string first_violation(uint64_t seeds, const std::string& containing = "") {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const std::string violation = History(seed).run();
    if (violation.empty() || violation.find(containing) == std::string::npos) continue;
    return absl::StrCat("seed ", seed, ": ", violation);
  }
  return "";
}

}  // namespace barnabas::group
