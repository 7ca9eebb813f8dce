// Reads the PLAIN users of a JAAS file, which Kafka gets as -Djava.security.auth.login.config.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "cli/server/settings.h"

namespace barnabas::cli::server {

// Stands for the key of a SCRAM entry, which depends on the mechanism that the node logs in with.
inline constexpr char kScramLogin[] = "scram.login";

// Returns the equivalent sasl.jaas.config settings for the sections KafkaServer and
// LISTENER.KafkaServer. An error never quotes the text, which holds passwords.
absl::StatusOr<Pairs> parse_jaas_file(const std::string& text);

}  // namespace barnabas::cli::server
