#include "cli/commands/records/record_schemas.h"

#include <absl/strings/str_cat.h>

#include "cli/commands/schema/enforcement_warning.h"
#include "common/status.h"

namespace barnabas::cli {

void RecordSchemas::declare(Command& command) {
  version_option(command, "--schema", value_.name,
                 "Read values as JSON, and encode them with SUBJECT[:VERSION]");
  version_option(command, "--key-schema", key_.name, "The same for keys");
  command.option("--message", value_.message, "Protobuf message of --schema (default: the first)");
  command.option("--key-message", key_.message, "Protobuf message of --key-schema");
  command.option("--avro-json", is_avro_json_,
                 "Read Avro's own JSON encoding, in which a decimal's string holds its bytes");
  registry_ = &registry_option(command);
  command.validate([this](const Input&) -> Result<void> {
    const bool lacks_schema =
        (!value_.message.empty() && !has_value_schema()) ||
        (!key_.message.empty() && !has_key_schema()) ||
        ((!registry_->empty() || is_avro_json_) && !has_value_schema() && !has_key_schema());
    if (!lacks_schema) return {};
    return usage_problem("--message, --key-message, --avro-json or --registry has no schema",
                         "records are encoded only with --schema or --key-schema",
                         "--schema TOPIC-value");
  });
}

Result<void> RecordSchemas::load(const Context& context) {
  if (!has_key_schema() && !has_value_schema()) return {};
  TRY_ASSIGN(auto registry, open_registry(context, *registry_));
  for (Part* part : {&key_, &value_}) {
    if (part->name.subject.empty()) continue;
    TRY_ASSIGN(part->encoder, client::SchemaEncoder::create(registry, part->name, part->message));
    if (const std::string cause = part->encoder->parsed().unenforceable_part(); !cause.empty()) {
      warn_of_unenforceable_part(context.output, part->encoder->name(), cause);
    }
  }
  return {};
}

absl::Status RecordSchemas::Part::encode(const char* label, bool is_avro_json,
                                         std::string& bytes) const {
  auto encoded = encoder->encode(
      bytes, is_avro_json ? schema::JsonDialect::kAvro : schema::JsonDialect::kReadable);
  if (!encoded.ok()) {
    return annotate(encoded.status(),
                    absl::StrCat("the ", label, " does not match ", encoder->name()));
  }
  bytes = *std::move(encoded);
  return absl::OkStatus();
}

absl::Status RecordSchemas::encode(InputRecord& record) const {
  if (key_.encoder.has_value()) {
    if (!record.key.has_value())
      return absl::InvalidArgumentError("it has no key for --key-schema");
    RETURN_IF_ERROR(key_.encode("key", is_avro_json_, *record.key));
  }
  return value_.encoder.has_value() ? value_.encode("value", is_avro_json_, record.value)
                                    : absl::OkStatus();
}

}  // namespace barnabas::cli
