// barnabas txn abort.

#include "cli/commands/table.h"
#include "client/operations/transactions.h"
#include "common/escape.h"

namespace barnabas::cli {

void define_txn_abort(Command& command) {
  auto& options = command.store<client::TxnAbortOptions>();
  auto& topic = command.store<std::string>();
  command.option("id", options.id, "Transactional ID; its producer is fenced");
  command.option("--topic", topic, "TOPIC:PARTITION of a hanging transaction");
  command.option("--start-offset", options.start_offset, "First offset of the hanging transaction")
      .range<int64_t>(0, INT64_MAX);
  command.validate([&](const Input&) { return client::parse_abort(topic, options); });
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    ASSIGN_OR_FAIL(output, const auto result,
                   client::abort_transaction(context.brokers.transactions(), options));
    return output.succeed(client::abort_json(options, result), escape_text(result.text));
  };
}

}  // namespace barnabas::cli
