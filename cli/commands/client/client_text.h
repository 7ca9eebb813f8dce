// Clients as tables for a terminal.

#pragma once

#include "cli/output/output.h"
#include "client/clients/activity.h"

namespace barnabas::cli {

void print_client_table(const Output& output, const client::ClientList& list);
void print_client_details(const Output& output, const client::ClientList& list);

}  // namespace barnabas::cli
