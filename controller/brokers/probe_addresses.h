// Chooses the addresses at which a refused connection shows that a broker is dead (S12).
//
// An advertised listener may lead nowhere from a controller: `localhost` in a container, or a port
// that only the host maps. So the listeners are probed while the broker is known to serve. The
// first one that accepts is used from then on. If they only refuse, none is. Until there is a
// result, as on a newly active controller, the broker must be detached and all must refuse.
//
// Pure: time and probe results are passed in.

#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/transport.h"
#include "controller/decide/rules/incarnation.h"
#include "metadata/image.h"

namespace barnabas::controller {

class ProbeAddresses {
 public:
  // The broker is serving. Returns the listeners that are due for a test probe.
  std::vector<Endpoint> to_test(const metadata::BrokerImage& broker, Instant now);
  void tested(Incarnation who, const Endpoint& at, Probe result);
  // The broker is dead if all of these refuse. Empty: only the session timeout can tell.
  std::vector<Endpoint> to_probe(const metadata::BrokerImage& broker, bool attached) const;
  void clear() { entries_.clear(); }

 private:
  struct Entry {
    BrokerEpoch epoch = kNoBrokerEpoch;
    std::optional<Endpoint> reachable;
    bool refused = false;  // a listener refused a connection while the broker was serving
    Instant next_test{};
  };

  std::map<BrokerId, Entry> entries_;
};

}  // namespace barnabas::controller
