// How a broker reaches other brokers.

#pragma once

#include <string>

#include "broker/session/controller_session.h"
#include "common/transport.h"

namespace barnabas::transaction {

template <class Call>
class PeerChannel;

struct PeerContext {
  const broker::ControllerSession& session;
  Transport& transport;
  std::string listener;  // the name of the inter-broker listener
};

}  // namespace barnabas::transaction
