// Keeps the fuzzers working in the ordinary build, with seeded mutations in place of libFuzzer.

#include "tests/fuzz/fuzzer.h"

#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::fuzz {
namespace {

TEST(Fuzzers, EverySeedIsAccepted) {
  for (const Fuzzer* fuzzer : kFuzzers) {
    const Seeds seeds = fuzzer->seeds();
    EXPECT_FALSE(seeds.empty()) << fuzzer->name;
    for (size_t i = 0; i < seeds.size(); ++i) {
      EXPECT_TRUE(fuzzer->run(seeds[i])) << fuzzer->name << ", seed " << i;
    }
  }
}

TEST(Fuzzers, MutatedSeedsBreakNoContract) {
  const auto random = seeded_random(1);
  for (const Fuzzer* fuzzer : kFuzzers) {
    const Seeds seeds = fuzzer->seeds();
    int accepted = 0;
    for (int round = 0; round < 500; ++round) {
      std::string input = seeds[random->below(seeds.size())];
      for (uint64_t left = 1 + random->below(3); left > 0; --left) {
        input[random->below(input.size())] = static_cast<char>(random->next());
      }
      if (random->chance(10)) input.resize(random->below(input.size()));
      accepted += fuzzer->run(input) ? 1 : 0;
    }
    EXPECT_GT(accepted, 0) << fuzzer->name << ": no mutation gets past the first check";
  }
}

}  // namespace
}  // namespace barnabas::fuzz
