// One line of the audit log.

#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "common/audit_log.h"
#include "common/clock.h"

namespace barnabas {

inline constexpr size_t kMaxAuditTextBytes = 4096;  // longer texts are cut

std::string_view name_of(AuditKind kind);

// A JSON string, with its quotes. Control characters are escaped, and invalid UTF-8 becomes '?'.
std::string audit_string(std::string_view text);

// A JSON object and a newline. `node`: "broker-1".
std::string audit_line(WallTime time, std::string_view node, std::string_view event,
                       const AuditSource& source, std::initializer_list<AuditField> fields);

}  // namespace barnabas
