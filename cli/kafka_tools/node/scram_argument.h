// The value of kafka-storage format --add-scram.

#pragma once

#include <string>

#include "cli/kafka_tools/framework/problems.h"
#include "common/scram_credential.h"

namespace barnabas::cli::kafka_tools {

// SCRAM-SHA-256=[name=alice,password=secret], with optional iterations and salt, or with salt and
// saltedpassword in base64. A value may be in double quotes. An error never quotes the text.
Result<void> add_scram_argument(const std::string& text, ScramUsers& users);

}  // namespace barnabas::cli::kafka_tools
