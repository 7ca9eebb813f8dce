#include "security/audit/audit_line.h"

#include <absl/time/time.h>

#include <nlohmann/json.hpp>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas {

std::string_view name_of(AuditKind kind) {
  switch (kind) {
    case AuditKind::kLoginFailed:
      return "login_failed";
    case AuditKind::kDenied:
      return "denied";
    case AuditKind::kChange:
      break;
  }
  return "change";
}

std::string audit_string(std::string_view text) {
  const nlohmann::json cut = readable_utf8(cut_utf8(text, kMaxAuditTextBytes)) +
                             (text.size() > kMaxAuditTextBytes ? "..." : "");
  return escape_json_controls(cut.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

// Appends text instead of building a tree: a request arrives as JSON, already cut to a size in
// bytes.
std::string audit_line(WallTime time, std::string_view node, std::string_view event,
                       const AuditSource& source, std::initializer_list<AuditField> fields) {
  std::string out = "{\"time\":\"";
  out +=
      absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                       absl::FromUnixMillis(time.time_since_epoch().count()), absl::UTCTimeZone());
  out += '"';
  const auto add = [&](const AuditField& field) {
    out += "," + audit_string(field.name) + ":";
    out += field.is_json ? std::string(field.value) : audit_string(field.value);
  };
  for (const AuditField& field : std::initializer_list<AuditField>{{"node", node},
                                                                   {"event", event},
                                                                   {"principal", source.principal},
                                                                   {"host", source.host},
                                                                   {"listener", source.listener},
                                                                   {"api", source.api}}) {
    if (!field.value.empty()) add(field);
  }
  for (const AuditField& field : fields) add(field);
  return out + "}\n";
}

}  // namespace barnabas
