// The verbs that move records, through librdkafka: what works here works for every Kafka client.

#pragma once

#include <istream>

#include "cli/commands/records/consume_limits.h"
#include "cli/framework/command.h"
#include "client/kafka_client.h"

namespace barnabas::cli {

class RecordPrinter;
class RecordSchemas;

struct ProduceOptions {
  client::StreamOptions stream;
  std::optional<std::string> key_separator;
  std::string layout;  // of a line; empty: all of it is the value
  std::vector<std::pair<std::string, std::string>> headers;
  std::string codec;
  std::string acks = "all";
  std::optional<double> rate;                   // records a second, at most
  std::optional<std::string> transactional_id;  // all records are one transaction
};

struct ConsumeOptions {
  client::StreamOptions stream;
  Position from;
  ConsumeLimits limits;
  std::string isolation = "read_committed";
  std::string layout = "%v\\n";
};

// One record per line of `in`, which reads stdin; exits 0 when every one was acknowledged.
int produce(AdminClient& client, std::istream& in, const Output& output,
            const ProduceOptions& options, const RecordSchemas& schemas,
            std::chrono::milliseconds timeout);
// Prints records until the count is reached, the end (--exit-at-end) or an interrupt.
int consume(const Output& output, const ConsumeOptions& options, RecordPrinter& printer,
            std::chrono::milliseconds timeout);

// Declares the topic and --partition, and copies the connection settings and -X into `stream`.
void stream_options(Command& command, client::StreamOptions& stream);
// After a producer has made the brokers create its topic.
void note_created_topic(const Output& output, const std::string& topic);
// Asks the controllers for bootstrap addresses if none was given: librdkafka needs them to start.
Result<void> find_bootstrap(AdminClient& client, client::StreamOptions& stream);

}  // namespace barnabas::cli
