// Lets commands that produce or consume stop cleanly on a signal.

#pragma once

#include <string>

#include "cli/framework/text_input.h"
#include "client/kafka_client.h"

namespace barnabas::cli {

// Set by SIGINT and SIGTERM, once watch_interrupts() was called; a second one ends the process.
void watch_interrupts();
bool interrupted();
// The next line of `input`, which reads stdin. False at its end, and as soon as interrupted() while
// there is nothing to read. Callbacks of `handle` are served in the meantime.
bool next_line(rd_kafka_t* handle, LineReader& input, std::string& line);

}  // namespace barnabas::cli
