// The daemons' audit log: a file of JSON lines, written by a thread of its own.
//
// Requests never wait for it. An event beyond a rate limit or the queue's size is dropped and
// counted, and a line of the kind "dropped" reports the count within a second. Each kind of event
// has its own limits and its own share of the queue, so a flood of denials cannot hide a change.
// An administrator's changes have no rate limit, and a share of the queue to themselves.
//
// Lines beyond a user's share of the log (audit_shares.h) go to a second file, PATH.excess, which
// is rotated by itself.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "common/audit_log.h"
#include "common/clock.h"
#include "common/config/access_config.h"

namespace barnabas {

struct AuditLimits {
  size_t per_host_per_second = 20;  // failed logins, and denials
  size_t per_second = 200;          // the same, of all hosts
  size_t changes_per_second = 5000;
  size_t queued_bytes = size_t{4} << 20;  // of each kind
  uint64_t file_bytes = uint64_t{32} << 20;
  int old_files = 7;  // audit.log.1 is the newest
  int old_excess_files = 1;
};

// `directory`: the node's data directory. `node`: "broker-1". The file is created at the first
// event. The destructor writes what is queued.
std::unique_ptr<AuditLog> open_audit_log(const AuditConfig& config, const std::string& directory,
                                         std::string node, const Clock& clock = system_clock(),
                                         const AuditLimits& limits = {});

}  // namespace barnabas
