// The handlers of this folder, one file each.

#pragma once

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

void handle_share_group_heartbeat(Services&, Request, Responder);
void handle_share_group_describe(Services&, Request, Responder);
void handle_describe_share_group_offsets(Services&, Request, Responder);
void handle_alter_share_group_offsets(Services&, Request, Responder);
void handle_delete_share_group_offsets(Services&, Request, Responder);

}  // namespace barnabas::api
