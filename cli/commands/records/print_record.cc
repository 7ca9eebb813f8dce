#include <unistd.h>

#include "cli/commands/records/streams.h"
#include "cli/output/record_layout.h"

namespace barnabas::cli {
namespace {

std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers_of(
    const rd_kafka_message_t& message) {
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> out;
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return out;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  for (size_t i = 0;
       rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
       ++i) {
    std::optional<std::string_view> text;
    if (value != nullptr) text = std::string_view(static_cast<const char*>(value), size);
    out.emplace_back(name, text);
  }
  return out;
}

}  // namespace

void print_record(const Output& output, const ConsumeOptions& options,
                  const rd_kafka_message_t& message) {
  RecordView record{options.stream.topic,
                    message.partition,
                    message.offset,
                    rd_kafka_message_timestamp(&message, nullptr),
                    {},
                    {},
                    headers_of(message)};
  if (message.key != nullptr) {
    record.key = std::string_view(static_cast<const char*>(message.key), message.key_len);
  }
  if (message.payload != nullptr) {
    record.value = std::string_view(static_cast<const char*>(message.payload), message.len);
  }
  if (output.data()) {
    if (output.format == Format::kYaml) output.out << "---\n";  // a stream of documents
    output.print_data(record_json(record));
  } else {
    static const bool terminal = isatty(STDOUT_FILENO) == 1;
    output.out << laid_out(options.layout, record, terminal);
  }
}

}  // namespace barnabas::cli
