// The TLS checks of `barnabas doctor`: why a connection failed, and which certificates expire.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/commands/doctor/doctor_report.h"
#include "client/connection/connection.h"

namespace barnabas::cli {

// nullopt unless TLS is the reason for `status`.
std::optional<Advice> advise_tls(const absl::Status& status);

// Warns from 30 days before `expiry`. Times are in seconds since 1970.
std::optional<Advice> advise_expiry(const std::string& holder, int64_t expiry, int64_t now);

// These report nothing for plaintext connections.
void report_tls(const client::Connection& broker, DoctorReport& report);
void report_expiry(const client::Wire& wire, const std::string& holder, DoctorReport& report);
// Of this client's certificate, and of each controller that can be reached.
void report_other_expiries(const client::ConnectionSettings& settings,
                           const std::vector<std::string>& controllers, DoctorReport& report);

}  // namespace barnabas::cli
