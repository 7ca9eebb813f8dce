// produce --schema: the schemas that turn JSON keys and values into records.

#pragma once

#include <optional>
#include <string>

#include "cli/commands/records/input_layout.h"
#include "cli/commands/schema/registry_options.h"
#include "client/registry/record_codec.h"

namespace barnabas::cli {

class RecordSchemas {
 public:
  // Declares --schema, --key-schema, --message, --key-message, --avro-json and --registry.
  void declare(Command& command);
  bool has_key_schema() const { return !key_.name.subject.empty(); }
  bool has_value_schema() const { return !value_.name.subject.empty(); }

  // Fetches the schemas, if any were named.
  Result<void> load(const Context& context);
  // Replaces the JSON in `record`. An error names the part, the schema and the field.
  absl::Status encode(InputRecord& record) const;

 private:
  struct Part {
    VersionName name;
    std::string message;
    std::optional<client::SchemaEncoder> encoder;

    absl::Status encode(const char* label, bool is_avro_json, std::string& bytes) const;
  };

  Part key_, value_;
  bool is_avro_json_ = false;
  const std::string* registry_ = nullptr;  // the flag's value
};

}  // namespace barnabas::cli
