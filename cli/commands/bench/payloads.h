// The values of a benchmark's records.

#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/bench/meter.h"

namespace barnabas::cli::bench {

inline constexpr int32_t kMaxPayloadBytes = 32'000'000;

// Returns the next value, which is valid until the next call.
using Payloads = std::function<std::string_view(Stamp)>;

// Random capital letters, which compress as those of Kafka's tool do.
Payloads random_payloads(size_t size, uint64_t seed = 0);
// "0", "1", "2", ...
Payloads counting_payloads();
// A random one of `values` each time. `values` must not be empty.
Payloads chosen_payloads(std::vector<std::string> values, uint64_t seed = 0);
// Numbers below `range`, which is positive: in turn, or at random if there is a seed.
Payloads numbered_payloads(int64_t range, std::optional<uint64_t> seed);

// The pieces between matches of the regular expression `delimiter`; at least one. A delimiter at
// the start or the end of the text does not make an empty piece.
absl::StatusOr<std::vector<std::string>> split_payloads(std::string_view text,
                                                        const std::string& delimiter);
absl::StatusOr<std::vector<std::string>> read_payloads(const std::string& path,
                                                       const std::string& delimiter);

}  // namespace barnabas::cli::bench
