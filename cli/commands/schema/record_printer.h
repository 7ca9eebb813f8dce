// Prints consumed records, and with --decode turns those of a schema into JSON first.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/framework/command.h"
#include "cli/output/record_layout.h"

namespace barnabas::cli {

// Later ones are only counted.
inline constexpr int64_t kMaxReportedRecords = 20;

struct DecodeOptions {
  bool decode = false;
  bool raw_keys = false;
  const std::string* registry = nullptr;  // the flag's value
};

// Declares --decode, --raw-keys and --registry.
void decode_options(Command& command, DecodeOptions& options);

// A record that cannot be decoded is printed as it is stored, and reported. A key without a schema
// id is no failure, because most topics with schemas have plain keys.
class RecordPrinter {
 public:
  static Result<RecordPrinter> open(const Context& context, const DecodeOptions& options,
                                    std::string layout);

  void print(RecordView record);
  // Reports the number of failures, if there are any. Returns the exit code.
  int finish() const;

 private:
  struct Decoding;

  RecordPrinter(const Output& output, std::string layout)
      : output_(&output), layout_(std::move(layout)) {}

  const Output* output_;
  std::string layout_;
  std::shared_ptr<Decoding> decoding_;  // null without --decode
};

}  // namespace barnabas::cli
