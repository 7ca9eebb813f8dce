// What the two console tools share: settings for librdkafka out of Kafka's flags and files.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"
#include "client/kafka_client.h"

namespace barnabas::cli::kafka_tools {

using client::open_kafka;
using client::StreamOptions;

// Stays among the settings below, though no setting of librdkafka: the console consumer itself
// honours it.
inline constexpr char kExcludeInternalTopics[] = "exclude.internal.topics";

// --command-config (or its older name) and then --command-property on top, in librdkafka's words.
// What only the Java client knows (serializers, partitioner classes) is left out, and so is
// bootstrap.servers: the flag counts, whatever stands in a file. A setting that neither knows is
// named on `err`, as Kafka's client logs it, and left out too.
absl::StatusOr<Settings> client_settings(const Arguments& arguments, std::ostream& err);

// "k=v" words of a flag as a map.
absl::StatusOr<std::map<std::string, std::string>> properties_of(const Arguments& arguments,
                                                                 const std::string& flag,
                                                                 const std::string& file_flag);

// Moves the TLS and SASL settings into the connection.
absl::StatusOr<StreamOptions> stream_of(const Arguments& arguments, Settings settings);

// The last value of a key counts; empty: there is none.
std::string setting_of(const Settings& settings, std::string_view key);

// Kafka's producers are idempotent, unless something that was asked for rules it out.
bool rules_out_idempotence(const Settings& settings);

// "true" in any case, with any space around it, as Kafka's tools read their properties.
bool is_true(std::string_view value);

// "\t" and "\n" as they are typed.
std::string unescaped(std::string_view text);

}  // namespace barnabas::cli::kafka_tools
