// The broker's services that the registry needs for _schemas. They all outlive the registry.

#pragma once

#include <memory>
#include <string>

#include "broker/peer/dialer.h"
#include "broker/registry/log/leader.h"
#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"

namespace barnabas::registry {

struct LogParts {
  BrokerId self;
  std::string listener;  // between brokers
  int32_t replication;   // of a new _schemas
  bool skips_bad_records;
  broker::ControllerSession& session;
  peer::Dialer dialer;
  LogLeader& leader;  // of this broker
  std::shared_ptr<Conditions> conditions;
  Executor& loop;  // the registry's own
};

}  // namespace barnabas::registry
