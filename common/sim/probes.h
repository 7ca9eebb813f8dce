// The simulator's side of common/probe.h: the injected bug that is switched on, and the branches
// that were reached.
//
// One per process: a process runs one simulation at a time, in one thread.

#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace barnabas {

// Switches a bug on for its own lifetime. The empty name switches none on.
class Planted {
 public:
  explicit Planted(std::string mistake);
  ~Planted();
  Planted(const Planted&) = delete;
  Planted& operator=(const Planted&) = delete;

  // How often the bug's hook has run since it was switched on. If never, the checks had no chance
  // to catch it.
  static uint64_t moments();
};

// Switches a safeguard off for its own lifetime, because it would hide the bug that a test plants.
// The name is that of the injected bug which removes the safeguard.
class Unmasked {
 public:
  explicit Unmasked(std::string safeguard);
  ~Unmasked();
  Unmasked(const Unmasked&) = delete;
  Unmasked& operator=(const Unmasked&) = delete;
};

// How often each branch was reached since the process began.
std::map<std::string, uint64_t, std::less<>> reached_branches();

}  // namespace barnabas
