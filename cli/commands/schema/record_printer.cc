#include "cli/commands/schema/record_printer.h"

#include <absl/strings/str_cat.h>

#include "cli/commands/schema/registry_options.h"
#include "client/registry/record_codec.h"

namespace barnabas::cli {

struct RecordPrinter::Decoding {
  Decoding(RegistryClient opened, bool skips_keys)
      : registry(std::move(opened)), raw_keys(skips_keys) {}

  // Points the record's key or value at `json`, and adds to the fields of the JSON output.
  Result<void> decode(client::RecordPart part, RecordView& record, std::string& json,
                      Json& fields) {
    const bool is_key = part == client::RecordPart::kKey;
    std::optional<std::string_view>& bytes = is_key ? record.key : record.value;
    if (!bytes.has_value() || (is_key && raw_keys)) return {};
    const auto frame = client::find_frame(part, *bytes, record.headers);
    if (is_key && !frame.has_value()) return {};
    auto decoded = frame.has_value() ? decoder.decode(record.topic, *frame)
                                     : Problem{ExitCode::kFailed, "", "it has no schema id",
                                               "its producer used no schema registry",
                                               "repeat the command without --decode"};
    const std::string name = is_key ? "key" : "value";
    if (frame.has_value() && frame->guid.empty()) fields[name + "_schema_id"] = frame->id;
    if (frame.has_value() && !frame->guid.empty()) fields[name + "_schema_guid"] = frame->guid;
    if (decoded) {
      bytes = json = std::move(decoded.value());
      return {};
    }
    Problem problem = decoded.error();
    fields[name + "_error"] = problem.came_back;
    problem.came_back = absl::StrCat("the ", name, " in partition ", record.partition,
                                     " at offset ", record.offset, ": ", problem.came_back);
    if (is_key) problem.next += "; --raw-keys if the keys have no schema";
    return problem;
  }

  RegistryClient registry;
  const bool raw_keys;
  client::SchemaDecoder decoder{registry};
  int64_t failures = 0;
  Result<void> first_failure;
};

void decode_options(Command& command, DecodeOptions& options) {
  command.option("--decode", options.decode,
                 "Print Avro, Protobuf and JSON Schema records as JSON; implied by --registry");
  command.option("--raw-keys", options.raw_keys, "Decode only the values");
  options.registry = &registry_option(command);
}

Result<RecordPrinter> RecordPrinter::open(const Context& context, const DecodeOptions& options,
                                          std::string layout) {
  RecordPrinter printer(context.output, std::move(layout));
  if (!options.decode && !options.raw_keys && options.registry->empty()) return printer;
  TRY_ASSIGN(auto registry, open_registry(context, *options.registry));
  printer.decoding_ = std::make_shared<Decoding>(std::move(registry), options.raw_keys);
  return printer;
}

void RecordPrinter::print(RecordView record) {
  if (decoding_ == nullptr) return print_record(*output_, layout_, record);
  std::string key, value;
  Json fields = Json::object();
  const auto of_key = decoding_->decode(client::RecordPart::kKey, record, key, fields);
  const auto of_value = decoding_->decode(client::RecordPart::kValue, record, value, fields);
  record.more_fields = &fields;
  print_record(*output_, layout_, record);
  const Result<void>& result = of_value.has_value() ? of_key : of_value;
  if (result) return;
  if (++decoding_->failures == 1) decoding_->first_failure = result;
  if (decoding_->failures <= kMaxReportedRecords && !output_->data()) {
    output_->out.flush();
    output_->note("cannot decode " + result.error().came_back);
  }
}

int RecordPrinter::finish() const {
  if (decoding_ == nullptr || decoding_->failures == 0) return 0;
  Problem problem = decoding_->first_failure.error();
  problem.exit = ExitCode::kPartial;
  problem.tried = "decode " + counted(decoding_->failures, "record", "records");
  return output_->fail(problem);
}

}  // namespace barnabas::cli
