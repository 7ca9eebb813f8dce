// ShareAcknowledge (79): acknowledges records without a fetch. share_call.h does the work.

#include "kafka/messages/share_acknowledge.h"

#include <utility>

#include "broker/api/share/share_call.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

class ShareAcknowledgeCall final : public ShareCall {
 public:
  using ShareCall::ShareCall;

 private:
  void respond(std::vector<ShareItem>& items) override {
    kafka::ShareAcknowledgeResponse response;
    for (const ShareItem& item : items) {
      auto& out = add_partition(response, item, item.ack_error);
      out.error_code = code(item.ack_error);
      out.error_message = explain(item.ack_error, /*acknowledgement=*/true);
    }
    send(response);
  }
};

}  // namespace

void handle_share_acknowledge(Services& services, Request request, Responder responder) {
  kafka::ShareAcknowledgeRequest message;
  if (!decode(request, message, responder)) return;
  std::make_shared<ShareAcknowledgeCall>(services, request, std::move(responder),
                                         read_share_request(message))
      ->run();
}

}  // namespace barnabas::api
