// UnregisterController (94). Controllers have no registration besides their place in the voter set,
// so a removed voter is already forgotten, and there is never anything to change.

#include "kafka/messages/unregister_controller.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_unregister_controller(Services& services, Request request, Responder responder) {
  using kafka::ErrorCode;
  kafka::UnregisterControllerRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest describe;
  describe.mutable_describe_quorum();
  forward(services, request, std::move(describe), kForwardTimeoutMs,
          [id = message.controller_id, responder = std::move(responder)](Forwarded result) mutable {
            if (result.error == ErrorCode::kNone) {
              const bool votes = std::ranges::any_of(result.answer.describe_quorum().voters(),
                                                     [&](auto& voter) { return voter.id() == id; });
              result.error =
                  votes ? ErrorCode::kInvalidRequest : ErrorCode::kControllerIdNotRegistered;
              result.message = absl::StrCat(
                  "Controller ", id,
                  votes ? " is a voter. Removing it from the quorum also unregisters it."
                        : " is not registered. A controller is unregistered when it is removed "
                          "from the quorum.");
            }
            responder.send_error<kafka::UnregisterControllerResponse>(result.error, result.message);
          });
}

}  // namespace barnabas::api
