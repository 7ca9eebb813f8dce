// The command-line handling that the producing and consuming tools share.

#pragma once

#include "cli/kafka_tools/console/client_config.h"
#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// The file of `file_flag`, overridden by the key=value words of `flag`.
Result<JavaProperties> properties_of(const Arguments& arguments, const std::string& flag,
                                     const std::string& file_flag);
// The same under Java's names. --bootstrap-server overrides bootstrap.servers.
Result<JavaProperties> client_properties(const Arguments& arguments,
                                         const std::string& flag = "command-property",
                                         const std::string& file_flag = "command-config");
// Sets the property of each {flag, property} whose flag is given.
void apply_flags(const Arguments& arguments, const Settings& flags, JavaProperties& properties);
// The group of --group and of the client properties, which must agree.
Result<std::optional<std::string>> named_group(const Arguments& arguments,
                                               const JavaProperties& properties);

// The value of a flag that must be from `min` to `max`.
Result<int64_t> bounded_number(const Arguments& arguments, const std::string& flag,
                               int64_t otherwise, int64_t min, int64_t max);

// Prints the error, if there is one, with any advice on TLS or the login. Returns the exit code.
int client_exit_code(const Result<void>& outcome, std::ostream& err);

// "true" in any case, with any space around it, as Kafka's tools read their properties.
bool is_true(std::string_view value);

// "\t" and "\n" as they are typed.
std::string unescaped(std::string_view text);

}  // namespace barnabas::cli::kafka_tools
