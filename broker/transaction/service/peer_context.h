// How a broker reaches other brokers.

#pragma once

#include <string>

#include "broker/peer/dialer.h"
#include "broker/session/controller_session.h"

namespace barnabas::transaction {

template <class Call>
class PeerChannel;

struct PeerContext {
  const broker::ControllerSession& session;
  peer::Dialer dialer;
  std::string listener;  // the name of the inter-broker listener
  BrokerId self;
};

}  // namespace barnabas::transaction
