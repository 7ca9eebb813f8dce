// A schema file on a command line, with its type and its references.

#pragma once

#include <string>

#include "cli/commands/schema/registry_options.h"

namespace barnabas::cli {

struct SchemaFileOptions {
  std::string type;  // empty: by the file's extension
  client::KeyValues references;
};

// Declares --type and --reference.
void schema_file_options(Command& command, SchemaFileOptions& options);

// "-" is stdin.
Result<std::string> read_input(const std::string& path);
// Without references.
Result<SchemaVersion> read_schema_file(const std::string& path, const std::string& type);
// As a new version of `subject`. A reference without a version gets the latest one's number.
Result<SchemaVersion> read_candidate(RegistryClient& registry, const std::string& subject,
                                     const std::string& path, const SchemaFileOptions& options);

}  // namespace barnabas::cli
