#include "cli/commands/doctor/doctor_tls.h"

#include <absl/strings/str_cat.h>

#include <ctime>

#include "client/connection/tls_client.h"
#include "common/tls/session.h"

namespace barnabas::cli {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kExpiryWarningDays = 30;
constexpr client::Wire::Time kControllerHandshakeLimit{500};

void warn_of_expiry(const std::string& holder, int64_t expiry, DoctorReport& report) {
  if (expiry == 0) return;
  if (const auto advice = advise_expiry(holder, expiry, std::time(nullptr))) {
    report.warn("certificate", *advice);
  }
}

}  // namespace

std::optional<Advice> advise_tls(const absl::Status& status) {
  const client::Result<void> result = client::rule_out_tls_error(status, "");
  if (result) return std::nullopt;
  return Advice{result.error().came_back, result.error().cause, result.error().next};
}

std::optional<Advice> advise_expiry(const std::string& holder, int64_t expiry, int64_t now) {
  if (expiry - now > kExpiryWarningDays * kSecondsPerDay) return std::nullopt;
  const std::string when =
      expiry < now ? "has expired"
                   : "expires in " + counted((expiry - now) / kSecondsPerDay, "day", "days");
  return Advice{absl::StrCat("the certificate chain of ", holder, " ", when, " (",
                             tls::format_date(expiry), ")"),
                "new TLS connections fail after that time",
                "renew it (barnabas tls init DIR --renew) and replace the file; nodes reload it "
                "without a restart"};
}

void report_tls(const client::Connection& broker, DoctorReport& report) {
  const tls::Session* const session = broker.wire().tls();
  if (session == nullptr || !session->peer_certificate().has_value()) return;
  report.ok("tls", absl::StrCat(session->parameters(), "; ", session->peer_certificate()->subject,
                                ", valid until ", tls::format_date(session->peer_expiry())));
}

void report_expiry(const client::Wire& wire, const std::string& holder, DoctorReport& report) {
  if (wire.tls() != nullptr) warn_of_expiry(holder, wire.tls()->peer_expiry(), report);
}

void report_other_expiries(const client::ConnectionSettings& settings,
                           const std::vector<std::string>& controllers, DoctorReport& report) {
  if (!uses_tls(settings.protocol) && !settings.controllers_use_tls()) return;
  const auto context = client::tls_context(settings.tls);
  if (!context.ok()) return;
  warn_of_expiry("this client", (*context)->loaded()->chain_expiry, report);
  if (!settings.controllers_use_tls()) return;
  for (const std::string& address : controllers) {
    const auto endpoint = parse_endpoint(address);
    if (!endpoint.ok()) continue;
    for (const SocketAddress& at : client::look_up(*endpoint).addresses) {
      client::Wire wire;
      if (wire.connect(at, kControllerHandshakeLimit) != Reach::kOk) continue;
      wire.start_tls(*context, endpoint->host, kControllerHandshakeLimit);
      report_expiry(wire, "the controller at " + address, report);
      break;
    }
  }
}

}  // namespace barnabas::cli
