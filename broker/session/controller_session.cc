#include "broker/session/controller_session.h"

#include <utility>

#include "proto/admin.pb.h"

namespace barnabas::broker {

void ControllerSession::forward(proto::AdminRequest&& request, Duration deadline,
                                std::weak_ptr<const void> /*client*/, AdminDone done) {
  admin(std::move(request), deadline, std::move(done));
}

}  // namespace barnabas::broker
