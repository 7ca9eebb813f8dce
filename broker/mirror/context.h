// The state that the parts of one mirror share on a broker. They all run on `loop`.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/api/services.h"
#include "broker/mirror/source/source.h"
#include "proto/session.pb.h"

namespace barnabas::mirror {

struct BrokerParts {
  api::Services& services;
  std::string inter_broker_listener;
  peer::Dialer peers;
  Executor& io_loop;  // for the share coordinator's client
  OpenAccess open;
  // Thread-safe. Drops the message while there is no controller.
  std::function<void(proto::BrokerMessage)> send;
};

struct Context {
  const BrokerParts& broker;
  Executor& loop;
  metadata::MirrorLink link;
  std::unique_ptr<Source> source = nullptr;  // null unless the mirror runs, or watches its source

  BrokerId self() const { return broker.services.options.self; }
  bool can_reach_source() const { return source != nullptr && source->is_open(); }
  void with_image(absl::FunctionRef<void(const metadata::Image&)> read) const {
    broker.services.session.with_image(read);
  }
  void send(proto::ChangeMirror change) const {
    change.set_name(link.name);
    change.set_id(link.id.bytes());
    proto::BrokerMessage message;
    *message.mutable_change_mirror() = std::move(change);
    broker.send(std::move(message));
  }
};

}  // namespace barnabas::mirror
