// DescribeAcls (29): answered as by a broker without an authorizer. Tools that only look whether
// there are any take every other error for a fault.

#include "kafka/messages/describe_acls.h"

#include <utility>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_describe_acls(Services& /*services*/, Request request, Responder responder) {
  kafka::DescribeAclsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::DescribeAclsResponse response;
  response.error_code = code(kafka::ErrorCode::kSecurityDisabled);
  response.error_message = "There are no ACLs here: everybody who reaches this broker may do all.";
  responder.send(response, response.error_code);
}

}  // namespace barnabas::api
