// The names of SASL mechanisms.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/scram_credential.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

inline constexpr Mechanism kMechanisms[] = {Mechanism::kPlain, Mechanism::kScramSha256,
                                            Mechanism::kScramSha512, Mechanism::kOAuthBearer,
                                            Mechanism::kGssapi};
inline constexpr ScramHash kScramHashes[] = {ScramHash::kSha256, ScramHash::kSha512};

const char* name_of(Mechanism mechanism);
const char* name_of(ScramHash hash);
std::string join_names(const std::vector<Mechanism>& mechanisms);
// The error says which mechanisms exist.
absl::StatusOr<Mechanism> parse_mechanism(std::string_view name);

// nullopt: not a SCRAM mechanism.
std::optional<ScramHash> hash_of(Mechanism mechanism);
// From the number in the credential APIs.
std::optional<ScramHash> hash_of_number(int number);

}  // namespace barnabas::sasl
